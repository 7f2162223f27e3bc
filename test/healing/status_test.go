// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/testbed"
)

// status holds the fields of "gausskit status -o json" that the oracle reads.
type status struct {
	Primary      string
	Settings     ha.Settings
	Failover     *forecast
	ActiveAlarms []struct{ Code, Severity, Text string }
	Members      []struct {
		Name   string
		Status struct {
			Streaming bool
			Upstream  string
		}
	}
	check error // the result of --check
}

// forecast is what would happen if the primary failed now.
type forecast struct {
	Successor                                               string
	Lossless                                                bool
	HostLostSeconds, ServerKilledSeconds, SwitchoverSeconds float64
}

// forecast returns the prediction without its allowance for a stuck promotion, which no event causes and which
// would hide other waits. For a release that predicts nothing, it is the worst case in that release's manual.
func (s status) forecast() forecast {
	if f, stuck := s.Failover, s.Settings.PromoteLimit.Seconds(); f != nil {
		return forecast{f.Successor, f.Lossless, f.HostLostSeconds - stuck, f.ServerKilledSeconds - stuck, f.SwitchoverSeconds - stuck}
	}
	bound, durability := s.Settings.Bound(), s.Settings.Durability
	seconds := func(p ha.Phases) float64 { return (p.Detect + p.Decide + durability.Degrade).Seconds() }
	return forecast{"a standby", durability.K > 0, seconds(bound.NodeCrash), seconds(bound.ServerCrash), seconds(bound.Switchover)}
}

func (c *cluster) status() (s status, err error) {
	var out []byte
	out, s.check = c.command("status", "--check", "-o", "json").Output()
	if err := json.Unmarshal(out, &s); err != nil {
		return s, errors.Join(s.check, err)
	}
	return s, nil
}

func (c *cluster) awaitStatus(what string, timeout time.Duration, check func(status) error) (s status) {
	c.Helper()
	c.retry(what, timeout, 2*time.Second, func() (err error) {
		if s, err = c.status(); err != nil {
			return err
		}
		return check(s)
	})
	return s
}

func (c *cluster) retry(what string, timeout, interval time.Duration, check func() error) {
	c.Helper()
	if err := testkit.Retry(timeout, interval, check); err != nil {
		c.late("timed out after %v waiting for %s: %v", timeout, what, err)
	}
}

// late fails the test because something took too long.
func (c *cluster) late(format string, args ...any) {
	c.Helper()
	c.Fatalf("timed out: %s\n%s", fmt.Sprintf(format, args...), c.Explain())
}

func (c *cluster) replicates(s status) error {
	streaming := 0
	for _, m := range s.Members {
		if m.Status.Streaming && m.Status.Upstream == s.Primary {
			streaming++
		}
	}
	if want := len(c.members) - 1; streaming != want {
		return fmt.Errorf("%d of %d standbys stream from the primary %q", streaming, want, s.Primary)
	}
	return nil
}

func (c *cluster) healthy(s status) error {
	if s.check != nil {
		return fmt.Errorf("status --check: %w: %+v", s.check, s.ActiveAlarms)
	}
	if err := c.replicates(s); err != nil {
		return err
	}
	if out, err := c.command("store", "status", "--check").CombinedOutput(); err != nil {
		return fmt.Errorf("store status --check: %w: %s", err, out)
	}
	return nil
}

// forbidCriticalAlarms reports the first critical alarm until stop is called.
func (c *cluster) forbidCriticalAlarms() (stop func()) {
	return c.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; testbed.Wait(ctx, 500*time.Millisecond) {
			s, _ := c.status() // the store may be electing its leader
			for _, a := range s.ActiveAlarms {
				if a.Severity == "critical" {
					c.Errorf("a clean reboot raised the critical alarm %s: %s", a.Code, a.Text)
					return
				}
			}
		}
	})
}
