// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// OpenGauss is the [Engine] that uses gs_probackup.
type OpenGauss struct{}

// Traits implements [Engine].
func (OpenGauss) Traits() Traits {
	return Traits{
		Format: walfile.OpenGauss, Tool: "gs_probackup", WAL: "xlog", Version: "pg_catalog.working_version_num()",
		Exclusive: true, TracksChanges: true, ListsUnvalidated: true, PassesBacklog: true, CostlySwitch: true,
	}
}

// FindTool implements [Engine].
func (OpenGauss) FindTool(bin string) (string, error) {
	path, err := exec.LookPath(filepath.Join(bin, "gs_probackup"))
	if err != nil {
		return "", fmt.Errorf("%s has no gs_probackup; install a package of openGauss that has it, or use backup.run", bin)
	}
	return path, nil
}

// IsHeld implements [Engine].
func (OpenGauss) IsHeld(ctx context.Context, m *Member) bool {
	status, _ := m.Host.Status(ctx) // an unreachable store must not prevent backups
	return slices.ContainsFunc(status.Members, func(r ha.MemberReport) bool {
		_, held := r.Status.Warnings.Get(ha.AlarmRejoinHeld)
		return held && r.Name == m.Name
	})
}

// ConfirmPrimary implements [Engine]. It only warns.
func (OpenGauss) ConfirmPrimary(_ context.Context, m *Member, warnings io.Writer) error {
	_, err := fmt.Fprintf(warnings, "warning: the store does not confirm that %s is still the primary\n", m.Name)
	return err
}

// LastArchived implements [Engine]. The server does not report it.
func (OpenGauss) LastArchived(context.Context, *Member, Server, io.Writer) string { return "" }

// Sample implements [Engine]. The snapshot does not show whether a transaction has ended.
func (OpenGauss) Sample(ctx context.Context, m *Member) (repository.Sample, time.Duration, error) {
	return sample(ctx, m, sampleArchiving+"'-', 16777216, pg_current_xlog_insert_location(), substr(pg_xlogfile_name(pg_current_xlog_location()), 1, 8)")
}
