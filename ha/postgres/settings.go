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

// Placeholder settings of ours, which tell whom a standby follows: visible in
// the file of a stopped server and by SQL in a running one.
const (
	upstreamSetting = "gausskit.upstream"
	addressSetting  = "gausskit.address"
	asSetting       = "gausskit.known_as"
	patienceSetting = "gausskit.patience" // with an upstream; what wal_receiver_timeout follows from
)

// managedNames are the settings that only the engine sets: those that say who
// the server is and whom it follows, and those without which it could not be
// managed.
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

// duty is what the managed settings say about the member's part in its
// cluster; everything else in them follows from Config.
type duty struct {
	Upstream ha.Upstream
	// Sync is the value of synchronous_standby_names: the guard, unless the
	// server is primary or about to be.
	Sync string
	// Hurry ends a delay of the replay.
	Hurry bool
	// Stopped says that the server reads the duty at its next start.
	Stopped bool
}

// settings returns what stands in the managed file. Parameters of the user win
// over our defaults; New has refused those that must not.
func (e *Engine) settings(d duty) (map[string]string, error) {
	s := map[string]string{
		"wal_level":             "replica",
		"max_wal_senders":       "10",
		"max_replication_slots": "10",
		// A standby that lost its primary asks again after this long, and
		// synchronous commits wait for it; the server's default is 5s.
		"wal_retrieve_retry_interval":  "250ms",
		"wal_receiver_status_interval": "1s",
		receiverTimeout:                "5s",
	}
	if p := d.Upstream.Patience; p > 0 {
		// The receiver asks a silent upstream after half of this time.
		s[receiverTimeout] = milliseconds(p)
	}
	if e.caps().syncWhole && syncsWhole() {
		// Otherwise a server that crashed opens and syncs each of its files
		// before it recovers: with many files that is most of a restart.
		s["recovery_init_sync_method"] = "syncfs"
	}
	if e.restores() {
		// The archive is asked as often, and each time costs something.
		s["wal_retrieve_retry_interval"] = "5s"
		if p := d.Upstream.Patience; p > 0 { // a standby without a stream for this long suspects its primary
			s["wal_retrieve_retry_interval"] = milliseconds(min(max(p/4, 250*time.Millisecond), 5*time.Second))
		}
	}
	if e.caps().keepSize {
		s["wal_keep_size"] = "256MB"
		// The slot of a member that never comes back must not fill the disk.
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
		// Qualified like the standby's own name. An older manager does not know this upstream,
		// so after a downgrade it makes the server follow again, under the plain name.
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

// milliseconds writes how patient a receiver is.
func milliseconds(p time.Duration) string {
	return strconv.FormatInt(max(p, 100*time.Millisecond).Milliseconds(), 10) + "ms"
}

// restores reports whether the server gets WAL from an archive, too.
func (e *Engine) restores() bool { return e.fileSetting("restore_command") != "" }

// syncsWhole reports whether the kernel tells of write errors when it syncs a whole file
// system: Linux does from 5.8 on.
func syncsWhole() bool {
	release, err := os.ReadFile("/proc/sys/kernel/osrelease")
	return runtime.GOOS == "linux" && err == nil && kernelFrom(string(release), 5, 8)
}

// kernelFrom reports whether a kernel's release, such as "5.10.0-8-amd64", is at least
// that one.
func kernelFrom(release string, major, minor int) bool {
	first, rest, _ := strings.Cut(release, ".")
	a, err := leadingInt(first)
	b, merr := leadingInt(rest)
	return err == nil && merr == nil && (a > major || a == major && b >= minor)
}

// senderTimeout is how long an upstream waits for a sign of life from a member, which
// writes wait for, unless the user has another value. Backups, subscribers and archives
// may stall for longer: they have the server's default.
const senderTimeout, memberPatience = "wal_sender_timeout", "5s"

// receiverInfo is the value of primary_conninfo for an upstream.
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

// conninfo is how this member's server and tools reach an upstream. The
// password is in the password file.
func (e *Engine) conninfo(up ha.Upstream, application string) (string, error) {
	host, port, err := splitAddress(up.Address)
	if err != nil {
		return "", fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	params := []param{
		{"host", host}, {"port", strconv.Itoa(int(port))}, {"user", e.cfg.Replication.User},
		{"passfile", e.cfg.Replication.PassFile}, {"application_name", application},
		{"connect_timeout", "2"}, // the smallest that libpq takes seriously
	}
	params = slices.DeleteFunc(params, func(p param) bool { return p.value == "" })
	for _, k := range slices.Sorted(maps.Keys(e.cfg.Replication.Params)) {
		params = append(params, param{k, e.cfg.Replication.Params[k]})
	}
	return formatConninfo(params), nil
}

// managedText is the content of the managed file.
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

// putDuty is writeDuty for a server that may have been set up by another
// program and runs: then all our files are written, and nothing but what a
// reload changes comes into force before its next start.
func (e *Engine) putDuty(d duty) error {
	text, err := os.ReadFile(e.path(mainFile))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if withInclude(string(text)) == string(text) {
		// Config.Access may have changed since the last manager. Roles wait for nothing.
		if err := e.editFiles(); err != nil {
			e.log.Warn("cannot write pg_hba.conf", zap.Error(err))
		}
		return e.writeDuty(d)
	}
	e.log.Info("taking over the configuration of a server that another program configured")
	return e.writeFiles(d)
}

// readDuty reads the managed file. Absent, the duty is empty.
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

// readPatience reads how patient the receiver was told to be. Files of earlier releases
// have it in wal_receiver_timeout alone, where Parameters do not say otherwise.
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

// writeFiles makes the configuration of the data directory ours: the managed
// file and its include line, access for members and manager, and no leftovers
// of ALTER SYSTEM or of another manager that would win over it. After a copy
// or a rewind these files are the upstream's.
func (e *Engine) writeFiles(d duty) error {
	if err := e.writeDuty(d); err != nil {
		return err
	}
	if err := e.editFiles(); err != nil {
		return err
	}
	return e.clearAuto(d)
}

// fileEdit adds the engine's part to a file of the user.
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

// hbaLines are the lines of pg_hba.conf that members and manager need.
func (e *Engine) hbaLines() []string {
	lines := []string{fmt.Sprintf("local all %s peer map=gausskit", e.cfg.Superuser)}
	for _, n := range e.cfg.Replication.Networks {
		// Questions and pg_rewind go to database postgres, or to the other one where
		// that is missing; everything else replicates.
		lines = append(lines, fmt.Sprintf("host replication,%s,%s %s %s scram-sha-256", usualDatabase, lastDatabase, e.cfg.Replication.User, n))
	}
	return append(lines, *e.access.Load()...)
}

// identLines say which users of the machine are the superuser on the Unix
// socket: the one the server runs as, and root.
func (e *Engine) identLines() []string {
	lines := []string{fmt.Sprintf("gausskit root %s", e.cfg.Superuser)}
	if e.userName != "root" {
		lines = append(lines, fmt.Sprintf("gausskit %s %s", e.userName, e.cfg.Superuser))
	}
	return lines
}

// path is a path below the data directory.
func (e *Engine) path(name string) string { return filepath.Join(e.cfg.DataDir, name) }
