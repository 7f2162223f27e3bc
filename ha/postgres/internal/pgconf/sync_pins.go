// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// The settings that make commits wait are kept both in gausskit.conf and in postgresql.auto.conf.
// The server reads postgresql.auto.conf last, and needs no include line to find it. Overwriting one
// file therefore cannot turn synchronous replication off. Only an explicit value in
// postgresql.auto.conf can do so, and only until the primary's files are repaired.

// The settings that make commits wait.
const (
	SyncNames  = "synchronous_standby_names"
	SyncCommit = "synchronous_commit"
	// pinnedOn is the value that the engine writes instead of "on" in postgresql.auto.conf. The
	// different spelling distinguishes the engine's line from one that the user wrote.
	pinnedOn = "true"
)

// WaitingLevels returns the values of synchronous_commit that make a commit wait until the
// synchronous standbys have flushed it.
func WaitingLevels() []string { return []string{"on", pinnedOn, "yes", "1", "remote_apply"} }

// WeakLevel reports whether a value of synchronous_commit is set and is not in WaitingLevels.
func WeakLevel(value string) bool {
	return value != "" && !slices.Contains(WaitingLevels(), strings.ToLower(value))
}

// withPins updates text, the contents of postgresql.auto.conf, with the settings that make commits
// wait. The names argument is the value of synchronous_standby_names. The level argument is the
// value of synchronous_commit in the other files. If that value is remote_apply, it is not
// overridden.
func withPins(text, names, level string) string {
	found := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, err := parseLine(strings.TrimRight(line, "\n")); err == nil {
			found[name] = value
		}
	}
	own, synchronous := found[SyncCommit], names != "" && names != GuardNames
	if own == pinnedOn {
		own = ""
	}
	want := map[string]string{SyncNames: names, SyncCommit: own}
	if synchronous && (WeakLevel(own) || (own == "" && !strings.EqualFold(level, "remote_apply"))) {
		want[SyncCommit] = pinnedOn
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if value, set := found[name]; value == want[name] && set == (value != "") {
			continue
		}
		text, _ = WithoutSettings(text, func(n string) bool { return n == name })
		if line, err := Format(map[string]string{name: want[name]}); err == nil && want[name] != "" {
			text = strings.TrimLeft(strings.TrimRight(text, "\n")+"\n", "\n") + line
		}
	}
	return text
}

// AlteredByUser reports whether postgresql.auto.conf has a value for a setting that the engine did
// not write.
func (cf *Files) AlteredByUser(name string) bool {
	value := cf.AutoSetting(name)
	return value != "" && (name != SyncCommit || value != pinnedOn)
}

// PinSync writes the settings that make commits wait to postgresql.auto.conf.
func (cf *Files) PinSync(names string) error {
	old, err := cf.dir.ReadFile(cf.dir.Path(AutoFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("configuration: %w", err)
	}
	if text := withPins(string(old), names, cf.settingIn(SyncCommit, MainFile)); text != string(old) {
		return cf.dir.Write(AutoFile, text)
	}
	return nil
}

// CommitLevel returns the value of synchronous_commit that results from the user's configuration
// files and the configured server parameters.
func (cf *Files) CommitLevel() string {
	return cmp.Or(cf.AutoSetting(SyncCommit), cf.settingIn(SyncCommit, MainFile))
}
