// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestAddressMovesSooner gives the primary two virtual IP addresses, of which only the first has the manual's second hook.
// It prints their gaps after the loss of a host, with the default settings.
func TestAddressMovesSooner(t *testing.T) {
	fixture.Programs(t, "arping")
	fixture.EachEngine(t, newLabOn, func(l *lab) {
		const otherAddress = "10.77.0.101"
		hooks := l.recipe("hooks:\n")
		_, script, _ := strings.Cut(hooks, "run: [")
		script, _, _ = strings.Cut(script, ",")
		both := fmt.Sprintf("/bin/sh, -c, '$0 %s eth0 & $0 %s eth0; wait', %s", virtualAddress, otherAddress, script)
		l.writeMembers("server: {", l.Replace(hooks, script+", "+virtualAddress+", eth0", both)+"\nserver: {listen: \"*\", ")
		l.Boot(l.Hosts...)
		l.healthy(l.Hosts...)
		early, plain := l.startThrough("early", virtualAddress), l.startThrough("plain", otherAddress)

		standby := l.Others(l.settled())[0]
		claim := standby.Command(l.Context(), script, virtualAddress, "eth0")
		claim.Env = append(claim.Environ(), "GAUSSKIT_FORMER_ROLE=standby", "GAUSSKIT_ROLE=primary")
		if l.MustRun(claim); l.hasVirtualAddress(standby) {
			l.Errorf("%s has taken the address while the primary answers for it", standby)
		}

		l.measure(l.Engine.String(), "host", early, plain)
		sooner, _ := early.Blocked()
		if later, _ := plain.Blocked(); sooner >= later {
			l.Errorf("the gap is %v with the second hook and %v without it, want it shorter", sooner, later)
		}
	})
}

// startThrough starts an application that knows only one address. It abandons a write after a second.
func (l *lab) startThrough(name, address string) *fixture.Writer {
	server := l.applicationConfig(address + ":5432")
	// The kernel repeats a connection request only after a second, which would round up the gaps.
	server.DialFunc = (&net.Dialer{Timeout: 100 * time.Millisecond}).DialContext
	l.Backoff = 20 * time.Millisecond
	return l.StartWriter(name, l.Table(server, "by_"+name), 20*time.Millisecond, time.Second)
}
