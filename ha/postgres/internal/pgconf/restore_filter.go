// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
)

// Other servers may write to the archive. For example, a restored backup that still has the
// cluster's archive_command adds its own timeline. A standby follows the highest timeline whose
// history file it can find, and only a restart can change recovery_target_timeline. A member's
// server is therefore prevented from fetching history files from the archive. It gets them from its
// upstream and from the engine itself, and restores only the segments of those timelines.

// memberMarker is a file that shows that the data belongs to a member. It is in pg_wal, which base
// backups leave out. A restored backup therefore has no marker, and can fetch history files from
// the archive even though it inherits restore_command.
const memberMarker = "pg_wal/gausskit.member"

// historyFilter is a shell prefix for restore_command that rejects the server's requests for
// history files. It recognizes them by the destination name RECOVERYHISTORY, so the engine's own
// requests are not affected.
const historyFilter = `case "%p" in *RECOVERYHISTORY) test -e ` + memberMarker + ` && test ! -e ` + pgdata.RecoverySignal + ` && exit 1;; esac; `

// forkFilter follows historyFilter, and rejects the server's requests for segments while the member is held as one
// side of a fork on the same timeline. The archive may have the other side under the same names.
const forkFilter = `case "%p" in *RECOVERYXLOG) test -s ` + custody.HeldMarker + ` && exit 1;; esac; `

// barFilter follows forkFilter, and applies custody.BarredFile.
const barFilter = `case "%p" in *RECOVERYXLOG) case "$(read -r s 2>/dev/null <` +
	custody.BarredFile + ` && echo "$s")" in ` + custody.BarredAll + `|*%f*) exit 1;; esac;; esac; `

// SkipFile is a file in the data directory. While it exists, the server restores no segments.
const SkipFile = "pgsql_tmp.skip-archive"

// skipFilter follows barFilter, and applies SkipFile. A restore of a backup would end early without the archive.
const skipFilter = `case "%p" in *RECOVERYXLOG) test -e ` + SkipFile + ` && test -e ` +
	memberMarker + ` && test ! -e ` + pgdata.RecoverySignal + ` && exit 1;; esac; `

// CancelTrap follows skipFilter. The server exits if its restore_command is killed. After SIGUSR2, the shell
// reports a missing file instead, as soon as its children have exited.
const CancelTrap = `trap "exit 1" USR2; `

// The user's command runs in a subshell, which can be killed even if a built-in command or a redirection hangs.
const subshellBegin, subshellEnd = "( ", " ); exit"

// unfiltered undoes Filtered, also that of earlier releases, which had fewer filters.
func unfiltered(command string) string {
	for _, filter := range []string{historyFilter, forkFilter, barFilter, skipFilter} {
		command = strings.TrimPrefix(command, filter)
	}
	command, trapped := strings.CutPrefix(command, CancelTrap)
	if inner, ends := strings.CutSuffix(command, subshellEnd); trapped && ends && fitsSubshell(inner) {
		return strings.TrimPrefix(inner, subshellBegin)
	}
	return command
}

// fitsSubshell reports whether text can follow a command, which is not so after a comment.
func fitsSubshell(command string) bool { return !strings.Contains(command, "#") }

// RestoreSetting is the setting with the command that fetches WAL from the archive.
const RestoreSetting = "restore_command"

// Filtered wraps a restore command in the filters for a member's server.
func (cf *Files) Filtered(command string) string { return filtered(command, cf.cutsCommands()) }

// cutsCommands reports whether the server limits the length of restore_command, which only PostgreSQL 12 does.
func (cf *Files) cutsCommands() bool {
	major, err := pgdata.MajorOf(cf.dir.DataDir)
	return err == nil && major < 13
}

// CheckRestoreLength returns an error if restore_command leaves no room for its cancellation.
func (cf *Files) CheckRestoreLength() error {
	if command, _ := cf.RestoreCommand(); command != "" && !strings.Contains(cf.Filtered(command), CancelTrap) {
		return errors.New("restore_command is too long for PostgreSQL 12, so an unreachable archive would block this member; move the command into a script")
	}
	return nil
}

// filtered implements Filtered. If the length is limited, it omits the optional filters that do not fit.
func filtered(command string, limited bool) string {
	if command == "" {
		return command
	}
	const required = historyFilter + forkFilter + barFilter
	command = unfiltered(command)
	cancelable := CancelTrap + command
	if fitsSubshell(command) {
		cancelable = CancelTrap + subshellBegin + command + subshellEnd
	}
	for _, wrapped := range []string{required + skipFilter + cancelable, required + cancelable} {
		if !limited || fitsServer(wrapped) {
			return wrapped
		}
	}
	return required + command
}

// fitsServer reports whether PostgreSQL 12, which cuts the expanded command at MAXPGPATH, would run all of it.
func fitsServer(command string) bool {
	const maxPath, longestValue = 1024, 24 // the name of a segment
	return len(command)+strings.Count(command, "%")*(longestValue-len("%f")) < maxPath
}

// withFilter returns the text of a configuration file with its restore_command changed to skip
// history files.
func (cf *Files) withFilter(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		name, value, err := parseLine(line)
		if err != nil || name != RestoreSetting || cf.Filtered(value) == value {
			continue
		}
		if quoted, err := Quote(cf.Filtered(value)); err == nil {
			lines[i] = RestoreSetting + " = " + quoted
		}
	}
	return strings.Join(lines, "\n")
}

// Restores reports whether the server also fetches WAL from an archive.
func (cf *Files) Restores() bool { return cf.permitted(cf.Setting(RestoreSetting)) != "" }

// RestoreCommand returns the restore_command in force, and whether it comes from
// postgresql.auto.conf, which overrides the managed file.
func (cf *Files) RestoreCommand() (command string, auto bool) {
	text, _ := os.ReadFile(cf.dir.Path(AutoFile)) // the server reports a file that it cannot read
	for line := range strings.Lines(string(text)) {
		if name, value, err := parseLine(strings.TrimSuffix(line, "\n")); err == nil && name == RestoreSetting {
			command, auto = value, true
		}
	}
	if !auto {
		command = cf.permitted(cf.Setting(RestoreSetting))
	}
	return command, auto
}

// MarkMember creates the marker file that stops the server from fetching history files from the
// archive. No marker is created for a backup that is being restored from the archive without an
// upstream.
func (cf *Files) MarkMember(follows bool) error {
	if marked, err := engine.Exists(cf.dir.Path(memberMarker)); marked || err != nil || !cf.Restores() {
		return err
	}
	if signal, err := cf.dir.RestoreSignal(); err != nil || (signal != "" && !follows) {
		return err
	}
	if err := cf.dir.Write(memberMarker, ""); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil // if pg_wal is missing, the server itself reports that
}

// MaySkipArchive reports whether the data is a member's standby with an archive. Unlike a backup that is being
// restored, it can get its WAL from an upstream.
func (cf *Files) MaySkipArchive() bool {
	has := func(name string) bool {
		_, err := os.Lstat(cf.dir.Path(name))
		return err == nil
	}
	return has(memberMarker) && has(pgdata.StandbySignal) && !has(pgdata.RecoverySignal)
}
