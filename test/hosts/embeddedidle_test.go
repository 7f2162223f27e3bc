// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"flag"
	"fmt"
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
		t.Skip("measures the CPU and memory of an idle host; needs the flag -idle")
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
			for _, h := range l.Hosts {
				if store == "etcd" {
					stores[h] = l.startInstalledEtcd(h)
				}
				l.write(h, l.memberFile(), l.storeLine(), line)
			}
			l.Boot(l.Hosts...)
			l.replicating(l.Hosts...)
			testbed.Wait(t.Context(), 20*time.Second) // let the store's leadership move
			before := map[int]time.Duration{}
			for _, h := range l.Hosts {
				if store == "embedded" {
					stores[h], _ = embedded.ProcessID(filepath.Join(h.Dir, "data.store")) // on error the PID is 0, which makes cpuTime fail the test
				}
				before[stores[h]], before[h.Manager.Process.Pid] = l.cpuTime(stores[h]), l.cpuTime(h.Manager.Process.Pid)
			}
			began := time.Now()
			testbed.Wait(t.Context(), *idle)
			for _, h := range l.Hosts {
				text := "RESULT idle, " + store + ", " + h.Name
				for i, pid := range []int{h.Manager.Process.Pid, stores[h]} {
					share := 100 * (l.cpuTime(pid) - before[pid]).Seconds() / time.Since(began).Seconds()
					text += fmt.Sprintf("  %s: %.2f%% of a core, %.1f MiB private, %.1f MiB mapped files", []string{"manager", "store"}[i],
						share, l.memory(pid, "RssAnon"), l.memory(pid, "RssFile"))
				}
				t.Log(text)
			}
		})
	}
}

func (l *lab) startInstalledEtcd(h *host) (pid int) {
	client, peer := "http://"+h.Addr+":2379", "http://"+h.Addr+":2380"
	cmd := h.Command(l.Context(), "etcd", "--name", h.Name, "--data-dir", filepath.Join(h.Dir, "etcd"),
		"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--initial-cluster", "m1=http://10.77.0.1:2380,m2=http://10.77.0.2:2380,m3=http://10.77.0.3:2380")
	return l.Spawn(cmd, h.Log+".etcd").Process.Pid
}

func (l *lab) cpuTime(pid int) (total time.Duration) {
	text := l.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	const utime, tick = 11, 10 * time.Millisecond // the index counts from the field after the process name
	for _, field := range strings.Fields(text[strings.LastIndex(text, ")")+1:])[utime : utime+2] {
		ticks, err := strconv.Atoi(field)
		l.Must(err)
		total += time.Duration(ticks) * tick
	}
	return total
}

// memory returns a field of a process's status in MiB.
func (l *lab) memory(pid int, field string) float64 {
	text := l.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	kib, err := strconv.Atoi(regexp.MustCompile(field + `:\s+(\d+)`).FindStringSubmatch(text)[1])
	l.Must(err)
	return float64(kib) / 1024
}
