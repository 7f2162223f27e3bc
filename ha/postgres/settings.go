// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"maps"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// settings returns the content of the managed file. The user's Parameters override the engine's
// defaults; New has already rejected those that may not be overridden.
func (mc *managedConfig) settings(d pgconf.RoleSettings) (map[string]string, error) {
	return mc.settingsWith(mc.conf.Parameters(), d)
}

// settingsWith is like settings for other Parameters.
func (mc *managedConfig) settingsWith(parameters map[string]string, d pgconf.RoleSettings) (map[string]string, error) {
	s := map[string]string{
		"wal_level":             "replica",
		"max_wal_senders":       "10",
		"max_replication_slots": "10",
		// A standby that has lost its primary retries at this interval, and synchronous commits
		// wait for it. The server's default is 5s.
		"wal_retrieve_retry_interval":  "250ms",
		"wal_receiver_status_interval": "1s",
		pgconf.ReceiverTimeout:         "5s",
	}
	if p := d.Upstream.Patience; p > 0 {
		// The receiver pings a silent upstream after half of this time.
		s[pgconf.ReceiverTimeout] = milliseconds(p)
	}
	if d.Upstream.Address == "" && d.Sync != pgconf.GuardNames {
		s["restart_after_crash"] = "off" // see the package comment
	}
	if mc.programs.hasSyncfs(mc.tasks.ctx) {
		// Otherwise a crashed server opens and syncs every file before recovery, which dominates
		// the restart time if there are many files.
		s["recovery_init_sync_method"] = "syncfs"
	}
	if mc.conf.Restores() {
		// Every retry also queries the archive, which has a cost.
		s["wal_retrieve_retry_interval"] = "5s"
		if p := d.Upstream.Patience; p > 0 { // a standby that has not streamed for this long suspects that its primary has failed
			s["wal_retrieve_retry_interval"] = milliseconds(min(max(p/4, 250*time.Millisecond), 5*time.Second))
		}
	}
	if mc.programs.caps().keepSize {
		s["wal_keep_size"] = "256MB"
		// The slot of a member that never returns must not fill the disk.
		s["max_slot_wal_keep_size"] = "8GB"
	} else {
		s["wal_keep_segments"] = "16"
	}
	maps.Copy(s, parameters)
	maps.Copy(s, map[string]string{
		"port":                      strconv.Itoa(mc.cfg.Port),
		"listen_addresses":          mc.cfg.Listen,
		"unix_socket_directories":   mc.cfg.RunDir,
		"lc_messages":               "C",
		"hot_standby":               "on",
		"wal_log_hints":             "on",
		"recovery_target_timeline":  "latest",
		"synchronous_standby_names": d.Sync,
		"primary_conninfo":          "",
		"primary_slot_name":         "",
		// The upstream's name is qualified in the same way as the standby's own name. An older manager
		// does not recognize this upstream, so after a downgrade it makes the server follow again under
		// the plain name.
		pgconf.UpstreamSetting: pgconf.QualifiedName(d.Upstream.Member, d.Upstream.Qualified),
		pgconf.AddressSetting:  d.Upstream.Address,
	})
	if d.Upstream.Address != "" {
		info, err := mc.receiverInfo(d)
		if err != nil {
			return nil, err
		}
		s["primary_conninfo"] = info
		if d.Gated {
			s["primary_slot_name"] = pgconf.GateSlot
		} else if !mc.slots.full(d.Upstream.Address) {
			s["primary_slot_name"] = mc.slots.nameAt(d.Upstream)
		}
	}
	if command, auto := mc.conf.RestoreCommand(); command != "" && !auto {
		s[pgconf.RestoreSetting] = mc.conf.Filtered(command)
	}
	if slots := mc.waitingSlots(d); slots != "" {
		s[waitSetting] = slots
	}
	if d.NoDelay {
		s["recovery_min_apply_delay"] = "0"
	}
	if d.Upstream.As != "" {
		s[pgconf.AliasSetting] = d.Upstream.As
	}
	if p := d.Upstream.Patience; p > 0 {
		s[pgconf.TimeoutSetting] = milliseconds(p)
	}
	return mc.conf.Isolate(s)
}

// milliseconds formats a WAL receiver interval as a setting value of at least 100ms.
func milliseconds(p time.Duration) string {
	return strconv.FormatInt(max(p, 100*time.Millisecond).Milliseconds(), 10) + "ms"
}

// syncfsReportsErrors reports whether the kernel reports write errors from syncfs, as Linux does
// from 5.8.
func syncfsReportsErrors() bool {
	release, err := os.ReadFile("/proc/sys/kernel/osrelease")
	return runtime.GOOS == "linux" && err == nil && kernelFrom(string(release), 5, 8)
}

// kernelFrom reports whether a kernel release, such as "5.10.0-8-amd64", is at least major.minor.
func kernelFrom(release string, major, minor int) bool {
	first, rest, _ := strings.Cut(release, ".")
	a, err := pgdata.LeadingInt(first)
	b, merr := pgdata.LeadingInt(rest)
	return err == nil && merr == nil && (a > major || a == major && b >= minor)
}

// senderTimeout is the setting for how long an upstream waits for a reply. Commits wait for
// members, so their connections use memberTimeout unless the user sets a value. Backups,
// subscribers and WAL archivers may stall for longer and keep the server's default.
const senderTimeout, memberTimeout = "wal_sender_timeout", "5s"

// receiverInfo returns the primary_conninfo for an upstream.
func (mc *managedConfig) receiverInfo(d pgconf.RoleSettings) (string, error) {
	info, err := mc.peers.conninfo(d.Upstream, mc.receiverName(d))
	if _, given := mc.conf.Parameters()[senderTimeout]; err == nil && !given {
		info += " " + formatConninfo([]param{{"options", formatOptions(map[string]string{senderTimeout: memberTimeout})}})
	}
	if err == nil && mc.programs.caps().slotSync {
		info += " " + formatConninfo([]param{{"dbname", defaultDatabase}})
	}
	return info, err
}

// managedText returns the text of the managed file.
func (mc *managedConfig) managedText(d pgconf.RoleSettings) (string, error) {
	s, err := mc.settings(d)
	if err != nil {
		return "", err
	}
	text, err := pgconf.Format(s)
	return "# Written by the manager of member " + string(mc.cfg.Member) + "; changes are lost.\n" + text, err
}

// writeRole writes the managed file, and copies the synchronous set to postgresql.auto.conf.
func (mc *managedConfig) writeRole(d pgconf.RoleSettings) error {
	if err := mc.conf.MarkMember(false); err != nil {
		return err
	}
	text, err := mc.managedText(d)
	if err != nil {
		return err
	}
	mc.wrote(d.Sync)
	if err := mc.dir.Write(pgdata.ManagedFile, text); err != nil {
		return err
	}
	return mc.conf.PinSync(d.Sync)
}

// applyRole is like writeRole for a running server that another program may have set up. In that
// case it writes all the engine's files, and only reloadable settings take effect before the next
// start.
func (mc *managedConfig) applyRole(d pgconf.RoleSettings) error {
	text, err := os.ReadFile(mc.dir.Path(pgconf.MainFile))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if pgconf.WithInclude(string(text)) == string(text) {
		// Config.Access may have changed since the last manager ran. A failure must not block a
		// role change.
		if err := mc.conf.EditFiles(); err != nil {
			mc.log.Warn("cannot write pg_hba.conf", zap.Error(err))
		}
		return mc.writeRole(d)
	}
	mc.log.Info("taking over the configuration of a server that another program configured")
	return mc.writeFiles(d)
}

// writeFiles takes over the configuration of the data directory. It writes the managed file, its
// include line and the access rules for members and the manager, and removes overriding settings
// left by ALTER SYSTEM or another manager. This is also needed after a copy or rewind, which leaves
// the upstream's files.
func (mc *managedConfig) writeFiles(d pgconf.RoleSettings) error {
	if err := mc.writeRole(d); err != nil {
		return err
	}
	if err := mc.conf.DropDefaultPaths(); err != nil {
		return err
	}
	if err := mc.conf.EditFiles(); err != nil {
		return err
	}
	return mc.conf.ClearAuto(d)
}
