// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// Custom settings that record which upstream a standby follows. They can be read from the file of a
// stopped server, and through SQL on a running one.
const (
	UpstreamSetting = "gausskit.upstream"
	AddressSetting  = "gausskit.address"
	AliasSetting    = "gausskit.known_as"
	TimeoutSetting  = "gausskit.patience" // set with an upstream; determines wal_receiver_timeout
)

// managedNames lists the settings that only the engine may set: those that define the server's
// identity and upstream, and those that the engine needs in order to manage it.
var managedNames = [...]string{ // read-only
	"port", "listen_addresses", "unix_socket_directories", "data_directory", "hba_file", "ident_file",
	"config_file", "external_pid_file", "lc_messages",
	"hot_standby", "wal_log_hints", "synchronous_standby_names",
	"primary_conninfo", "primary_slot_name", "promote_trigger_file", "trigger_file",
	"recovery_target", "recovery_target_action", "recovery_target_inclusive", "recovery_target_lsn",
	"recovery_target_name", "recovery_target_time", "recovery_target_timeline", "recovery_target_xid",
	"include", "include_dir", "include_if_exists",
	UpstreamSetting, AddressSetting, AliasSetting, TimeoutSetting,
}

// IsManaged reports whether the named setting is reserved for the engine.
func IsManaged(name string) bool { return slices.Contains(managedNames[:], name) }

// TargetNames lists the settings that stop recovery before the end of the archive.
var TargetNames = [...]string{ // read-only
	"recovery_target", "recovery_target_name", "recovery_target_time", "recovery_target_lsn", "recovery_target_xid",
}

// ReceiverTimeout is the setting for how long a standby waits for a silent upstream.
const ReceiverTimeout = "wal_receiver_timeout"

// RoleSettings is the part of the managed settings that describes the member's role in the cluster.
// The rest derives from Config.
type RoleSettings struct {
	Upstream ha.Upstream
	// Sync is the value of synchronous_standby_names. Unless the server is primary or is about to
	// be promoted, the value names a nonexistent standby (the guard), so that commits block.
	Sync string
	// NoDelay disables the replay delay.
	NoDelay bool
	// Stopped is true if the server will read these settings at its next start.
	Stopped bool
	// Gated keeps the server from streaming, by making it request GateSlot.
	Gated bool
}

// GateSlot is the name of a replication slot that no upstream has.
const GateSlot = "awaiting_wal_comparison"

// ReadRole reads the managed file. It returns the zero value if the file is missing.
func (cf *Files) ReadRole() (RoleSettings, error) {
	text, err := os.ReadFile(cf.dir.Path(pgdata.ManagedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return RoleSettings{}, nil
	}
	if err != nil {
		return RoleSettings{}, err
	}
	s, err := Parse(string(text))
	if err != nil {
		return RoleSettings{}, fmt.Errorf("%s: %w", cf.dir.Path(pgdata.ManagedFile), err)
	}
	upstream, qualified := SplitName(s[UpstreamSetting])
	return RoleSettings{
		Upstream: ha.Upstream{Member: upstream, Address: s[AddressSetting], As: s[AliasSetting], Qualified: qualified},
		Sync:     cmp.Or(s[SyncNames], cf.AutoSetting(SyncNames)),
		Gated:    s["primary_slot_name"] == GateSlot,
	}, nil
}

// ReadManaged reads one setting of the managed file.
func (cf *Files) ReadManaged(name string) (string, error) {
	text, err := os.ReadFile(cf.dir.Path(pgdata.ManagedFile))
	if err != nil {
		return "", err
	}
	s, err := Parse(string(text))
	return s[name], err
}

// ReadReceiverTimeout reads the timeout that was configured for the WAL receiver. For files written
// by earlier gausskit releases, it falls back to wal_receiver_timeout, unless that value comes from
// Parameters.
func (cf *Files) ReadReceiverTimeout() (time.Duration, error) {
	text, err := os.ReadFile(cf.dir.Path(pgdata.ManagedFile))
	if err != nil {
		return 0, err
	}
	s, err := Parse(string(text))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", cf.dir.Path(pgdata.ManagedFile), err)
	}
	value := s[TimeoutSetting]
	if _, given := cf.Parameters()[ReceiverTimeout]; value == "" && !given && strings.HasSuffix(s[ReceiverTimeout], "ms") {
		value = s[ReceiverTimeout]
	}
	if value == "" {
		return 0, nil
	}
	return time.ParseDuration(value)
}

// ClearAuto removes the engine's managed settings from AutoFile, except those that PinSync writes.
func (cf *Files) ClearAuto(d RoleSettings) error {
	if _, err := os.Stat(cf.dir.Path(AutoFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// Without an upstream, a restore in progress continues to its recovery target.
	restoring, err := cf.dir.RestoreSignal()
	if err != nil {
		return err
	}
	ours := func(name string) bool {
		target := restoring != "" && d.Upstream.Address == "" && slices.Contains(TargetNames[:], name)
		return IsManaged(name) && name != SyncNames && !target
	}
	return cf.EditFile(AutoFile, func(t string) string {
		t, gone := WithoutSettings(t, ours)
		if len(gone) > 0 {
			cf.log.Warn("removed settings from the server's configuration, because gausskit manages them",
				zap.String("file", cf.dir.Path(AutoFile)), zap.Strings("settings", gone))
		}
		return cf.withFilter(t)
	})
}
