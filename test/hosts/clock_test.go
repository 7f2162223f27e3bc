// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/network/certificate"
	"github.com/gausskit/gausskit/internal/testinfra/fakeclock"
	"github.com/gausskit/gausskit/test/fixture"
)

// simulateClock gives the managers that start on a host from now on a clock of their own.
func (l *lab) simulateClock(on *host) *fakeclock.Clock {
	clock, launch := fakeclock.New(l.T), l.Launch
	l.Launch = func(h *host) *exec.Cmd {
		cmd := launch(h)
		if h == on {
			cmd.Env = append(cmd.Environ(), clock.Env()...)
		}
		return cmd
	}
	return clock
}

// TestPrimaryBootsWithAWrongClock starts a host at a date at which its certificate is due, and a pause has ended.
func TestPrimaryBootsWithAWrongClock(t *testing.T) {
	const day = 24 * time.Hour
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	n.writeFiles("")
	n.Boot(n.Hosts...)
	n.healthy(n.Hosts...)
	wrong := n.awaitFullRedundancy()
	other, file := n.Others(wrong)[0], wrong.Data+".run/tls-server.pem"
	awaitOrdinaryCertificate := func() {
		n.Await("a certificate for one year", func() error {
			if from, until := certificate.Split([]byte(n.ReadFile(file))).Validity(); until.Sub(from) != 366*day || from.After(time.Now()) {
				return os.ErrInvalid
			}
			return nil
		})
	}
	awaitOrdinaryCertificate()
	issued := n.ReadFile(file)
	n.enter(other, "gausskit pause --yes --until 1h --reason test")

	clock := n.simulateClock(wrong)
	clock.Set(270 * day)
	n.Restart(wrong)
	n.AwaitOutput(other, 0, "the clock of "+wrong.Name+" is 270 days ahead of the other hosts' clocks", "status")
	n.Await("the host to distrust its clock", func() error {
		if !strings.Contains(n.ReadFile(wrong.Log), "suspending schedules") {
			return os.ErrNotExist
		}
		return nil
	})
	metrics := n.metrics(wrong)
	if !strings.Contains(metrics, `peer="`+other.Name+`"} -2.33`) {
		t.Errorf("the metrics lack the offset of %s:\n%s", other, metrics)
	}
	if n.ReadFile(file) != issued || n.clusterStatus(other).Pause == nil {
		t.Errorf("the wrong clock has renewed the certificate (%t), or ended the pause", n.ReadFile(file) != issued)
	}

	// By its own clock, the certificate has now expired. The standbys must accept the next one.
	clock.Set(400 * day)
	n.AwaitOutput(other, 0, "400 days ahead", "status")
	n.Await("a provisional certificate", func() error {
		return certificate.Split([]byte(n.ReadFile(file))).Validate([]byte(n.ReadFile(n.rootCert)), time.Now().Add(400*day))
	})
	n.enter(other, "gausskit resume --yes")
	n.enter(other, "gausskit restart "+other.Name)
	if primary := n.awaitFullRedundancy(); primary != wrong {
		t.Errorf("the primary is %s, want %s", primary, wrong)
	}

	clock.Set(0)
	awaitOrdinaryCertificate()
	n.healthy(n.Hosts...)
}

func TestClocksAreComparedWithAnExternalEtcd(t *testing.T) {
	l := startWithEtcd(t, gausskit{})
	if l == nil {
		return
	}
	primary := l.awaitFullRedundancy()
	wrong := l.Others(primary)[0]
	clock := l.simulateClock(wrong)
	l.Restart(wrong)
	l.replicating(l.Hosts...)
	clock.Set(-72 * time.Hour)
	l.AwaitOutput(primary, 0, "the clock of "+wrong.Name+" is 3 days behind", "status")
	clock.Set(0)
	l.replicating(l.Hosts...)
}
