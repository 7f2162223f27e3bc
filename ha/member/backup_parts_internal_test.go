// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// primaryNode is a fakeNode that is the primary of a cluster.
type primaryNode struct {
	fakeNode
	cluster ha.ClusterStatus
}

func (*primaryNode) Status() ha.LocalStatus {
	return ha.LocalStatus{State: ha.StatePrimary, TakesWrites: true}
}

func (n *primaryNode) Cluster() (ha.ClusterStatus, bool) { return n.cluster, true }

func rightClock() clocks.Verdict { return clocks.Verdict{State: clocks.Confirmed} }

func TestBackupScheduleDistrustsWrongClocks(t *testing.T) {
	node := &primaryNode{cluster: ha.ClusterStatus{SystemID: "7", Backups: ha.Backups{Last: time.Now().Add(time.Hour).UnixNano()}}}
	p := scheduledBackups{config: fixedConfig(&Config{BackupSchedule: "@daily"}), node: node, clock: rightClock}
	if state := p.observe(); !state.due() || !state.takesWrites {
		t.Errorf("after a backup in the future, the state is %+v, want a due backup", state)
	}
	p.clock = func() clocks.Verdict { return clocks.Verdict{State: clocks.Wrong} }
	if state := p.observe(); state.takesWrites {
		t.Errorf("with a wrong clock, the state is %+v, want that no backup starts", state)
	}
}

func TestArchiveGapRaisesTheAlarmAfterOneInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		c := &Config{Server: Server{RunDir: t.TempDir()}}
		const name = "000000020000000000000010"
		segment := filepath.Join(c.runDir(), restore.BacklogDir, name)
		testkit.Must(t, os.MkdirAll(filepath.Dir(segment), 0o700))
		overwrite(t, segment, "")
		runPart(t, archiveGapWatch{config: fixedConfig(c), node: &node})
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
		host := backsUpWith(t).host()
		account, err := host.account()
		testkit.Must(t, err)
		testkit.Must(t, os.Chown(filepath.Dir(host.runDir), account.Owner.UID, account.Owner.GID))
		records := host.backupRecords(account)
		system, taken := strconv.FormatUint(records.SystemID(), 10), time.Now().UnixNano()
		node := &primaryNode{cluster: ha.ClusterStatus{SystemID: system, Members: []ha.MemberReport{{Name: "m1"}, {Name: "m2"}}}}
		own, other := &node.cluster.Members[0].Status, &node.cluster.Members[1].Status
		own.SystemID, own.Data = system, ha.DataPresent
		other.SystemID, other.Backups.Last = system, taken
		runPart(t, backupRecordCopier{name: "m1", host: host, config: fixedConfig(&Config{}), node: node, clock: rightClock, log: zap.NewNop()})
		wait.For(t.Context(), 6*time.Second)
		if got := records.Read().Last; got != taken {
			t.Errorf("time of the last backup in this host's records = %d, want that of m2, %d", got, taken)
		}
	})
}

func TestScheduledBackupsSeeAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Config{Name: "m1", DataDir: t.TempDir(), Backup: Program{Run: []string{"/bin/true"}}, BackupSchedule: "@daily"}
		overwrite(t, filepath.Join(c.DataDir, custody.HeldMarker), "")
		var current atomic.Pointer[Config]
		current.Store(&c)
		node := &primaryNode{cluster: ha.ClusterStatus{SystemID: "7"}}
		runPart(t, scheduledBackups{config: current.Load, node: node, clock: rightClock, log: zap.NewNop()})
		wait.For(t.Context(), 1500*time.Millisecond)
		node.wantAlarm(t, alarmBackupFailed, "the rejoin of m1 is held")
		unscheduled := c
		unscheduled.BackupSchedule = ""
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
		c := &Config{Server: Server{RunDir: t.TempDir()}}
		script := c.host().repositorySetup().ScriptFile()
		overwrite(t, script, "credentials")
		server := countingServer(&writes)
		server.inCharge = inCharge.Load
		runPart(t, &archiver{config: fixedConfig(c), server: server, node: new(fakeNode), log: zap.NewNop(), configured: true})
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
		c := &Config{DataDir: t.TempDir(), Server: Server{OSUser: "no-such-user"}, BackupRepository: BackupRepository{Location: "/backups"}}
		node := &primaryNode{cluster: ha.ClusterStatus{SystemID: "7"}}
		var inCharge atomic.Bool
		inCharge.Store(true)
		runPart(t, repositoryUpkeep{config: fixedConfig(c), node: node, inCharge: inCharge.Load, clock: rightClock, log: zap.NewNop()})
		wait.For(t.Context(), minRepositoryDelay)
		node.wantAlarm(t, alarmBackupFailed, "")
		wait.For(t.Context(), minRepositoryDelay)
		node.wantAlarm(t, alarmBackupFailed, "no-such-user")
		inCharge.Store(false)
		wait.For(t.Context(), time.Second)
		node.wantAlarm(t, alarmBackupFailed, "")
	})
}
