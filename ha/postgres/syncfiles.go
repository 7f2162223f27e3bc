// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/postmaster"
)

// The settings that make commits wait are kept both in gausskit.conf and in
// postgresql.auto.conf, which the server reads last and needs no include line for. So no
// single overwritten file switches synchronous replication off. Only an explicit value in
// postgresql.auto.conf can, until the primary's files are repaired.

const (
	syncNames  = "synchronous_standby_names"
	syncCommit = "synchronous_commit"
	// pinnedOn is how the engine spells "on" in postgresql.auto.conf, to tell its own
	// line from the user's.
	pinnedOn = "true"
)

// waitingLevels are the values of synchronous_commit with which a commit waits until the
// synchronous standbys have flushed it.
func waitingLevels() []string { return []string{"on", pinnedOn, "yes", "1", "remote_apply"} }

// weakLevel reports whether a value of synchronous_commit is set and none of those.
func weakLevel(value string) bool {
	return value != "" && !slices.Contains(waitingLevels(), strings.ToLower(value))
}

// withPins returns the text of postgresql.auto.conf for a value of
// synchronous_standby_names. level is synchronous_commit in the other files; remote_apply
// from there is not overridden.
func withPins(text, names, level string) string {
	found := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, err := parseConfLine(strings.TrimRight(line, "\n")); err == nil {
			found[name] = value
		}
	}
	own, synchronous := found[syncCommit], names != "" && names != guardNames
	if own == pinnedOn {
		own = ""
	}
	want := map[string]string{syncNames: names, syncCommit: own}
	if synchronous && (weakLevel(own) || (own == "" && !strings.EqualFold(level, "remote_apply"))) {
		want[syncCommit] = pinnedOn
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if value, set := found[name]; value == want[name] && set == (value != "") {
			continue
		}
		text, _ = withoutSettings(text, func(n string) bool { return n == name })
		if line, err := formatConf(map[string]string{name: want[name]}); err == nil && want[name] != "" {
			text = strings.TrimLeft(strings.TrimRight(text, "\n")+"\n", "\n") + line
		}
	}
	return text
}

// pinSync writes those settings to postgresql.auto.conf.
func (e *Engine) pinSync(names string) error {
	old, err := e.readFile(e.path(autoFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("configuration: %w", err)
	}
	if text := withPins(string(old), names, e.settingIn(syncCommit, mainFile)); text != string(old) {
		return e.write(autoFile, text)
	}
	return nil
}

// autoSetting returns the value of a setting in postgresql.auto.conf.
func (e *Engine) autoSetting(name string) string { return e.readSetting(name, autoFile) }

// fileKeeper is the state of keepFiles.
type fileKeeper struct {
	busy atomic.Bool // its holder owns the rest
	// stamp identifies the files, and loaded the server's last reload, at the last check.
	stamp, loaded string
	repaired      bool // since that reload
}

// keepFiles repairs the configuration files of a primary in the background after they
// were changed. loaded is the time of the server's last reload; empty if it is unknown.
// wrong says that the server runs with another setting than it should.
//
// The server is told to reload only if it may have read the damaged files. Otherwise an
// edit that the user has not reloaded yet would take effect early.
func (e *Engine) keepFiles(srv server, loaded string, wrong bool) {
	k := &e.files
	if !k.busy.CompareAndSwap(false, true) {
		return
	}
	e.run(func(ctx context.Context) {
		defer k.busy.Store(false)
		stamp := e.filesStamp()
		mayHaveRead := loaded == "" || loaded != k.loaded
		if stamp == k.stamp && !mayHaveRead && !wrong {
			return
		}
		const quiet, timeout = 50 * time.Millisecond, 5 * time.Second
		select {
		case <-time.After(quiet):
		case <-ctx.Done():
			return
		}
		if e.filesStamp() != stamp {
			return // a program is still writing
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_, leave, err := e.ops.Enter(ctx)
		if err != nil {
			return
		}
		defer leave()
		names := e.inForce.Load()
		if names == nil || names.server != srv.pid || e.postmaster() != srv.pid {
			return
		}
		repaired, err := e.repairFiles(duty{Sync: names.value})
		k.repaired = k.repaired || repaired
		if wrong || (k.repaired && mayHaveRead) {
			k.repaired, err = false, errors.Join(err, postmaster.Signal(srv.pid, sigReload))
		}
		if err != nil && stamp != k.stamp {
			e.log.Warn("cannot restore the server's configuration files", zap.Error(err))
		}
		k.stamp, k.loaded = stamp, loaded
	})
}

// filesStamp changes when one of the files that the engine edits does.
func (e *Engine) filesStamp() string {
	var b strings.Builder
	for _, name := range []string{mainFile, autoFile, managedFile, "pg_hba.conf", "pg_ident.conf"} {
		if info, err := os.Stat(e.path(name)); err == nil {
			fmt.Fprintln(&b, name, info.Size(), info.ModTime().UnixNano())
		}
	}
	return b.String()
}

// repairFiles writes the files again if one of them lacks what the engine put there.
func (e *Engine) repairFiles(d duty) (repaired bool, err error) {
	managed, err := e.managedText(d)
	if err != nil {
		return false, err
	}
	level := e.settingIn(syncCommit, mainFile)
	var damaged []string
	for _, ed := range append(e.fileEdits(),
		fileEdit{managedFile, func(string) string { return managed }},
		fileEdit{autoFile, func(t string) string { return withPins(t, d.Sync, level) }},
	) {
		old, err := e.readFile(e.path(ed.file))
		if (err == nil || errors.Is(err, fs.ErrNotExist)) && ed.edit(string(old)) != string(old) {
			damaged = append(damaged, ed.file)
		}
	}
	if len(damaged) == 0 {
		return false, nil
	}
	if level = cmp.Or(e.autoSetting(syncCommit), level); d.Sync != "" && weakLevel(level) {
		e.gap.Suspect("the configuration files had synchronous_commit = " + level)
	}
	e.log.Warn("restoring the manager's settings in configuration files that were changed", zap.Strings("files", damaged))
	return true, e.writeFiles(d)
}
