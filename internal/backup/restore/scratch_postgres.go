// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// scratchPostgres is the [scratchKind] of PostgreSQL.
type scratchPostgres struct{ *Job }

// isolatedSettings keep the server from acting for its source. Subscriptions and the workers of
// extensions need worker processes. Clients can connect only through a socket in the data directory.
func (s scratchPostgres) isolatedSettings() map[string]string {
	return map[string]string{
		"archive_mode":                    "off",
		"max_worker_processes":            "0",
		"max_logical_replication_workers": "0",
		"max_wal_senders":                 "0",
		"autovacuum":                      "off",
		"listen_addresses":                "",
		"port":                            scratchPort,
		"unix_socket_directories":         ".",
		"hba_file":                        s.scratch.path("pg_hba.conf"),
		"ident_file":                      s.scratch.path("pg_ident.conf"),
		"hot_standby":                     "off",
		"recovery_target_action":          "promote",
		"lc_messages":                     "C",
		"fsync":                           "off",
		"huge_pages":                      "off",
		"dynamic_shared_memory_type":      "mmap", // leaves nothing outside the directory if the server is killed
	}
}

func (s scratchPostgres) command(args ...string) command.Cmd {
	return command.Cmd{Path: filepath.Join(s.programs, "postgres"), Args: append([]string{"-D", s.DataDir}, args...), Env: s.Environment, User: s.Account.User}
}

// isolated returns the command that runs the server with the configuration that configure has written.
func (s scratchPostgres) isolated(args ...string) command.Cmd {
	return s.command(append(args, "-c", "config_file="+s.scratch.path("postgresql.conf"))...)
}

func (s scratchPostgres) configure(ctx context.Context, parameters map[string]string) (Recovery, error) {
	settings := s.isolatedSettings()
	// The WAL and the tables of an extension can depend on its library.
	for _, name := range []string{"shared_preload_libraries", "dynamic_library_path"} {
		if value := cmp.Or(setting(ctx, s.command("-C", name)), parameters[name]); value != "" {
			settings[name] = value
		}
	}
	// The server must have room for the prepared transactions, and for their locks.
	for name, least := range map[string]int{"max_prepared_transactions": 100, "max_locks_per_transaction": 64, "max_connections": 100} {
		backup, _ := strconv.Atoi(setting(ctx, s.command("-C", name))) // 0 if unknown
		member, _ := strconv.Atoi(parameters[name])                    // 0 if not set
		settings[name] = strconv.Itoa(max(least, backup, member))
	}
	if err := s.write(s.scratch.path("postgresql.conf"), ""); err != nil {
		return nil, err
	}
	// A tool writes its restore_command to postgresql.auto.conf. Targets in that file are ignored, because
	// they may be left over from an earlier restore.
	const name = "restore_command"
	walCommand := cmp.Or(setting(ctx, s.isolated("-C", name)), parameters[name])
	plan := s.Plan(func(wanted string) string { return map[string]string{name: walCommand}[wanted] })
	maps.Copy(settings, plan)
	if err := s.writeSettings(s.scratch.path("postgresql.conf"), settings); err != nil {
		return nil, err
	}
	if err := s.write(filepath.Join(s.DataDir, "postgresql.auto.conf"), ""); err != nil {
		return nil, err
	}
	if err := atomicfile.Remove(filepath.Join(s.DataDir, "standby.signal")); err != nil {
		return nil, err
	}
	return plan, s.write(filepath.Join(s.DataDir, "recovery.signal"), "")
}

func (s scratchPostgres) server() command.Cmd {
	version, _ := os.ReadFile(filepath.Join(s.DataDir, "PG_VERSION")) // the server reports an invalid version
	if major, _ := strconv.Atoi(strings.TrimSpace(string(version))); major >= 17 {
		return s.isolated("-c", "event_triggers=off") // a login trigger can connect to other servers
	}
	return s.isolated()
}
