// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/host/command"
)

// A reload logs many errors that are fatal at startup: in the TLS settings and files, the log
// directory, the WAL sizes and pg_hba.conf. Only a start finds them all. A trial start therefore runs
// a second postmaster in a scratch directory that has the configuration and a copy of the control
// file, but no data. The postmaster sets up everything that depends on the configuration
// (PostmasterMain in postmaster.c). Its startup process then finds no WAL directory, and it exits.

// serverFiles is the configuration that a server reads at startup.
type serverFiles struct {
	settings   map[string]string
	hba, ident string
}

const (
	hbaFile   = "pg_hba.conf"
	identFile = "pg_ident.conf"
)

func isOn(text string) bool { on, _ := guc.Bool(text); return on }

// currentFiles reads the configuration that is in the data directory.
func (st *startTrial) currentFiles() (serverFiles, error) {
	hba, err := st.dir.ReadFile(st.dir.Path(hbaFile))
	if err != nil {
		return serverFiles{}, err
	}
	// The server starts without either of these files, and the engine rewrites a damaged managed file.
	ident, _ := st.dir.ReadFile(st.dir.Path(identFile))
	text, _ := st.dir.ReadFile(st.dir.Path(pgdata.ManagedFile))
	managed, _ := pgconf.Parse(string(text))
	return serverFiles{settings: st.conf.Effective(managed), hba: string(hba), ident: string(ident)}, nil
}

// filesWith returns the configuration that the engine would write for the parameters and rules.
func (st *startTrial) filesWith(current serverFiles, parameters map[string]string, rules []string) (serverFiles, error) {
	managed, err := st.managed.settingsWith(parameters, pgconf.RoleSettings{})
	next := serverFiles{settings: st.conf.Effective(managed), ident: current.ident}
	next.hba = pgconf.WithBlock(current.hba, slices.Concat(st.cfg.memberRules(isOn(next.settings["ssl"])), rules))
	return next, err
}

// startProblems returns the reasons why the server would not start, or not admit the members, with
// the given parameters and rules. A fault that the current files already have is not reported, so
// that it cannot block an unrelated change. Without readable data there is nothing to report.
func (st *startTrial) startProblems(ctx context.Context, parameters map[string]string, rules []string) ([]string, error) {
	current, err := st.currentFiles()
	if err != nil {
		return nil, nil
	}
	next, err := st.filesWith(current, parameters, rules)
	if err != nil {
		return nil, err
	}
	known := st.cfg.Replication.lockouts(current.settings, current.settings)
	found := slices.DeleteFunc(st.cfg.Replication.lockouts(current.settings, next.settings), func(p string) bool { return slices.Contains(known, p) })
	if next.hba == current.hba && maps.Equal(st.trialSettings(next), st.trialSettings(current)) {
		return found, nil
	}
	fault := st.dataFault(next.settings)
	if fault == "" || fault == st.dataFault(current.settings) {
		if fault = st.trialWithoutData(ctx, next); fault != "" && fault == st.trialWithoutData(ctx, current) {
			fault = ""
		}
	}
	if fault != "" {
		found = append(found, "the server would not start: "+fault)
	}
	return found, ctx.Err()
}

// checkStart is like startProblems, but returns one error.
func (st *startTrial) checkStart(ctx context.Context, parameters map[string]string, rules []string) error {
	found, err := st.startProblems(ctx, parameters, rules)
	if err == nil && len(found) > 0 {
		err = errors.New(strings.Join(found, "; "))
	}
	return err
}

// nextStartFault returns the error with which the next start would fail, or "" if none is known.
func (st *startTrial) nextStartFault(ctx context.Context) string {
	current, err := st.currentFiles()
	if err != nil {
		return ""
	}
	fault := st.trialStart(ctx, current)
	// If a trial fails with default settings too, the configuration is not the cause.
	plain := serverFiles{settings: map[string]string{"min_wal_size": "2GB", "max_wal_size": "2GB"}, hba: "local all all reject\n"}
	if fault == "" || st.trialWithoutData(ctx, plain) != "" {
		return ""
	}
	return fault
}

// trialSettings returns the settings for a trial start. It omits whatever would reach outside the
// scratch directory or compete with the running server for memory. Those settings take effect only
// at a restart, which tests them.
func (st *startTrial) trialSettings(files serverFiles) map[string]string {
	s := maps.Clone(files.settings)
	maps.DeleteFunc(s, func(name, _ string) bool {
		ofRole := slices.Contains([]string{pgconf.ReceiverTimeout, "wal_retrieve_retry_interval", pgconf.RestoreSetting, waitSetting}, name)
		return ofRole || pgconf.IsManaged(name) || slices.Contains([]string{"stats_temp_directory", "min_dynamic_shared_memory", "bonjour"}, name)
	})
	maps.Copy(s, map[string]string{
		"listen_addresses": "", "unix_socket_directories": ".", "shared_preload_libraries": "",
		"shared_buffers": "1MB", "wal_buffers": "64kB", "huge_pages": "off", "max_locks_per_transaction": "10", "max_pred_locks_per_transaction": "10",
		"lc_messages": "C", "log_destination": "stderr", "log_min_messages": "warning", "log_line_prefix": "", "log_error_verbosity": "default",
	})
	for name, standard := range map[string]string{
		"ssl_cert_file":      "server.crt",
		"ssl_key_file":       "server.key",
		"ssl_ca_file":        "",
		"ssl_crl_file":       "",
		"ssl_crl_dir":        "",
		"ssl_dh_params_file": "",
		"log_directory":      "log",
	} {
		path, given := s[name]
		if !given {
			path = standard
		}
		if path != "" && !filepath.IsAbs(path) {
			s[name] = st.dir.Path(path)
		}
	}
	return s
}

// trialStart returns the error that keeps a server from starting with the configuration. It returns
// "" if there is none, or if the trial could not be run.
func (st *startTrial) trialStart(ctx context.Context, files serverFiles) string {
	if fault := st.dataFault(files.settings); fault != "" {
		return fault
	}
	return st.trialWithoutData(ctx, files)
}

// trialWithoutData is like trialStart, but ignores the slots and prepared transactions.
func (st *startTrial) trialWithoutData(ctx context.Context, files serverFiles) string {
	const timeout = 10 * time.Second // ssl_passphrase_command may wait for input
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	files.settings = st.trialSettings(files)
	log, err := st.runTrial(ctx, files)
	// The engine disables unknown names in the user's files when it starts the server.
	if unknown := unknownParameter.FindAllStringSubmatch(log, -1); len(unknown) > 0 {
		for _, m := range unknown {
			delete(files.settings, m[1])
		}
		log, err = st.runTrial(ctx, files)
	}
	if err != nil {
		st.log.Warn("cannot test whether the server would start: " + err.Error())
		return ""
	}
	return trialFault(log)
}

// trialFault finds the configuration error in the log of a trial start.
func trialFault(log string) string {
	if !strings.Contains(log, "startup process (PID ") {
		return strings.Join(strings.Fields(pgdata.FailureLines(log)), " ")
	}
	// A server starts without its user name maps, but then rejects the manager.
	for line := range strings.Lines(log) {
		if strings.Contains(line, identFile) || strings.Contains(line, "invalid regular expression") {
			return identFile + " is invalid, so the manager could not log in: " + strings.Join(strings.Fields(line), " ")
		}
	}
	return ""
}

// runTrial runs a postmaster in a scratch directory, and returns its log.
func (st *startTrial) runTrial(ctx context.Context, files serverFiles) (log string, err error) {
	dir, err := engine.ScratchDir(st.cfg.RunDir, "gausskit-trial")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	// The logging collector must open a file in the real log directory, but not the server's own file.
	suffix := ".trial-" + rand.Text()
	files.settings = maps.Clone(files.settings)
	files.settings["log_filename"] = cmp.Or(files.settings["log_filename"], "postgresql") + suffix
	if logs := files.settings["log_directory"]; isOn(files.settings["logging_collector"]) {
		if _, err := os.Lstat(logs); errors.Is(err, os.ErrNotExist) {
			defer os.Remove(logs) // fails if the server has begun to use the directory
		}
	}
	if err := st.fillTrialDir(dir, files); err != nil {
		return "", err
	}
	out, err := command.Cmd{
		Path: filepath.Join(st.programs.bin().Dir, "postgres"),
		Args: []string{"-D", dir},
		Dir:  dir,
		Env:  st.programs.environment(),
		User: st.dir.User,
	}.Run(ctx)
	log = string(out.Stderr)
	current, _ := st.dir.ReadFile(filepath.Join(dir, "current_logfiles")) // exists only if the collector has started
	if _, path, _ := strings.Cut(strings.TrimSpace(string(current)), " "); strings.HasSuffix(path, suffix) {
		more, rerr := st.dir.ReadFile(path)
		if rerr = errors.Join(rerr, os.Remove(path)); rerr != nil {
			return "", rerr
		}
		log += string(more)
	} else if strings.Contains(log, "redirecting log output") {
		return "", errors.New("the logging collector did not name its file")
	}
	if exit := (*command.ExitError)(nil); !errors.As(err, &exit) || exit.Signal != "" {
		return "", cmp.Or(err, errors.New("the trial server was stopped"))
	}
	return strings.NewReplacer(dir, st.cfg.DataDir, suffix, "").Replace(log), nil
}

// fillTrialDir prepares the scratch directory of a trial start.
func (st *startTrial) fillTrialDir(dir string, files serverFiles) error {
	text, err := pgconf.Format(files.settings)
	if err != nil {
		return err
	}
	for _, name := range []string{"base", "global", "pg_dynshmem", "pg_notify", "pg_stat_tmp", "pg_tblspc"} {
		if err := st.dir.MakeDir(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	content := map[string]string{pgconf.MainFile: text, hbaFile: files.hba, identFile: files.ident}
	for _, name := range []string{"PG_VERSION", "global/pg_control"} {
		data, err := st.readStable(name)
		if err != nil {
			return err
		}
		content[name] = data
	}
	for name, data := range content {
		if err := st.dir.WritePath(filepath.Join(dir, name), data); err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(st.cfg.DataDir)
	if err != nil {
		return err
	}
	for _, entry := range entries { // rules and commands can refer to the user's files by relative paths
		if name := entry.Name(); content[name] == "" && isUsersEntry(name) {
			if err := os.Symlink(st.dir.Path(name), filepath.Join(dir, name)); err != nil && !errors.Is(err, os.ErrExist) {
				return err
			}
		}
	}
	return st.dir.MakePrivate(dir)
}

// readStable reads a small file that the running server may be overwriting in place.
func (st *startTrial) readStable(name string) (string, error) {
	for last := ""; ; {
		data, err := st.dir.ReadFile(st.dir.Path(name))
		if err != nil {
			return "", fmt.Errorf("cannot copy %s: %w", name, err)
		}
		if string(data) == last {
			return last, nil
		}
		last = string(data)
	}
}

// isUsersEntry reports whether a server never writes or acts on this entry of its data directory.
func isUsersEntry(name string) bool {
	has := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
	}
	if has("pg_hba", "pg_ident") {
		return true
	}
	return !strings.HasSuffix(name, ".signal") &&
		!has("pg_", "postmaster.", "postgresql.", "recovery.", "backup_label", "tablespace_map", "current_logfiles", "promote", "logrotate", ".s.PGSQL")
}
