// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package take

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// blockedHost has a primary whose checkpoints time out until a time.
type blockedHost struct {
	backup.Host
	until time.Time
	alarm string
}

func (h blockedHost) Query(ctx context.Context, statement string) (string, error) {
	if statement == "CHECKPOINT" && time.Now().Before(h.until) {
		wait.For(ctx, 10*time.Second)
		return "", errors.New("timed out")
	}
	return "f", nil
}

func (h blockedHost) Status(context.Context) (ha.ClusterStatus, error) {
	own := ha.MemberReport{Name: "m1", Alive: true}
	own.Status.Warnings = own.Status.Warnings.With(ha.AlarmWritesBlocked, h.alarm)
	return ha.ClusterStatus{Members: []ha.MemberReport{own}}, nil
}

func TestBackupWaitsOnlyForACheckpointThatCommitsBlock(t *testing.T) {
	const alarm = "no standby streams"
	for name, c := range map[string]struct {
		blocked, want time.Duration
		alarm         string
		messages      int
	}{
		"blocked commits":            {44 * time.Second, 44 * time.Second, alarm, 1},
		"a slow checkpoint":          {time.Hour, 10 * time.Second, "", 0},
		"a server that is read-only": {0, 0, alarm, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			began := time.Now()
			err := checkpoint(t.Context(), &backup.Member{Name: "m1", Host: blockedHost{until: began.Add(c.blocked), alarm: c.alarm}}, &out)
			if took := time.Since(began); err != nil || took != c.want || strings.Count(out.String(), alarm) != c.messages {
				t.Errorf("%s: got %v after %v with the output %q, want success after %v with %d messages", name, err, took, &out, c.want, c.messages)
			}
		})
	}
}
