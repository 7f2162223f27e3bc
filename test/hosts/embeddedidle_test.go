// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/test/testbed"
)

var idle = flag.Duration("idle", 0, "how long TestIdleCost measures; 0 skips it") // read-only

// TestIdleCost prints the resources that the manager and the store use on an idle host, with the
// embedded store and with the installed etcd. It only measures and enforces no limits.
func TestIdleCost(t *testing.T) {
	if *idle == 0 {
		t.Skip("this measurement needs the flag -idle")
	}
	for _, store := range []string{"embedded", "etcd"} {
		t.Run(store, func(t *testing.T) {
			l := newLab(t)
			if l == nil {
				return
			}
			stores, line := map[*host]int{}, l.storeLine()
			if store == "etcd" {
				line = `store: {endpoints: ["10.77.0.1:2379", "10.77.0.2:2379", "10.77.0.3:2379"]}`
			}
			for _, h := range l.hosts {
				if store == "etcd" {
					stores[h] = l.startEtcd(h)
				}
				l.write(h, l.memberFile(), l.storeLine(), line)
			}
			l.boot(l.hosts...)
			l.replicating(l.hosts...)
			testbed.Wait(t.Context(), 20*time.Second) // let the store's leadership move
			before := map[int]time.Duration{}
			for _, h := range l.hosts {
				if store == "embedded" {
					stores[h], _ = embedded.ProcessID(filepath.Join(h.dir, "data.store")) // on error the PID is 0, which makes cpuTime fail the test
				}
				before[stores[h]], before[h.manager.Process.Pid] = cpuTime(t, stores[h]), cpuTime(t, h.manager.Process.Pid)
			}
			began := time.Now()
			testbed.Wait(t.Context(), *idle)
			for _, h := range l.hosts {
				text := h.name
				for i, pid := range []int{h.manager.Process.Pid, stores[h]} {
					share := 100 * (cpuTime(t, pid) - before[pid]).Seconds() / time.Since(began).Seconds()
					text += fmt.Sprintf("  %s: %.2f%% of a core, %.1f MiB private, %.1f MiB mapped files", []string{"manager", "store"}[i],
						share, memory(t, pid, "RssAnon"), memory(t, pid, "RssFile"))
				}
				t.Log(text)
			}
		})
	}
}

func (l *lab) startEtcd(h *host) (pid int) {
	client, peer := "http://"+h.Addr+":2379", "http://"+h.Addr+":2380"
	cmd := h.Command(l.Context(), "etcd", "--name", h.name, "--data-dir", filepath.Join(h.dir, "etcd"),
		"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--initial-cluster", "m1=http://10.77.0.1:2380,m2=http://10.77.0.2:2380,m3=http://10.77.0.3:2380")
	must(l, cmd.Start())
	l.Cleanup(func() { _ = cmd.Wait() }) // killed at the end of the test
	return cmd.Process.Pid
}

func cpuTime(t *testing.T, pid int) (total time.Duration) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	must(t, err)
	const utime, tick = 11, 10 * time.Millisecond // the index counts from the field after the process name
	for _, field := range strings.Fields(string(text[strings.LastIndex(string(text), ")")+1:]))[utime : utime+2] {
		ticks, err := strconv.Atoi(field)
		must(t, err)
		total += time.Duration(ticks) * tick
	}
	return total
}

// memory returns a field of a process's status in MiB.
func memory(t *testing.T, pid int, field string) float64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	must(t, err)
	kib, err := strconv.Atoi(string(regexp.MustCompile(field + `:\s+(\d+)`).FindSubmatch(text)[1]))
	must(t, err)
	return float64(kib) / 1024
}
