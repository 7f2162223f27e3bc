// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// These tests lose one of two hosts during an operation. The survivor must keep the store, so that the commands still work.

// roles returns the pair with the present roles, once it is healthy.
func (p pair) roles() pair {
	p.awaitReadiness()
	primary := p.host(ha.MemberID(p.awaitStatus().Primary))
	return pair{p.fencedCluster, primary, p.others(primary)[0]}
}

func (p pair) choose(losesPrimary bool) (lost, survivor *host) {
	if losesPrimary {
		return p.first, p.second
	}
	return p.second, p.first
}

// awaitCommit waits until a host commits a row, and has the given number of rows before it.
func (p pair) awaitCommit(h *host, rows int) {
	p.Helper()
	p.Await("a commit on "+h.Name, func() error {
		return execute(p.Context(), h, "CREATE TABLE IF NOT EXISTS marks (n int); UPDATE marks SET n = n")
	})
	if got := p.query(h, "SELECT count(*) FROM marks"); got != fmt.Sprint(rows) {
		p.Fatalf("%s has %s rows, want %d", h, got, rows)
	}
	p.query(h, "INSERT INTO marks VALUES (1)")
}

// loseDuring cuts a host's power as soon as a command on its peer has printed a text. It then interrupts the command.
func (p pair) loseDuring(lost *host, text string, args ...string) {
	p.Helper()
	log := p.Path("operation.log")
	p.WriteFile(log, "", 0o644)
	command := p.Spawn(p.commandOn(p.peerOf(lost), append(args, "--yes")...), log)
	defer func(pause time.Duration) { p.Pause = pause }(p.Pause)
	p.Pause /= 10
	p.Await("the output "+text, func() error {
		if out := p.ReadFile(log); !strings.Contains(out, text) {
			return fmt.Errorf("gausskit %s has printed:\n%s", args[0], out)
		}
		return nil
	})
	p.losePower(lost)
	p.Await("a store on "+p.peerOf(lost).Name, func() error {
		if out, _ := fixture.Result(p.commandOn(p.peerOf(lost), "store", "status")); !strings.Contains(out, "1 of 1 voters healthy") {
			return fmt.Errorf("gausskit store status prints:\n%s", out)
		}
		return nil
	})
	command.Kill()
	p.logf("gausskit %s has printed:\n%s", args[0], p.ReadFile(log))
}

func (p pair) runOn(h *host, args ...string) {
	p.Helper()
	p.logf("gausskit %s:\n%s", strings.Join(args, " "), p.MustRun(p.commandOn(h, append(args, "--yes")...)))
}

func TestTwoHostsDuringAStop(t *testing.T) {
	first := newPair(t, fencedOptions{noApplication: true})
	if first == nil {
		return
	}
	defer first.reportFailure()
	first.awaitCommit(first.first, 0)
	for i, losesPrimary := range []bool{false, true} {
		p := first.roles()
		lost, survivor := p.choose(losesPrimary)
		p.runOn(survivor, "stop")
		p.losePower(lost)
		p.awaitHistory(lost)
		if losesPrimary { // see docs/troubleshoot/symptoms.md#the-cluster-does-not-start-after-a-stop
			out, _ := fixture.Result(p.commandOn(survivor, "start", "--yes", "--timeout", "10s"))
			p.logf("gausskit start:\n%s", out)
			p.runOn(survivor, "failover")
		}
		p.runOn(survivor, "start")
		p.awaitCommit(survivor, i+1)
		p.powerOn(lost)
	}
	first.awaitReadiness()
}

func TestTwoHostsDuringARestore(t *testing.T) {
	first := newPair(t, fencedOptions{noApplication: true, repository: true})
	if first == nil {
		return
	}
	defer first.reportFailure()
	first.awaitCommit(first.first, 0)
	for i, losesPrimary := range []bool{false, true} {
		p := first.roles()
		lost, survivor := p.choose(losesPrimary)
		p.Await("a backup", func() error {
			if out, code := fixture.Result(p.commandOn(p.first, "backup", "--if-primary")); code != 0 {
				return fmt.Errorf("exit code %d: %s", code, out)
			}
			return nil
		})
		p.loseDuring(lost, "moving the files", "restore", "--to", "latest")
		p.runOn(survivor, "restore", "--to", "latest", "--without", lost.Name)
		p.awaitCommit(survivor, i+1)
		p.powerOn(lost)
	}
	first.awaitReadiness()
}

func TestTwoHostsDuringAnUpgrade(t *testing.T) {
	newer := os.Getenv("PGBIN")
	if newer == "" {
		longtest.Missing(t, "this test needs a newer major version of PostgreSQL in PGBIN")
	}
	first := newPair(t, fencedOptions{noApplication: true, upgradePrograms: newer})
	if first == nil {
		return
	}
	defer first.reportFailure()
	first.awaitCommit(first.first, 0)
	args := []string{"upgrade", "--to", untidy.Major(newer)}

	// A loss before the commit undoes the upgrade.
	for i, step := range []struct {
		name         string
		losesPrimary bool
	}{{"convert", true}, {"convert", false}, {"start", false}} {
		lost, survivor := first.roles().choose(step.losesPrimary)
		first.loseDuring(lost, "s  "+step.name, args...)
		first.awaitCommit(survivor, i+1)
		first.powerOn(lost)
	}
	first.Await("a standby that streams", func() error { return first.replicates(first.awaitStatus()) })
	for _, h := range first.hosts {
		if got := first.query(h, "SHOW server_version"); !strings.HasPrefix(got, untidy.Major(newer)) {
			t.Errorf("%s runs version %s, want %s", h, got, untidy.Major(newer))
		}
	}
}
