// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestBackupScheduleDistrustsWrongClocks(t *testing.T) {
	node := &primaryNode{cluster: ha.ClusterStatus{SystemID: "7", Backups: ha.Backups{Last: time.Now().Add(time.Hour).UnixNano()}}}
	p := scheduledBackups{newManager(&backup.Member{Schedule: "@daily"}, node)}
	if state := p.observe(); !state.due() || !state.takesWrites {
		t.Errorf("after a backup in the future, the state is %+v, want a due backup", state)
	}
	p.Clock = func() Clock { return fixedClock(false) }
	if state := p.observe(); state.takesWrites {
		t.Errorf("with a wrong clock, the state is %+v, want that no backup starts", state)
	}
}

func TestArchiveGapRaisesTheAlarmAfterOneInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		m := newMember(t)
		const name = "000000020000000000000010"
		segment := filepath.Join(m.RunDir, restore.BacklogDir, name)
		testkit.Must(t, os.MkdirAll(filepath.Dir(segment), 0o700))
		overwrite(t, segment, "")
		runJob(t, gapWatch{newManager(m, &node)})
		wait.For(t.Context(), time.Second)
		node.wantAlarm(t, ha.AlarmArchiveFailing, "")
		wait.For(t.Context(), 5*time.Second)
		node.wantAlarm(t, ha.AlarmArchiveFailing, "a gap from "+name)
		testkit.Must(t, os.Remove(segment))
		wait.For(t.Context(), 5*time.Second)
		node.wantAlarm(t, ha.AlarmArchiveFailing, "")
	})
}

func TestResultsOfAnotherHostAreSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t)
		testkit.Must(t, os.Mkdir(filepath.Join(m.DataDir, "global"), 0o700))
		overwrite(t, filepath.Join(m.DataDir, "global", "pg_control"), strings.Repeat("\x01", 8192))
		records := m.Records(engine.Account{})
		system, taken := strconv.FormatUint(records.SystemID(), 10), time.Now().UnixNano()
		node := &primaryNode{cluster: ha.ClusterStatus{SystemID: system, Members: []ha.MemberReport{{Name: "m1"}, {Name: "m2"}}}}
		own, other := &node.cluster.Members[0].Status, &node.cluster.Members[1].Status
		own.SystemID, own.Data = system, ha.DataPresent
		other.SystemID, other.Backups.Last = system, taken
		runJob(t, resultCopier{newManager(m, node)})
		wait.For(t.Context(), 6*time.Second)
		if got := records.Read().Last; got != taken {
			t.Errorf("time of the last backup in this host's records = %d, want that of m2, %d", got, taken)
		}
	})
}

func TestScheduledBackupsSeeAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := *newMember(t)
		m.Program, m.Schedule = []string{"/bin/true"}, "@daily"
		overwrite(t, filepath.Join(m.DataDir, custody.HeldMarker), "")
		var current atomic.Pointer[backup.Member]
		current.Store(&m)
		node := &primaryNode{cluster: ha.ClusterStatus{SystemID: "7"}}
		manager := newManager(nil, node)
		manager.Member = current.Load
		runJob(t, scheduledBackups{manager})
		wait.For(t.Context(), 1500*time.Millisecond)
		node.wantAlarm(t, alarmBackupFailed, "the rejoin of m1 is held")
		unscheduled := m
		unscheduled.Schedule = ""
		current.Store(&unscheduled)
		wait.For(t.Context(), time.Second)
		node.wantAlarm(t, alarmBackupFailed, "")
	})
}

func TestArchiverDeletesTheCredentialsOfARemovedRepository(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			writes   atomic.Int32
			inCharge atomic.Bool
		)
		m := newMember(t)
		script := m.Local().ScriptFile()
		overwrite(t, script, "credentials")
		manager := newManager(m, new(fakeNode))
		manager.InCharge = inCharge.Load
		manager.WriteParameters = func(context.Context) error {
			writes.Add(1)
			return nil
		}
		runJob(t, &archiving{Manager: manager, configured: true})
		wait.For(t.Context(), 2500*time.Millisecond)
		if _, err := os.Stat(script); err != nil || writes.Load() != 0 {
			t.Errorf("while another tool is in charge: %d writes, and the script gives %v; want no change", writes.Load(), err)
		}
		inCharge.Store(true)
		wait.For(t.Context(), 3*time.Second)
		if _, err := os.Stat(script); !errors.Is(err, fs.ErrNotExist) || writes.Load() != 1 {
			t.Errorf("after the take-over: %d writes, and the script gives %v; want 1 write and no script", writes.Load(), err)
		}
	})
}

func TestRepositoryAlarmLastsFromTheSecondFailureToTheEndOfTheDuty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t)
		m.Repository.Location = "/backups"
		node := &primaryNode{cluster: ha.ClusterStatus{SystemID: "7"}}
		var inCharge atomic.Bool
		inCharge.Store(true)
		manager := newManager(m, node)
		manager.InCharge = inCharge.Load
		runJob(t, duties{manager})
		wait.For(t.Context(), minRepositoryDelay)
		node.wantAlarm(t, alarmBackupFailed, "")
		wait.For(t.Context(), minRepositoryDelay)
		node.wantAlarm(t, alarmBackupFailed, errNoServer.Error())
		inCharge.Store(false)
		wait.For(t.Context(), time.Second)
		node.wantAlarm(t, alarmBackupFailed, "")
	})
}
