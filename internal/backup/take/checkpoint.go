// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package take

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// checkpoint prepares a primary for a backup tool.
//
// pgBackRest refuses a primary whose control file has the timeline from before its promotion. In openGauss, a checkpoint
// waits for the commits that no standby has confirmed. Inside gs_probackup, that wait would outlast the tool, and the
// server would refuse all other backups meanwhile. So this function waits instead.
func checkpoint(ctx context.Context, m *backup.Member, out io.Writer) error {
	for said := false; ; said = true {
		if _, err := m.Host.Query(ctx, "CHECKPOINT"); err == nil {
			return nil
		}
		status, _ := m.Host.Status(ctx) // a backup must also work without the store
		why := blockedCommits(&status, m.Name)
		if why == "" || !m.RunsAsPrimary(ctx) { // a slow checkpoint continues, and the tool reports any other failure
			return context.Cause(ctx)
		}
		if !said {
			fmt.Fprintf(out, "the backup waits until the server can commit: %s\n", why)
		}
		if !wait.For(ctx, time.Second) {
			return fmt.Errorf("member: backup: the server still cannot commit: %w", context.Cause(ctx))
		}
	}
}

// blockedCommits returns why a member's manager says that its server cannot commit, or "".
func blockedCommits(s *ha.ClusterStatus, name ha.MemberID) string {
	for i := range s.Members {
		if m := &s.Members[i]; m.Name == name && m.Alive {
			w, _ := m.Status.Warnings.Get(ha.AlarmWritesBlocked)
			return w.Text
		}
	}
	return ""
}
