// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

func TestDutyFollowsTheRole(t *testing.T) {
	r := backup.Repository{Retention: "1d"}
	for _, c := range []struct {
		status ha.LocalStatus
		want   duty
	}{
		{ha.LocalStatus{State: ha.StatePrimary}, duty{r, "7", true}},
		{ha.LocalStatus{State: ha.StateLeading}, duty{r, "7", true}},
		{ha.LocalStatus{State: ha.StateMinority, Writable: true}, duty{r, "7", true}},
		{ha.LocalStatus{State: ha.StateStandby}, duty{r, "7", false}},
		{ha.LocalStatus{State: ha.StateMainStandby}, duty{r, "7", false}},
		{ha.LocalStatus{State: ha.StateMinority}, duty{}},
		{ha.LocalStatus{State: ha.StateStopped, Writable: true}, duty{}},
	} {
		if got := dutyOf(r, c.status, "7"); got != c.want {
			t.Errorf("duty in the state %v (writable %t) = %+v, want %+v", c.status.State, c.status.Writable, got, c.want)
		}
	}
}

func TestRetryDelayGrowsUpToTheDurationOfTheAttempt(t *testing.T) {
	for _, c := range []struct {
		earlier    int
		took, want time.Duration
		blocks     bool
	}{
		{0, time.Hour, 5 * time.Second, false},
		{2, 0, 20 * time.Second, false},
		{9, 0, 30 * time.Second, false},
		{9, time.Minute, time.Minute, false},
		{9, time.Minute, 20 * time.Minute, true},
		{99, 9 * time.Hour, 5120 * time.Second, false},
	} {
		if got := retryDelay(c.earlier, c.took, c.blocks); got != c.want {
			t.Errorf("retryDelay(%d, %v, %t) = %v, want %v", c.earlier, c.took, c.blocks, got, c.want)
		}
	}
}

func TestExpiryNeedsAGoodBackup(t *testing.T) {
	if !allowsExpiry(repository.Backup{}, repository.Needs{}) {
		t.Error("an intact backup prevents the expiry")
	}
	if allowsExpiry(repository.Backup{Damaged: true}, repository.Needs{}) {
		t.Error("a damaged backup allows the expiry")
	}
	if allowsExpiry(repository.Backup{}, repository.Needs{Unusable: time.Unix(1, 0)}) {
		t.Error("a backup that has failed its verification allows the expiry")
	}
	for _, c := range []struct {
		schedule string
		verified ha.VerifiedBackup
		good     time.Time
		replaces bool
	}{
		{"", ha.VerifiedBackup{}, time.Time{}, false},
		{"", ha.VerifiedBackup{At: 9, Taken: 5}, time.Unix(0, 5), true},
		{backup.Off, ha.VerifiedBackup{}, time.Time{}, true},
		{backup.Off, ha.VerifiedBackup{At: 9, Taken: 5}, time.Time{}, true},
	} {
		if good, replaces := verifiedState(backup.Repository{Verify: c.schedule}, c.verified); !good.Equal(c.good) || replaces != c.replaces {
			t.Errorf("verifiedState(%q, %+v) = %v, %t, want %v, %t", c.schedule, c.verified, good, replaces, c.good, c.replaces)
		}
	}
}

func TestWhichMemberVerifies(t *testing.T) {
	end := time.Date(2026, 3, 14, 9, 0, 0, 0, time.UTC)
	a := repository.Archive{Backups: []repository.Backup{{Label: "F", Start: end.Add(-time.Minute), End: end}}}
	alone := ha.ClusterStatus{Primary: "m1", Members: []ha.MemberReport{{Name: "m1"}}}
	waiting := ha.ClusterStatus{Primary: "m1", Members: []ha.MemberReport{{Name: "m1"}, {Name: "m2"}}}
	recorded := ha.Backups{Last: end.UnixNano()}
	for name, c := range map[string]struct {
		member     backup.Member
		status     ha.ClusterStatus
		results    ha.Backups
		newPrimary bool
		after      time.Duration
		want       bool
	}{
		"a single member":               {backup.Member{Name: "m1", Engine: backup.PostgreSQL{}}, alone, ha.Backups{}, true, 0, true},
		"a new primary":                 {backup.Member{Name: "m1", Engine: backup.PostgreSQL{}}, waiting, recorded, true, 0, false},
		"a primary without standbys":    {backup.Member{Name: "m1", Engine: backup.PostgreSQL{}}, waiting, recorded, false, 0, true},
		"a standby that is not ready":   {backup.Member{Name: "m2", Engine: backup.PostgreSQL{}}, waiting, recorded, false, 0, false},
		"a backup that is still locked": {backup.Member{Name: "m1", Engine: backup.OpenGauss{}}, alone, ha.Backups{}, false, time.Hour, false},
		"a backup that is recorded":     {backup.Member{Name: "m1", Engine: backup.OpenGauss{}}, alone, recorded, false, time.Hour, true},
		"a record that never comes":     {backup.Member{Name: "m1", Engine: backup.OpenGauss{}}, alone, ha.Backups{}, false, validationGrace, true},
	} {
		if got := verifiesNow(&c.member, a, &c.status, c.results, c.newPrimary, end.Add(c.after)); got != c.want {
			t.Errorf("%s: verifiesNow = %t, want %t", name, got, c.want)
		}
	}
}

func TestAlarmsOfARepository(t *testing.T) {
	for err, want := range map[error]ha.AlarmCode{
		backup.ErrNotOwned: alarmArchiveNotOwned, backup.ErrLostFiles: alarmArchiveDamaged,
		repository.ErrUnrelated: alarmBackupsUnrelated, errNoServer: alarmBackupFailed,
	} {
		if got := alarmOf(fmt.Errorf("repository: %w", err)); got != want {
			t.Errorf("alarmOf(%v) = %s, want %s", err, got, want)
		}
	}
	end := time.Date(2026, 3, 14, 9, 0, 0, 0, time.UTC)
	a := repository.Archive{Backups: []repository.Backup{{Label: "F", End: end}}}
	if early, late := futureWarning(a, end.Add(-time.Hour)), futureWarning(a, end); !strings.Contains(early, "backup F") || late != "" {
		t.Errorf("the warnings before and at the backup's date are %q and %q, want only the first", early, late)
	}
}
