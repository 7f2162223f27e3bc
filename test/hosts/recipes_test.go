// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// recipeLab creates a lab for a recipe that needs the given programs. Like newLab, it may return nil.
func recipeLab(t *testing.T, programs ...string) *lab {
	fixture.Programs(t, programs...)
	t.Setenv("PGPASSWORD", appPassword)
	return newLab(t)
}

// recipe returns a code block from docs/deploy/applications.md, with script paths changed to point into
// this repository.
func (l *lab) recipe(begin string) string {
	text := fixture.Example(l, "deploy/applications.md", begin)
	contrib, err := filepath.Abs("../../contrib")
	l.Must(err)
	return strings.ReplaceAll(strings.TrimSpace(text), "/usr/share/gausskit", contrib+"/vip")
}

const virtualAddress = "10.77.0.100"

func (l *lab) hasVirtualAddress(h *host) bool {
	out, err := h.Command(l.Context(), "ip", "-o", "address", "show", "to", virtualAddress).Output()
	l.Must(err)
	return len(out) > 0
}

// moveVirtualAddress disconnects the primary from the network. It reports whether the primary
// released the virtual IP address before another host took it over.
func (l *lab) moveVirtualAddress() (inTime bool) {
	l.startWriter(&host{Machine: &fixture.Machine{Addr: virtualAddress}, Port: 5432})
	old := l.settled()
	old.Unplug(l.T)
	l.Note("cut off %s", old.Name)
	l.Until("another host to have the address", func() bool {
		return slices.ContainsFunc(l.Hosts, func(h *host) bool { return h != old && l.hasVirtualAddress(h) })
	})
	inTime = !l.hasVirtualAddress(old)
	l.verify("the address moved")
	old.Plug(l.T)
	l.Until("the former primary to release the address", func() bool { return !l.hasVirtualAddress(old) })
	return inTime
}

func TestVirtualAddressRecipe(t *testing.T) {
	l := recipeLab(t, "arping")
	if l == nil {
		return
	}
	l.startMembers("server: {", strings.TrimSuffix(l.recipe("hooks: "), "}")+", ")
	if !l.moveVirtualAddress() {
		t.Error("two hosts had the address")
	}
	p := l.settled()
	if l.Stop(syscall.SIGUSR1, p); !l.hasVirtualAddress(p) {
		t.Error("replacing the manager removed the address")
	}
	l.Until("the address of a host without a manager to expire", func() bool { return !l.hasVirtualAddress(p) })
	l.Start(p)
	l.verify("the manager returned")
}

func TestVIPManagerRecipe(t *testing.T) {
	if _, err := exec.LookPath("vip-manager"); err != nil {
		t.Skipf("needs vip-manager 2 or later, which Debian 12 lacks: %v", err)
	}
	l := recipeLab(t)
	if l == nil {
		return
	}
	l.startMembers("server: {", "publishPrimary: true\nserver: {listen: \"*\", ")
	for _, h := range l.Hosts {
		file := filepath.Join(h.Dir, "vip-manager.yml")
		text := strings.Replace(l.recipe("trigger-key: "), "m1", h.Name, 1) + fmt.Sprintf("\nip: %s\nnetmask: 24\ninterface: eth0\ndcs-endpoints: [\"https://%s:7379\"]\n"+
			"etcd-ca-file: %[3]s/ca.pem\netcd-cert-file: %[3]s/cert.pem\netcd-key-file: %[3]s/key.pem\n", virtualAddress, h.Addr, filepath.Join(h.Dir, "data.store"))
		l.WriteFile(file, text, 0o600)
		cmd := h.Command(t.Context(), "vip-manager", "--config", file)
		l.background(cmd.Path, cmd.Args[1:]...)
	}
	l.moveVirtualAddress()
}

// TestThroughput runs pgbench alternately through the proxy and through HAProxy, and prints the
// transaction rates.
func TestThroughput(t *testing.T) {
	if *rounds == 1 {
		t.Skip("compares the proxy's throughput with HAProxy's; needs the flag -rounds above 1")
	}
	l := recipeLab(t, "pgbench", "haproxy")
	if l == nil {
		return
	}
	l.startMembers()
	l.startProxy()
	addresses := []string{proxyAddress, l.balance()}
	pgbench := func(address string, args ...string) string {
		return l.MustRun(exec.Command("pgbench", append(args, l.connString(address))...))
	}
	l.settled()
	pgbench(proxyAddress, "-i", "-s", "4")
	for _, script := range []string{"select-only", "tpcb-like"} {
		var rates [2][]float64
		for i := range 2 * *rounds {
			out := pgbench(addresses[i%2], "-n", "-b", script, "-c", "8", "-T", "2")
			rate, err := strconv.ParseFloat(regexp.MustCompile(`tps = (\S+)`).FindStringSubmatch(out)[1], 64)
			l.Must(err)
			rates[i%2] = append(rates[i%2], rate)
			slices.Sort(rates[i%2])
		}
		ours, theirs := rates[0][*rounds/2], rates[1][*rounds/2]
		t.Logf("RESULT pgbench %s: proxy %.0f tps, haproxy %.0f tps, %.0f%%", script, ours, theirs, 100*ours/theirs)
	}
}
