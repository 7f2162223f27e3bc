// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// savedDisk holds the saved records of a lab's members.
type savedDisk struct {
	sync.Mutex
	text map[ha.MemberID]string
	full bool
}

type savingEngine struct {
	*engine
	disk *savedDisk
	name ha.MemberID
}

func (e savingEngine) SaveRecords(_ context.Context, text string) error {
	e.disk.Lock()
	defer e.disk.Unlock()
	if e.disk.full {
		return errors.New("no space left on device")
	}
	e.disk.text[e.name] = text
	return nil
}

func (e savingEngine) SavedRecords(context.Context) (string, error) {
	e.disk.Lock()
	defer e.disk.Unlock()
	return e.disk.text[e.name], nil
}

func newSavedDisk() *savedDisk { return &savedDisk{text: map[ha.MemberID]string{}} }

func (d *savedDisk) mount(cfg *ha.Config) {
	cfg.Engine = savingEngine{cfg.Engine.(*engine), d, cfg.Name}
}

func (d *savedDisk) fill(full bool) {
	d.Lock()
	defer d.Unlock()
	d.full = full
}

func (l *lab) startSaving(disk *savedDisk, names ...ha.MemberID) {
	for _, name := range names {
		cfg := l.config(name)
		disk.mount(&cfg)
		l.start(cfg)
	}
}

func (l *lab) closeInOrder(names ...ha.MemberID) {
	l.Helper()
	for _, name := range names {
		if err := l.nodes[name].Close(l.Context()); err != nil {
			l.Fatal(err)
		}
	}
}

// deleteAllKeys empties the store without resetting its revision, as "etcdctl del --prefix" does.
func (l *lab) deleteAllKeys() {
	l.Helper()
	var txn dcs.Txn
	for _, key := range keysOf(l.T, l.store) {
		txn.Then = append(txn.Then, dcs.Op{Key: key, Delete: true})
	}
	if _, err := l.store.Commit(l.Context(), txn); err != nil {
		l.Fatal(err)
	}
}

func (l *lab) raised(code ha.AlarmCode) bool {
	return slices.ContainsFunc(l.status().ActiveAlarms(), func(a ha.Alarm) bool { return a.Code == code })
}

func TestDeletedRecordsAreRefilled(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, newSavedDisk().mount)
		l.write(primary, "a")
		if err := l.admin.Pause(l.Context(), "maintenance"); err != nil {
			l.Fatal(err)
		}
		l.pass(time.Second)
		before := l.status()
		l.deleteAllKeys()
		l.pass(time.Second)
		now := l.settled(3)
		if after := l.status(); now != primary || after.Term <= before.Term || after.Pause == nil || l.raised(ha.AlarmStoreRecovery) {
			l.Errorf("primary %s in term %d before, and now:\n%s", primary, before.Term, l.picture())
		}
		l.has(primary, "a")
		l.pass(time.Second)
		terms, err := l.admin.History(l.Context())
		if err != nil || !slices.ContainsFunc(terms, func(e ha.TermEntry) bool { return e.Term == before.Term }) {
			l.Errorf("history %+v lacks term %d: %v", terms, before.Term, err)
		}
	})
}

func TestEmptyMemberWithSavedRecordsCreatesNoDatabase(t *testing.T) {
	inLab(t, func(l *lab) {
		disk := newSavedDisk()
		primary := l.healthy(3, disk.mount)
		id := l.status().SystemID
		l.closeInOrder(l.other(primary), l.other(primary, l.other(primary)), primary)
		l.deleteAllKeys()
		disk.text["m4"] = disk.text[primary] // m4 has no data
		l.startSaving(disk, "m4")
		l.pass(time.Minute)
		if s := l.status(); s.SystemID != id || s.Primary != "" || !l.raised(ha.AlarmStoreRecovery) {
			l.Fatalf("cluster:\n%s\nwant the same database, no primary and the alarm store-recovery", l.picture())
		}
		l.startSaving(disk, "m1", "m2", "m3")
		l.settled(4)
	})
}

func TestDamagedSavedRecordsAreIgnored(t *testing.T) {
	inLab(t, func(l *lab) {
		disk := newSavedDisk()
		primary := l.healthy(3, disk.mount)
		l.write(primary, "a")
		a, b := l.other(primary), l.other(primary, l.other(primary))
		l.closeInOrder(a, b, primary)
		l.deleteAllKeys()
		disk.text[a] = disk.text[a][:len(disk.text[a])/2]
		disk.text[b] = strings.Replace(disk.text[b], `"cluster":"c1"`, `"cluster":"c2"`, 1)
		l.startSaving(disk, a, b)
		l.pass(time.Minute)
		if s := l.status(); s.Term != 0 || !l.raised(ha.AlarmStoreRecovery) {
			l.Fatalf("cluster:\n%s\nwant no term and the alarm store-recovery", l.picture())
		}
		if _, err := l.admin.Failover(l.Context(), a); !errors.Is(err, ha.ErrRefused) {
			l.Fatalf("failover without force: %v", err)
		}
		plan, err := l.admin.Plan(l.Context(), ha.Order{Kind: ha.OrderFailover, To: a, Force: true})
		if err != nil || !strings.Contains(plan.Risk, "the store has lost its records") {
			l.Fatalf("plan = %+v, %v; want a risk about the lost records", plan, err)
		}
		if _, err := l.admin.Apply(l.Context(), plan); err != nil {
			l.Fatal(err)
		}
		if r := l.status().Reign; r.Holder != a || r.Loss.Kind != ha.LossUnknown {
			l.Errorf("term = %+v, want %s with an unknown loss", r, a)
		}
		l.startSaving(disk, primary) // its saved term is obsolete
		if now := l.settled(3); now != a {
			l.Errorf("%s is primary, want %s", now, a)
		}
	})
}

func TestFailedSaveIsAnAlarmAndIsRepeated(t *testing.T) {
	inLab(t, func(l *lab) {
		disk := newSavedDisk()
		disk.fill(true)
		l.healthy(2, disk.mount)
		l.eventually(time.Minute, "the alarm", func() bool { return l.raised(ha.AlarmRecordsNotSaved) })
		disk.fill(false)
		l.eventually(time.Minute, "no alarm", func() bool { return !l.raised(ha.AlarmRecordsNotSaved) })
	})
}

func TestForgottenClusterIsNotRefilled(t *testing.T) {
	inLab(t, func(l *lab) {
		disk := newSavedDisk()
		primary := l.healthy(3, disk.mount)
		l.closeInOrder(l.other(primary), l.other(primary, l.other(primary)), primary)
		if err := l.admin.Forget(l.Context(), "c1"); err != nil {
			l.Fatal(err)
		}
		if names, err := ha.Clusters(l.Context(), l.store); err != nil || len(names) != 0 {
			l.Errorf("clusters = %v, %v; want none", names, err)
		}
		l.startSaving(disk, primary)
		l.settled(1)
		if s := l.status(); s.Term != 1 || len(s.Members) != 1 || s.Reign.Loss.Kind != ha.LossUnknown {
			l.Errorf("cluster:\n%s\nwant one member in term 1 with an unknown loss", l.picture())
		}
	})
}

func TestMemberThatMayNotCreateADatabaseReportsIt(t *testing.T) {
	inLab(t, func(l *lab) {
		l.members(1, func(cfg *ha.Config) { cfg.NoInit = true })
		l.eventually(time.Minute, "the alarm", func() bool { return l.raised(ha.AlarmNoDatabase) })
		l.start(l.config("m2"))
		l.settled(2)
		if l.raised(ha.AlarmNoDatabase) {
			l.Errorf("cluster:\n%s\nwant no alarm about a missing database", l.picture())
		}
	})
}

// The lost host may have been a later primary, whose standby the recovered records do not list. That standby
// keeps its data only if the election does not claim to be lossless.
func TestElectionBesideAnEmptyHostProvesNothing(t *testing.T) {
	for data, want := range map[ha.DataState]ha.LossKind{ha.DataPresent: ha.LossSafe, ha.DataNone: ha.LossUnknown} {
		c := records(3, back, refilled(false), rule("m1", 1, "m2", "m3"), of("m3", func(s *ha.MemberStatus) { s.Data = data }))
		if e := ha.Elect(c, c.Settings, nil, time.Hour, ha.Request{}, "m2"); e.Chosen == "" || e.Loss.Kind != want {
			t.Errorf("with the data of m3 %v: chose %q with the loss %v, want %v", data, e.Chosen, e.Loss.Kind, want)
		}
	}
}
