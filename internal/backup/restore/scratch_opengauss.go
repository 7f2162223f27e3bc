// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// scratchGauss is the [scratchKind] of openGauss. It is also the temporary server of a [Pool].
type scratchGauss struct{ *Job }

// gaussFormatSettings are the parameters on which the files or the WAL of a database can depend.
var gaussFormatSettings = [...]string{ // read-only
	"pgxc_node_name", "wal_level", "enable_incremental_checkpoint", "enable_double_write", "enable_ustore", "enable_segment", "undo_zone_count",
	"ustore_attr", "enable_tde", "tde_cmk_id", "upgrade_mode", "shared_preload_libraries", "dynamic_library_path",
}

// isolatedSettings keep the server from acting for its source. Without channels, it replicates nothing. It
// rejects an empty listen_addresses, but accepts an empty list.
func (s scratchGauss) isolatedSettings() map[string]string {
	return map[string]string{
		"archive_mode":              "off",
		"max_wal_senders":           "0",
		"job_queue_processes":       "0",
		"autovacuum":                "off",
		"synchronous_standby_names": "",
		"listen_addresses":          " ",
		"port":                      scratchPort,
		"unix_socket_directory":     ".",
		"hba_file":                  filepath.Join(cmp.Or(string(s.scratch), s.DataDir), "pg_hba.conf"),
		"ident_file":                filepath.Join(cmp.Or(string(s.scratch), s.DataDir), "pg_ident.conf"),
		"hot_standby":               "off",
		"lc_messages":               "C",
		"fsync":                     "off",
		"logging_collector":         "off",
		"log_timezone":              "UTC",
		"shared_buffers":            "128MB",
		"enable_alarm":              "off",
		"audit_enabled":             "off",
		"use_workload_manager":      "off",
		"enable_asp":                "off",
		"enable_thread_pool":        "off",
	}
}

func (s scratchGauss) server() command.Cmd {
	return command.Cmd{Path: filepath.Join(s.programs, "gaussdb"), Args: []string{"-D", s.DataDir}, Env: s.Environment, User: s.Account.User}
}

func (s scratchGauss) configure(ctx context.Context, parameters map[string]string) (Recovery, error) {
	path := filepath.Join(s.DataDir, "postgresql.conf")
	c, err := conf.Load(path)
	if c == nil { // a file with an invalid line or a missing include is still of use
		return nil, fmt.Errorf("cannot read the backup's configuration: %w", err)
	}
	backup, settings := c.Effective(), s.isolatedSettings()
	for _, name := range gaussFormatSettings {
		if value := cmp.Or(backup[name], parameters[name]); value != "" {
			settings[name] = value
		}
	}
	for name, least := range map[string]int{"max_prepared_transactions": 200, "max_locks_per_transaction": 256, "max_connections": 100} {
		saved, _ := strconv.Atoi(backup[name])      // 0 if not set
		member, _ := strconv.Atoi(parameters[name]) // 0 if not set
		settings[name] = strconv.Itoa(max(least, saved, member))
	}
	s.addStorageSettings(settings)
	if err := s.writeSettings(path, settings); err != nil {
		return nil, err
	}
	// Releases without subscriptions reject this parameter.
	const workers = "max_logical_replication_workers"
	query := s.server()
	query.Args = append(query.Args, "-C", workers)
	if setting(ctx, query) != "" {
		settings[workers] = "0"
	}
	// A tool's target is ignored, because it may be left over from an earlier restore.
	found, err := s.RecoverySettings()
	if err != nil {
		return nil, err
	}
	plan := s.Plan(func(name string) string { return map[string]string{"restore_command": found["restore_command"]}[name] })
	if err := s.writeSettings(path, settings); err != nil {
		return nil, err
	}
	if err := s.WriteRecoveryFile(plan); err != nil {
		return nil, err
	}
	return plan, s.resetMemoryTables()
}

// resetMemoryTables empties the configuration of the engine for memory tables, which can name the source's
// checkpoint directory.
func (s scratchGauss) resetMemoryTables() error {
	path := filepath.Join(s.DataDir, "mot.conf")
	if found, err := engine.Exists(path); err != nil || !found {
		return err
	}
	return s.write(path, "")
}
