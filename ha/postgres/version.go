// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// capabilities holds the differences between PostgreSQL versions that affect this engine.
type capabilities struct {
	// conninfoReload is true if primary_conninfo and primary_slot_name change with a reload; before
	// 13 the standby has to be restarted.
	conninfoReload bool
	// keepSize is true if wal_keep_size and max_slot_wal_keep_size exist; before 13 there was
	// wal_keep_segments.
	keepSize bool
	// rewindEnsures is true if pg_rewind runs crash recovery on its target by default.
	rewindEnsures bool
	// rewindStandby is true if pg_rewind may read from a standby.
	rewindStandby bool
	// syncfs is true if the server may be able to sync a whole file system at once before crash
	// recovery; see programs.hasSyncfs.
	syncfs bool
	// archiveLibrary is true if a library may archive the WAL in place of a command.
	archiveLibrary bool
	// collations is true if each database records the version of its collation library.
	collations bool
	// slotSync is true if a standby can synchronize logical slots from its primary, connecting to
	// the database named in primary_conninfo.
	slotSync bool
}

// oldestMajor is the oldest supported version, the first with standby.signal.
const oldestMajor = 12

// newestMajor is the newest version that the tests run against.
const newestMajor = 18

// untestedVersion returns the warning about a major version that is newer than newestMajor, or "".
func untestedVersion(major int) string {
	if major <= newestMajor {
		return ""
	}
	return fmt.Sprintf("this release of gausskit was tested up to PostgreSQL %d, but the server has version %d", newestMajor, major)
}

// replayWait is the meaning of a wait of the startup process.
type replayWait uint8

const (
	waitsForWAL replayWait = iota + 1
	waitsForDelay
	waitsForSession
)

// replayWaits lists the wait event types and wait events that the engine recognizes, and the major versions that
// have them. An until of 0 means all later versions.
var replayWaits = [...]struct { // read-only
	kind, event  string // one is empty
	since, until int
	means        replayWait
}{
	{"", "RecoveryWalAll", 12, 12, waitsForWAL},
	{"", "RecoveryWalStream", 12, 0, waitsForWAL},
	{"", "RecoveryRetrieveRetryInterval", 13, 0, waitsForWAL},
	{"", "RecoveryApplyDelay", 12, 0, waitsForDelay},
	{"", "RecoveryConflictSnapshot", 13, 0, waitsForSession},
	{"", "RecoveryConflictTablespace", 13, 0, waitsForSession},
	{"Lock", "", 12, 0, waitsForSession},
	{"BufferPin", "", 12, 18, waitsForSession},
	{"", "BufferCleanup", 19, 0, waitsForSession}, // its type, Buffer, also covers brief content locks
}

// replayWaitOf returns the meaning of a wait, or 0. No name has had two meanings, so the version is not needed.
func replayWaitOf(kind, event string) replayWait {
	for _, w := range replayWaits {
		if event != "" && (w.kind == kind || w.event == event) {
			return w.means
		}
	}
	return 0
}

var releases = [...]struct { // read-only, oldest first
	major int
	capabilities
}{
	{12, capabilities{}},
	{13, capabilities{conninfoReload: true, keepSize: true, rewindEnsures: true}},
	{14, capabilities{conninfoReload: true, keepSize: true, rewindEnsures: true, rewindStandby: true, syncfs: true}},
	{15, capabilities{conninfoReload: true, keepSize: true, rewindEnsures: true, rewindStandby: true, syncfs: true, archiveLibrary: true, collations: true}},
	{17, capabilities{conninfoReload: true, keepSize: true, rewindEnsures: true, rewindStandby: true, syncfs: true, archiveLibrary: true, collations: true, slotSync: true}},
}

// fixedMinors holds, for each major version, the first minor version in which commits wait for
// synchronous standbys immediately after startup (release notes of 15.13). Version 12 was never
// fixed.
var fixedMinors = map[int]int{13: 21, 14: 18, 15: 13, 16: 9, 17: 5} // read-only

// knownDefect describes the known defect of a server version such as "15.12 (Debian ...)". It
// returns "" if the version is unaffected or unknown.
func knownDefect(version string) string {
	major, err := pgdata.LeadingInt(version)
	if err != nil || major > 17 {
		return ""
	}
	_, rest, _ := strings.Cut(version, ".")
	minor, err := pgdata.LeadingInt(rest)
	least, repaired := fixedMinors[major]
	switch {
	case major < 13:
		return fmt.Sprintf("PostgreSQL %d may acknowledge commits right after a start without a standby", major)
	case err != nil || !repaired || minor >= least:
		return ""
	}
	return fmt.Sprintf("PostgreSQL %d.%d may acknowledge commits right after a start without a standby: install %d.%d or later", major, minor, major, least)
}

// capabilitiesOf returns the capabilities of a major version, taken from the latest table entry for
// that version or an older one.
func capabilitiesOf(major int) (capabilities, error) {
	if major < oldestMajor {
		return capabilities{}, fmt.Errorf("PostgreSQL %d is too old: want %d or later", major, oldestMajor)
	}
	caps := releases[0].capabilities
	for _, r := range releases {
		if r.major <= major {
			caps = r.capabilities
		}
	}
	return caps, nil
}

// parseVersion reads the major release from what "postgres --version" prints:
// "postgres (PostgreSQL) 15.18 (Debian ...)", "postgres (PostgreSQL) 18beta1".
func parseVersion(out string) (int, error) {
	_, rest, ok := strings.Cut(out, "(PostgreSQL) ")
	if !ok {
		return 0, fmt.Errorf("version %q: not a PostgreSQL server", strings.TrimSpace(out))
	}
	return pgdata.LeadingInt(rest)
}
