// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/upgrade"
)

// world runs real agents on fake engines. It writes the records that the managers would write.
type world struct {
	*testing.T
	upgrade.Client
	engines map[ha.MemberID]*engine
	checks  map[ha.MemberID]ha.DataCheck // the data checks that publish reports
}

type engine struct {
	w                  *world
	running, installed string
	stop               func() // stops the agent; the fields below may be read afterwards
	conversion         *ha.Conversion
	finished           bool
	properties         func() (map[string]string, bool)
}

func wait(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

func (e *engine) Versions(context.Context) (string, string, error) {
	return e.running, e.installed, nil
}
func (e *engine) Conversion() (*ha.Conversion, error) { return e.conversion, nil }
func (e *engine) Analyze(ctx context.Context) error   { return wait(ctx, time.Second) }

func (e *engine) PrepareUpgrade(ctx context.Context, _ int) ([]string, error) {
	return nil, wait(ctx, time.Second)
}

func (e *engine) UpgradeProperties(context.Context) (build map[string]string, checksums bool, err error) {
	if e.properties != nil {
		build, checksums = e.properties()
	}
	return build, checksums, nil
}

func (e *engine) Convert(ctx context.Context, _ int) error {
	e.conversion = &ha.Conversion{From: "old", Timeline: 2}
	err := wait(ctx, 2*time.Second)
	if err == nil {
		e.conversion.To = "new"
	}
	return err
}

func (e *engine) FinishUpgrade(ctx context.Context) error {
	err := wait(ctx, time.Second)
	if err == nil {
		e.conversion, e.finished = nil, true
		e.w.publish("new")
	}
	return err
}

func (e *engine) DiscardUpgrade(context.Context) error {
	e.conversion = nil
	return nil
}

// put writes one of the cluster's records, or deletes it if value is nil.
func (w *world) put(name string, value any) {
	op := dcs.Op{Key: "orders/state/" + name, Delete: value == nil}
	if value != nil {
		op.Value, _ = json.Marshal(value)
	}
	if _, err := w.Store.Commit(w.Context(), dcs.Txn{Then: []dcs.Op{op}}); err != nil {
		w.Error(err)
	}
}

func (w *world) publish(systemID string) {
	s := ha.MemberStatus{State: ha.StateStandby, Role: ha.RoleStandby, Data: ha.DataPresent, Running: true, Streaming: true, Upstream: "m1", SystemID: systemID, Timeline: 2, LSN: 1}
	put := func(name ha.MemberID) {
		s.DataCheck, s.ServerVersion = w.checks[name], "any"
		w.put("members/"+string(name), s)
	}
	put("m2")
	put("m3")
	s.State, s.Role, s.Writable, s.Streaming, s.Upstream = ha.StatePrimary, ha.RolePrimary, true, false, ""
	put("m1")
}

func (w *world) status() (ha.ClusterStatus, bool) {
	s, err := ha.NewAdmin(w.Store, w.Cluster, "test").Status(w.Context())
	return s, err == nil
}

func (w *world) start(name ha.MemberID, store dcs.Store) {
	ctx, cancel := context.WithCancel(w.Context())
	e := w.engines[name]
	var running sync.WaitGroup
	running.Go(func() {
		upgrade.Agent{Store: store, Cluster: w.Cluster, Member: name, Engine: e, Status: w.status}.Run(ctx)
	})
	e.stop = func() {
		cancel()
		running.Wait()
	}
	w.Cleanup(e.stop)
}

// inWorld runs a test with the primary m1 and the standbys m2 and m3.
func inWorld(t *testing.T, running, installed string, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t, upgrade.Client{Store: memory.New(), Cluster: "orders", Actor: "test"}, map[ha.MemberID]*engine{}, nil}
		w.put("config", ha.Settings{Durability: ha.Durability{K: 1}})
		w.put("identity", ha.Identity{SystemID: "old"})
		w.put("grant", ha.Grant{Holder: "m1", Term: 1})
		w.put("reign", ha.Reign{Holder: "m1", Term: 1, Timeline: 2, Promoted: true})
		w.publish("old")
		for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
			w.put("sessions/"+string(name), ha.Session{})
			w.engines[name] = &engine{w: w, running: running, installed: installed}
			w.start(name, w.Store)
		}
		test(w)
	})
}

// slowStore delays each transaction, and loses some of the responses.
type slowStore struct {
	dcs.Store
	random *rand.Rand
}

func (s slowStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	_ = wait(ctx, 700*time.Millisecond)
	revision, err := s.Store.Commit(context.WithoutCancel(ctx), txn)
	if s.random.IntN(5) == 0 {
		return 0, dcs.ErrUnavailable
	}
	return revision, err
}

// Whenever an upgrade is disturbed, the record, the cluster's identity and the primary's files end up in
// agreement. Nothing is committed after an undo, or after another member has become primary.
func TestDisturbedMajorUpgrades(t *testing.T) {
	outcomes := map[string]int{}
	const disturbances = 5
	for seed := range uint64(200) {
		inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
			p, err := w.Major(w.Context(), 18)
			if err != nil {
				w.Fatal(err)
			}
			m1, random := w.engines["m1"], rand.New(rand.NewPCG(seed, 0))
			ctx, cancel := context.WithTimeout(w.Context(), time.Duration(1+random.IntN(7000))*time.Millisecond)
			defer cancel()
			m1.stop()
			w.start("m1", slowStore{w.Store, random})
			_ = upgrade.Run(ctx, p, nil) // the disturbance happens when the client is interrupted
			synctest.Wait()
			before, _ := w.status()
			mustUndo := before.SystemID == "old"
			switch seed % disturbances {
			case 0:
				if err := w.Undo(w.Context()); errors.Is(err, ha.ErrRefused) == mustUndo {
					w.Errorf("seed %d: undo with database %s: %v", seed, before.SystemID, err)
				}
			case 1:
				m1.stop()
				w.start("m1", w.Store)
				mustUndo = false
			case 2:
				if mustUndo {
					w.put("reign", ha.Reign{Holder: "m2", Term: 2, Timeline: 2})
				}
			case 3:
				w.put("pause", nil)
				mustUndo = mustUndo && before.Pause != nil
			case 4:
				m1.stop()
				w.put("sessions/m1", nil)
				_ = wait(w.Context(), time.Second)
				after, _ := w.status()
				if mustUndo = after.SystemID == "old"; after.Pause != nil {
					w.Errorf("seed %d: the standbys cannot fail over, because the cluster is still paused", seed)
				}
				w.put("sessions/m1", ha.Session{})
				w.start("m1", w.Store)
			}
			_ = wait(w.Context(), time.Minute)
			m1.stop()
			r, _ := w.Status(w.Context())
			after, _ := w.status()
			got := fmt.Sprintf("%s %s %v %v %v", r.Phase, after.SystemID, m1.finished, m1.conversion, after.Pause)
			if got != "undone old false <nil> <nil>" && (mustUndo || got != "done new true <nil> <nil>") {
				w.Errorf("seed %d: phase, database, replaced files, conversion and pause are %s; must be undone: %v", seed, got, mustUndo)
			}
			outcomes[fmt.Sprint(seed%disturbances, r.Phase)]++
		})
	}
	if len(outcomes) != 2*disturbances {
		t.Errorf("not every disturbance led to both outcomes: %v", outcomes)
	}
}

func TestPauseEndsWhenTheStoreHasLostTheUpgrade(t *testing.T) {
	inWorld(t, "", "", func(w *world) {
		synctest.Wait()
		for _, byUpgrade := range []bool{false, true} {
			w.put("pause", ha.Pause{Upgrade: byUpgrade})
			_ = wait(w.Context(), time.Minute)
			if s, _ := w.status(); (s.Pause == nil) != byUpgrade {
				w.Errorf("paused by an upgrade: %v; the pause is now %v", byUpgrade, s.Pause)
			}
		}
	})
}

func TestRefusedMajorUpgrades(t *testing.T) {
	for want, change := range map[string]func(*world){
		"is paused":           func(w *world) { w.put("pause", ha.Pause{}) },
		"has no primary":      func(w *world) { w.put("grant", nil) },
		"partner cluster":     func(w *world) { w.put("partner", ha.Partner{}) },
		"m3 is not streaming": func(w *world) { w.put("members/m3", ha.MemberStatus{State: ha.StateRebuilding}) },
		"m2 does not answer":  func(w *world) { w.engines["m2"].stop() },
		"too few standbys":    func(w *world) { w.put("sessions/m2", nil); w.put("downtimes/m3", ha.Downtime{}) },
	} {
		inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
			change(w)
			if _, err := w.Major(w.Context(), 18); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), want) {
				w.Errorf("got %v, want a refusal with %q", err, want)
			}
		})
	}
}

// minorPlan returns the steps and notes of a minor upgrade, or its error.
func (w *world) minorPlan() string {
	p, err := w.Minor(w.Context())
	if err != nil {
		return err.Error()
	}
	var steps []string
	for _, s := range p.Steps {
		steps = append(steps, s.Name)
	}
	return "[" + strings.Join(steps, ", ") + "] " + strings.Join(p.Notes, " ")
}

func TestPlansOfMinorUpgrades(t *testing.T) {
	const older, newer = "PostgreSQL 15.9", "PostgreSQL 15.10 (Debian 15.10-1)"
	for _, c := range []struct {
		running, installed, want string
		change                   func(*world)
	}{
		{older, newer, "[restart m2, restart m3, switch over]", nil},
		{newer, newer, "[]", nil},
		{newer, older, "is a downgrade", nil},
		{older, "PostgreSQL 18beta1", "another major version", nil},
		{"openGauss 6.0.1 build a", "openGauss 6.0.1 build b", "switch over]", nil},
		{"openGauss 5.0.1 build a", "openGauss 5.1.0-RC1 build b", "another major version", nil},
		{older, newer, "[restart m3, switch over]", func(w *world) { w.engines["m2"].running = newer }},
		{older, newer, "[restart m2, restart m3]", func(w *world) { w.engines["m1"].running = newer }},
		{older, newer, "install the same release", func(w *world) { w.engines["m3"].installed = older }},
		{older, newer, "[restart m1] m2 is down", func(w *world) { w.put("sessions/m2", nil); w.put("sessions/m3", nil) }},
	} {
		inWorld(t, c.running, c.installed, func(w *world) {
			if c.change != nil {
				c.change(w)
			}
			if got := w.minorPlan(); !strings.Contains(got, c.want) {
				w.Errorf("%s to %s: got %q, want %q", c.running, c.installed, got, c.want)
			}
		})
	}
}

func FuzzVersions(f *testing.F) {
	for _, text := range []string{"PostgreSQL 15.18 (Debian 15.18-1)", "openGauss 7", "", "1..", "99999999999999999999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, version string) {
		inWorld(t, version, version, func(w *world) {
			if got := w.minorPlan(); got != "[] " && !strings.HasPrefix(got, "m1: version") {
				w.Errorf("an unchanged version gives %q", got)
			}
		})
	})
}

// While pg_upgrade runs, an operator cannot replace the upgrade's pause, and the loss of the standbys
// undoes the upgrade.
func TestConversionNeedsItsPauseAndStandbys(t *testing.T) {
	inWorld(t, "PostgreSQL 15.1", "PostgreSQL 15.1", func(w *world) {
		p, err := w.Major(w.Context(), 18)
		if err != nil {
			w.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(w.Context(), 2*time.Second)
		defer cancel()
		_ = upgrade.Run(ctx, p, nil) // interrupted during the conversion
		pause, _ := ha.NewAdmin(w.Store, w.Cluster, "test").Plan(w.Context(), ha.Order{Kind: ha.OrderPause, Reason: "test", Force: true})
		if !strings.Contains(pause.Refused, "major upgrade") {
			w.Errorf("a forced pause: %+v; want the upgrade as the cause", pause)
		}
		w.put("sessions/m2", nil)
		w.put("sessions/m3", nil)
		_ = wait(w.Context(), time.Minute)
		if r, err := w.Status(w.Context()); r.Phase != upgrade.Undone || !strings.Contains(r.Problem, "full copy") {
			w.Errorf("Status = %+v, %v; want Undone with a problem about a full copy", r, err)
		}
	})
}
