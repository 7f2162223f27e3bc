// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// recoverBackup replays the archive into a backup that Config.Restore has put in the data directory.
func (iz *initializer) recoverBackup(ctx context.Context) error {
	if err := iz.programs.pinRestored(ctx, iz.dir.Owner); err != nil {
		return err
	}
	plan, err := iz.writeRecovery()
	if err != nil {
		return err
	}
	if err := iz.forgetGroup(ctx); err != nil {
		return err
	}
	if err := iz.conf.ForgetSource(ctx); err != nil {
		return err
	}
	if err := iz.managed.prepare(ctx, duty{sync: guardNames}, ha.StartPrimary); err != nil {
		return err
	}
	// openGauss cannot run without listening on an address, so clients are kept out by an access rule.
	const rules = "restore.hba"
	if err := iz.dir.Mark(rules, "local all all reject"); err != nil {
		return err
	}
	// One parse worker turns extreme RTO off, so that the ordinary recovery loop checks the target.
	// An included file can still name the source's data_directory. A DCF node would start as a follower, which ignores the target.
	args := []string{"-D", iz.cfg.DataDir, "-c", "data_directory=" + iz.cfg.DataDir, "-c", "hba_file=" + iz.dir.RunPath(rules),
		"-c", "recovery_parse_workers=1", "-c", "recovery_min_apply_delay=0", "-c", "enable_dcf=off"}
	// A hot standby exits if the WAL has a higher max_locks_per_transaction than its own.
	args = append(args, "-c", "hot_standby=off")
	// The server stays up for some seconds after the replay, in which subscriptions and jobs would change the data.
	for _, workers := range []string{"max_logical_replication_workers", "job_queue_processes"} {
		if conf.Known(workers).Has(iz.programs.current().Release) {
			args = append(args, "-c", workers+"=0")
		}
	}
	server, err := iz.programs.server(ctx, args...)
	if err != nil {
		return err
	}
	if err := iz.procs.RemoveLockFiles(); err != nil { // the server of an interrupted restore was killed
		return err
	}
	if err := iz.restore.Recover(ctx, server, plan); err != nil {
		return err
	}
	if err := iz.dir.Remove("recovery.done"); err != nil {
		return err
	}
	// With enable_slot_log, the replay has created the source's logical slots (slotfuncs.cpp: slot_redo).
	if err := iz.dir.RemoveSlots(); err != nil {
		return err
	}
	if err := iz.dir.Unmark(rules); err != nil {
		return err
	}
	return iz.adoptRestored(ctx)
}

// writeRecovery writes recovery.conf. gs_probackup has already created that file, with its own
// restore_command and target.
func (iz *initializer) writeRecovery() (restore.Recovery, error) {
	found, err := iz.restore.RecoverySettings()
	if err != nil {
		return nil, err
	}
	plan := iz.restore.Plan(func(name string) string { return found[name] })
	return plan, iz.restore.WriteRecoveryFile(plan)
}

// adoptRestored gives the engines' user this cluster's password, and disables subscriptions,
// which would consume the changes that their publishers keep for the source cluster. After a restore that
// ended early they also lose their slots, which have moved past the changes that the restore has left out.
func (iz *initializer) adoptRestored(ctx context.Context) error {
	cmd := iz.programs.current().cmd(Program{
		Name: gsproc.Program,
		Args: []string{"--single", "-D", iz.cfg.DataDir, "-c", "data_directory=" + iz.cfg.DataDir, "-c", "synchronous_commit=local",
			"-c", "password_reuse_time=0", "-c", "password_reuse_max=0", "-c", "enable_dcf=off", "postgres"},
	})
	cmd.Stdin = []byte("UPDATE pg_catalog.pg_subscription SET subenabled = false;\n")
	if iz.restore.EndedEarly() {
		cmd.Stdin = append(cmd.Stdin, "UPDATE pg_catalog.pg_subscription SET subslotname = NULL;\n"...)
	}
	if iz.user() != iz.dir.UserName {
		cmd.Stdin = fmt.Appendf(cmd.Stdin, "CREATE USER %s SYSADMIN PASSWORD %s;\nALTER USER %[1]s PASSWORD %[2]s;\n",
			iz.user(), quote.Literal(string(iz.cfg.password())))
	}
	out, err := cmd.Run(ctx)
	said := string(out.Stderr) + string(out.Stdout)
	if err != nil {
		return fmt.Errorf("cannot set up user %s: %w: %s", iz.user(), err, withoutPasswords(whyFailed(said)))
	}
	// The user may exist, even with the same password, and old releases have no subscriptions.
	harmless := []string{"already exists", "should not equal to the old", `pg_subscription" does not exist`}
	for line := range strings.Lines(said) {
		_, failure, failed := strings.Cut(line, "ERROR:")
		if failed && !slices.ContainsFunc(harmless, func(text string) bool { return strings.Contains(failure, text) }) {
			return fmt.Errorf("cannot set up user %s: %s", iz.user(), withoutPasswords(strings.TrimSpace(failure)))
		}
	}
	return nil
}

// discardInterruptedInit empties the data directory after an interrupted Init.
func (iz *initializer) discardInterruptedInit(ctx context.Context) error {
	why, _, err := iz.dir.ReadMarker(gsdata.BrokenMarker)
	if err != nil || why != gsdata.InitMark {
		return err
	}
	if err := iz.restore.AwaitOrphans(ctx); err != nil {
		return err
	}
	if err := iz.launcher.stop(ctx, ha.StopKill); err != nil { // the server of runAfterSetup outlives a manager
		return err
	}
	return iz.dir.Empty()
}

// isolatedValues is like ownValues, but omits the archive settings that a restored database must
// not use. An upgraded database decides upgrade_mode itself, because a reload of 0 would commit an upgrade.
func (mc *managedConfig) isolatedValues(parameters map[string]string) (map[string]string, error) {
	id, err := restore.ReadID(mc.cfg.DataDir)
	if mc.shared != nil {
		values := mc.shared.values(id.Isolate(parameters))
		mc.ownAuditValue(values)
		return values, err
	}
	values := ownValues(id.Isolate(parameters))
	mc.ownAuditValue(values)
	if pin, _ := gausscatalog.ReadPin(mc.cfg.DataDir); pin != (gausscatalog.Pin{}) { // an error blocks only a start
		values[gausscatalog.ModeParameter] = pin.Mode()
	}
	return values, err
}
