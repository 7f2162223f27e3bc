// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/message/spell"
)

// Status is the cluster status that a tool records in the file [Names].Status. It does not prove
// the cluster's actual state, because the file does not change when a machine fails.
type Status string

// The statuses. Each failure status is listed after the status that it replaces.
const (
	StatusNormal       Status = "normal"        // disaster recovery is not set up
	StatusFullBackup   Status = "full_backup"   // the primary cluster is waiting for the standby cluster to copy its data
	StatusBackupFail   Status = "backup_fail"   //
	StatusArchive      Status = "archive"       // the cluster is the disaster recovery primary
	StatusArchiveFail  Status = "archive_fail"  // no standby is connected; reported only by a query
	StatusRestore      Status = "restore"       // the standby cluster is copying the primary cluster's data
	StatusRestoreFail  Status = "restore_fail"  //
	StatusRecovery     Status = "recovery"      // the cluster is the disaster recovery standby
	StatusRecoveryFail Status = "recovery_fail" //
	StatusSwitchover   Status = "switchover"    // a switchover is in progress; used by both clusters
	StatusPromote      Status = "promote"       // a failover is promoting the standby cluster
	StatusPromoteFail  Status = "promote_fail"  //
)

// Statuses returns all statuses.
func Statuses() []Status {
	return []Status{
		StatusNormal, StatusFullBackup, StatusBackupFail, StatusArchive, StatusArchiveFail, StatusRestore, StatusRestoreFail,
		StatusRecovery, StatusRecoveryFail, StatusSwitchover, StatusPromote, StatusPromoteFail,
	}
}

// ParseStatus parses the file's text. An empty or missing file means [StatusNormal]. The error
// matches [ErrInvalid].
func ParseStatus(text string) (Status, error) {
	s := Status(strings.TrimSpace(text))
	if s == "" {
		return StatusNormal, nil
	}
	all := Statuses()
	if slices.Contains(all, s) {
		return s, nil
	}
	words := make([]string, len(all))
	for i, w := range all {
		words[i] = string(w)
	}
	hint := ""
	if w := spell.Nearest(string(s), words); w != "" {
		hint = ": perhaps " + w
	}
	return "", fmt.Errorf("%w: status %q is not one of %s%s", ErrInvalid, text, strings.Join(words, ", "), hint)
}

// Failed reports whether s is a failure status.
func (s Status) Failed() bool { return strings.HasSuffix(string(s), "_fail") }

// Percent is the progress of a switchover or failover, such as "30%". The tools write 10%, 30%,
// 50%, 70%, 80% and 100%. An empty Percent means that there is no value.
type Percent string

// PercentOf returns n as a [Percent], clamped to the range 0 to 100.
func PercentOf(n int) Percent { return Percent(strconv.Itoa(min(max(n, 0), 100)) + "%") }

// ParsePercent reads the content of the progress file [Names].Failover or [Names].Switchover. Empty
// text yields an empty Percent. The error matches [ErrInvalid].
func ParsePercent(text string) (Percent, error) {
	p := Percent(strings.TrimSpace(text))
	if _, ok := p.Number(); !ok && p != "" {
		return "", fmt.Errorf("%w: progress %q: want 0%% to 100%%", ErrInvalid, text)
	}
	return p, nil
}

// Number returns the value, 0 to 100, or false if there is none.
func (p Percent) Number() (int, bool) {
	digits, ok := strings.CutSuffix(string(p), "%")
	n, err := strconv.ParseUint(digits, 10, 8)
	return int(n), ok && err == nil && n <= 100
}
