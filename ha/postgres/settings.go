// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// Custom settings that record which upstream a standby follows. They can be read from the file of a
// stopped server, and through SQL on a running one.
const (
	upstreamSetting = "gausskit.upstream"
	addressSetting  = "gausskit.address"
	asSetting       = "gausskit.known_as"
	patienceSetting = "gausskit.patience" // set with an upstream; determines wal_receiver_timeout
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
	upstreamSetting, addressSetting, asSetting, patienceSetting,
}

func managedSetting(name string) bool { return slices.Contains(managedNames[:], name) }

// duty is the part of the managed settings that describes the member's role in the cluster. The
// rest derives from Config.
type duty struct {
	Upstream ha.Upstream
	// Sync is the value of synchronous_standby_names: the guard, unless the
	// server is primary or about to be.
	Sync string
	// Hurry disables the replay delay.
	Hurry bool
	// Stopped says that the server reads the duty at its next start.
	Stopped bool
}

// settings returns the content of the managed file. The user's Parameters override the engine's
// defaults; New has already rejected those that may not be overridden.
func (e *Engine) settings(d duty) (map[string]string, error) {
	s := map[string]string{
		"wal_level":             "replica",
		"max_wal_senders":       "10",
		"max_replication_slots": "10",
		// A standby that has lost its primary retries at this interval, and synchronous commits
		// wait for it. The server's default is 5s.
		"wal_retrieve_retry_interval":  "250ms",
		"wal_receiver_status_interval": "1s",
		receiverTimeout:                "5s",
	}
	if p := d.Upstream.Patience; p > 0 {
		// The receiver pings a silent upstream after half of this time.
		s[receiverTimeout] = milliseconds(p)
	}
	if e.caps().syncWhole && syncsWhole() {
		// Otherwise a crashed server opens and syncs every file before recovery, which dominates
		// the restart time if there are many files.
		s["recovery_init_sync_method"] = "syncfs"
	}
	if e.restores() {
		// Every retry also queries the archive, which has a cost.
		s["wal_retrieve_retry_interval"] = "5s"
		if p := d.Upstream.Patience; p > 0 { // a standby without a stream for this long suspects its primary
			s["wal_retrieve_retry_interval"] = milliseconds(min(max(p/4, 250*time.Millisecond), 5*time.Second))
		}
	}
	if e.caps().keepSize {
		s["wal_keep_size"] = "256MB"
		// The slot of a member that never returns must not fill the disk.
		s["max_slot_wal_keep_size"] = "8GB"
	} else {
		s["wal_keep_segments"] = "16"
	}
	maps.Copy(s, e.parameters())
	maps.Copy(s, map[string]string{
		"port":                      strconv.Itoa(e.cfg.Port),
		"listen_addresses":          e.cfg.Listen,
		"unix_socket_directories":   e.cfg.RunDir,
		"lc_messages":               "C",
		"hot_standby":               "on",
		"wal_log_hints":             "on",
		"recovery_target_timeline":  "latest",
		"synchronous_standby_names": d.Sync,
		"primary_conninfo":          "",
		"primary_slot_name":         "",
		// The name is qualified like the standby's own. An older manager does not recognize this
		// upstream, so after a downgrade it makes the server follow again under the plain name.
		upstreamSetting: qualifiedName(d.Upstream.Member, d.Upstream.Qualified),
		addressSetting:  d.Upstream.Address,
	})
	if d.Upstream.Address != "" {
		info, err := e.receiverInfo(d)
		if err != nil {
			return nil, err
		}
		s["primary_conninfo"] = info
		if !e.slots.full(d.Upstream.Address) {
			s["primary_slot_name"] = e.slotAt(d.Upstream)
		}
	}
	if command, auto := e.restoreCommand(); command != "" && !auto {
		s[restoreSetting] = filtered(command)
	}
	if slots := e.waitingSlots(d); slots != "" {
		s[waitSetting] = slots
	}
	if d.Hurry {
		s["recovery_min_apply_delay"] = "0"
	}
	if d.Upstream.As != "" {
		s[asSetting] = d.Upstream.As
	}
	if p := d.Upstream.Patience; p > 0 {
		s[patienceSetting] = milliseconds(p)
	}
	return s, nil
}

const receiverTimeout = "wal_receiver_timeout"

// milliseconds formats a WAL receiver interval as a setting value of at least 100ms.
func milliseconds(p time.Duration) string {
	return strconv.FormatInt(max(p, 100*time.Millisecond).Milliseconds(), 10) + "ms"
}

// restores reports whether the server also fetches WAL from an archive.
func (e *Engine) restores() bool { return e.fileSetting("restore_command") != "" }

// syncsWhole reports whether the kernel reports write errors from syncfs, as Linux does from 5.8.
func syncsWhole() bool {
	release, err := os.ReadFile("/proc/sys/kernel/osrelease")
	return runtime.GOOS == "linux" && err == nil && kernelFrom(string(release), 5, 8)
}

// kernelFrom reports whether a kernel release, such as "5.10.0-8-amd64", is at least major.minor.
func kernelFrom(release string, major, minor int) bool {
	first, rest, _ := strings.Cut(release, ".")
	a, err := leadingInt(first)
	b, merr := leadingInt(rest)
	return err == nil && merr == nil && (a > major || a == major && b >= minor)
}

// senderTimeout is the setting for how long an upstream waits for a reply. Commits wait for
// members, so their connections use memberPatience unless the user sets a value. Backups,
// subscribers and WAL archivers may stall for longer and keep the server's default.
const senderTimeout, memberPatience = "wal_sender_timeout", "5s"

// receiverInfo returns the primary_conninfo for an upstream.
func (e *Engine) receiverInfo(d duty) (string, error) {
	info, err := e.conninfo(d.Upstream, e.receiverName(d))
	if _, given := e.parameters()[senderTimeout]; err == nil && !given {
		info += " " + formatConninfo([]param{{"options", formatOptions(map[string]string{senderTimeout: memberPatience})}})
	}
	if err == nil && e.caps().slotSync {
		info += " " + formatConninfo([]param{{"dbname", usualDatabase}})
	}
	return info, err
}

// conninfo returns the connection string with which this member's server and tools reach an
// upstream. The password is in the password file.
func (e *Engine) conninfo(up ha.Upstream, application string) (string, error) {
	host, port, err := splitAddress(up.Address)
	if err != nil {
		return "", fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	params := []param{
		{"host", host}, {"port", strconv.Itoa(int(port))}, {"user", e.cfg.Replication.User},
		{"passfile", e.cfg.Replication.PassFile}, {"application_name", application},
		{"connect_timeout", "2"}, // the minimum that libpq honors
	}
	params = slices.DeleteFunc(params, func(p param) bool { return p.value == "" })
	for _, k := range slices.Sorted(maps.Keys(e.cfg.Replication.Params)) {
		params = append(params, param{k, e.cfg.Replication.Params[k]})
	}
	return formatConninfo(params), nil
}

// managedText returns the text of the managed file.
func (e *Engine) managedText(d duty) (string, error) {
	s, err := e.settings(d)
	if err != nil {
		return "", err
	}
	text, err := formatConf(s)
	return "# Written by the manager of member " + string(e.cfg.Member) + "; changes are lost.\n" + text, err
}

// writeDuty writes the managed file, and its copy of the synchronous set.
func (e *Engine) writeDuty(d duty) error {
	if err := e.markMember(false); err != nil {
		return err
	}
	text, err := e.managedText(d)
	if err != nil {
		return err
	}
	e.wrote(d.Sync)
	if err := e.write(managedFile, text); err != nil {
		return err
	}
	return e.pinSync(d.Sync)
}

// putDuty is like writeDuty for a running server that another program may have set up. In that case
// it writes all the engine's files, and only reloadable settings take effect before the next start.
func (e *Engine) putDuty(d duty) error {
	text, err := os.ReadFile(e.path(mainFile))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if withInclude(string(text)) == string(text) {
		// Config.Access may have changed since the last manager ran. A failure must not block a
		// role change.
		if err := e.editFiles(); err != nil {
			e.log.Warn("cannot write pg_hba.conf", zap.Error(err))
		}
		return e.writeDuty(d)
	}
	e.log.Info("taking over the configuration of a server that another program configured")
	return e.writeFiles(d)
}

// readDuty reads the managed file. It returns an empty duty if the file is missing.
func (e *Engine) readDuty() (duty, error) {
	text, err := os.ReadFile(e.path(managedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return duty{}, nil
	}
	if err != nil {
		return duty{}, err
	}
	s, err := parseConf(string(text))
	if err != nil {
		return duty{}, fmt.Errorf("%s: %w", e.path(managedFile), err)
	}
	upstream, qualified := splitName(s[upstreamSetting])
	return duty{
		Upstream: ha.Upstream{Member: upstream, Address: s[addressSetting], As: s[asSetting], Qualified: qualified},
		Sync:     cmp.Or(s[syncNames], e.autoSetting(syncNames)),
	}, nil
}

// readPatience reads the timeout that was configured for the WAL receiver. Files from earlier
// releases have it only in wal_receiver_timeout, unless Parameters overrides that.
func (e *Engine) readPatience() (time.Duration, error) {
	text, err := os.ReadFile(e.path(managedFile))
	if err != nil {
		return 0, err
	}
	s, err := parseConf(string(text))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", e.path(managedFile), err)
	}
	value := s[patienceSetting]
	if _, given := e.parameters()[receiverTimeout]; value == "" && !given && strings.HasSuffix(s[receiverTimeout], "ms") {
		value = s[receiverTimeout]
	}
	if value == "" {
		return 0, nil
	}
	return time.ParseDuration(value)
}

// writeFiles takes over the configuration of the data directory. It writes the managed file, its
// include line and the access rules for members and the manager, and removes overriding settings
// left by ALTER SYSTEM or another manager. This is also needed after a copy or rewind, which leaves
// the upstream's files.
func (e *Engine) writeFiles(d duty) error {
	if err := e.writeDuty(d); err != nil {
		return err
	}
	if err := e.editFiles(); err != nil {
		return err
	}
	return e.clearAuto(d)
}

// fileEdit adds the engine's section to one of the user's files.
type fileEdit struct {
	file string
	edit func(string) string
}

func (e *Engine) fileEdits() []fileEdit {
	return []fileEdit{
		{mainFile, withInclude},
		{"pg_hba.conf", func(t string) string { return withBlock(t, e.hbaLines()) }},
		{"pg_ident.conf", func(t string) string { return withBlock(t, e.identLines()) }},
	}
}

func (e *Engine) editFiles() error {
	for _, ed := range e.fileEdits() {
		if err := e.editFile(ed.file, ed.edit); err != nil {
			return err
		}
	}
	return nil
}

// editFile rewrites a file of the data directory when edit changes its text.
func (e *Engine) editFile(name string, edit func(string) string) error {
	old, err := e.readFile(e.path(name))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if text := edit(string(old)); text != string(old) {
		return e.write(name, text)
	}
	return nil
}

// hbaLines returns the pg_hba.conf rules for the manager, the members and clients.
func (e *Engine) hbaLines() []string {
	lines := []string{fmt.Sprintf("local all %s peer map=gausskit", e.cfg.Superuser)}
	for _, n := range e.cfg.Replication.Networks {
		// Queries and pg_rewind use database postgres, or template1 if that is missing. All other
		// connections are replication connections.
		lines = append(lines, fmt.Sprintf("host replication,%s,%s %s %s scram-sha-256", usualDatabase, lastDatabase, e.cfg.Replication.User, n))
	}
	return append(lines, *e.access.Load()...)
}

// identLines returns the pg_ident.conf lines that map root and the server's user to the superuser
// on the Unix socket.
func (e *Engine) identLines() []string {
	lines := []string{fmt.Sprintf("gausskit root %s", e.cfg.Superuser)}
	if e.userName != "root" {
		lines = append(lines, fmt.Sprintf("gausskit %s %s", e.userName, e.cfg.Superuser))
	}
	return lines
}

// path returns a path in the data directory.
func (e *Engine) path(name string) string { return filepath.Join(e.cfg.DataDir, name) }
