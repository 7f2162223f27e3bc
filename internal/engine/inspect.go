// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

const (
	inspectInterval = 1500 * time.Millisecond
	inspectTimeout  = 5 * time.Second
	// inspectValid is how long the last successful result stays in use if later inspections fail.
	inspectValid = time.Minute

	// These constants limit how long one WAL file may stay at the head of the archive queue. The first
	// limit applies if the server reports archiving failures; the server retries a failed attempt
	// within a second. The second limit applies otherwise.
	archiveFailsAfter  = 5 * time.Second
	archiveStallsAfter = 2 * time.Minute

	// activeSlotFactor is how many times more WAL an active slot may retain than an idle slot
	// before it causes a warning.
	activeSlotFactor = 4
)

// Inspection holds diagnostic information about a server that the manager does not need for its
// decisions.
type Inspection struct {
	WritesRefused string // see [ha.Observation]
	WaitingCommit string // see [ha.Observation]

	ArchiveStatus  string // path of the archive_status directory; empty if archiving is off
	ArchiveFailing bool   // the last attempt to archive a file failed

	Slots     []SlotUse
	NormalWAL ha.Bytes // how much WAL the server keeps without slots

	Connections, MaxConnections int    // see [ha.ServerUsage]
	LongTransactions            string // likewise

	Version string // the server's version; empty if Observe already reports it

	Warnings ha.Warnings // warnings that are specific to one engine
}

// SetConnections records how many of the sessions that ordinary users can open are in use.
func (found *Inspection) SetConnections(used, allowed int) {
	found.Connections, found.MaxConnections = used, allowed
	if allowed > 0 && used >= allowed {
		found.Warnings = found.Warnings.With(ha.AlarmConnectionsFull,
			fmt.Sprintf("all %d connections for ordinary users are in use, so new clients are rejected", allowed))
	}
}

// SlotUse is how much WAL a replication slot holds.
type SlotUse struct {
	Name   string
	Active bool
	Held   ha.Bytes
}

// Inspector collects diagnostics from a server in the background, so that slow queries do not delay
// the regular status checks. The zero value is ready to use.
type Inspector struct {
	mu      sync.Mutex
	running bool
	began   time.Time // when the last inspection started
	server  inspected
	result  ha.Observation // only the fields that Apply copies
	at      time.Time      // when result was obtained

	version string // remains valid for as long as the server process runs

	firstReady string // the oldest file that is waiting to be archived
	firstSince time.Time
}

// inspected identifies the server that was inspected and its role at the time. The inspection
// result is discarded when either changes.
type inspected struct {
	pid     int
	primary bool
}

// Apply adds the latest result to an observation of the server with the process ID pid. If an
// inspection is due, Apply passes it to the run function, which must execute it in the background.
func (in *Inspector) Apply(pid int, o *ha.Observation, run func(func(context.Context)), inspect func(context.Context) (Inspection, error)) {
	in.mu.Lock()
	defer in.mu.Unlock()
	server := inspected{pid, o.Writable}
	if in.server.pid != pid {
		in.version = ""
	}
	o.ServerVersion = cmp.Or(o.ServerVersion, in.version)
	if in.server != server {
		// The first inspection is delayed, because a role change needs the same database session.
		in.server = server
		in.began = time.Now()
		in.result = ha.Observation{}
		in.firstReady = ""
	}
	if time.Since(in.at) < inspectValid {
		o.WritesRefused, o.Backlog = cmp.Or(in.result.WritesRefused, o.WritesRefused), in.result.Backlog
		o.Usage = in.result.Usage
		for _, w := range in.result.Warnings.List() {
			o.Warnings = o.Warnings.Put(w)
		}
	}
	if !in.running {
		o.WaitingCommit = in.result.WaitingCommit
	}
	// While a commit is waiting, inspect again immediately, so that at most one observation reports
	// the wait after it has ended.
	if in.running || (o.WaitingCommit == "" && time.Since(in.began) < inspectInterval) {
		return
	}
	in.running, in.began = true, time.Now()
	run(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
		defer cancel()
		found, err := inspect(ctx)
		ready := readyFiles(found.ArchiveStatus)
		in.mu.Lock()
		defer in.mu.Unlock()
		in.running, in.result.WaitingCommit = false, ""
		if err == nil && in.server == server {
			in.record(&found, ready, time.Now())
		}
	})
}

// record derives the status and warnings from an inspection and stores them in in.result. The
// caller must hold mu.
func (in *Inspector) record(found *Inspection, ready []string, now time.Time) {
	r := ha.Observation{WritesRefused: found.WritesRefused, WaitingCommit: found.WaitingCommit, Warnings: found.Warnings}
	first := ""
	r.Backlog.ArchiveFiles = len(ready)
	if len(ready) > 0 {
		first = slices.Min(ready)
	}
	if first != in.firstReady {
		in.firstReady, in.firstSince = first, now
	}
	switch waited := now.Sub(in.firstSince); {
	case first == "":
	case found.ArchiveFailing && waited >= archiveFailsAfter:
		r.Warnings = r.Warnings.Put(archiveWarning("fails", first, len(ready), in.firstSince))
	case waited >= archiveStallsAfter:
		r.Warnings = r.Warnings.Put(archiveWarning("makes no progress", first, len(ready), in.firstSince))
	}
	var text string
	r.Backlog.SlotBytes, text = slotsWarning(found.Slots, found.NormalWAL)
	r.Warnings = r.Warnings.With(ha.AlarmSlotRetention, text)
	r.Usage = found.usage()
	in.result = r
	in.at = now
	in.version = found.Version
}

func (found *Inspection) usage() ha.ServerUsage {
	u := ha.ServerUsage{
		Known: true, Archiving: found.ArchiveStatus != "", Slots: len(found.Slots),
		Connections: found.Connections, MaxConnections: found.MaxConnections, LongTransactions: found.LongTransactions,
	}
	var most ha.Bytes
	for _, s := range found.Slots {
		if !s.Active {
			u.InactiveSlots++
		}
		if s.Held > most {
			most, u.OldestSlot = s.Held, s.Name
		}
	}
	return u
}

func archiveWarning(how, first string, waiting int, since time.Time) ha.Warning {
	return ha.Warning{
		Code:  ha.AlarmArchiveFailing,
		Since: since,
		Text: fmt.Sprintf(
			"WAL archiving %s at %s (files waiting: %d), so backups are incomplete and the disk fills up",
			how, first, waiting),
	}
}

// readyFiles returns the WAL files that are waiting to be archived.
func readyFiles(statusDir string) []string {
	if statusDir == "" {
		return nil
	}
	entries, _ := os.ReadDir(statusDir) // an unreadable data directory is reported by Observe
	var ready []string
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), ".ready"); ok {
			ready = append(ready, name)
		}
	}
	return ready
}

// slotsWarning returns the largest amount of WAL held by any slot, and a warning that lists
// the slots that hold more than is normal.
func slotsWarning(slots []SlotUse, normal ha.Bytes) (most ha.Bytes, text string) {
	const maxNamed = 4
	var names []string
	for _, s := range slices.SortedFunc(slices.Values(slots), func(a, b SlotUse) int { return cmp.Compare(b.Held, a.Held) }) {
		most = max(most, s.Held)
		limit, state := normal, "inactive"
		if s.Active {
			limit, state = activeSlotFactor*normal, "active"
		}
		if normal > 0 && s.Held > limit {
			names = append(names, fmt.Sprintf("%s (%s, %d MiB)", s.Name, state, s.Held/ha.MiB))
		}
	}
	if len(names) == 0 {
		return most, ""
	}
	if len(names) > maxNamed {
		names = append(names[:maxNamed:maxNamed], fmt.Sprintf("and %d more", len(names)-maxNamed))
	}
	return most, "replication slots hold WAL that can fill the disk: " + strings.Join(names, ", ")
}

// ReadOnlyDefault is the message reported when a primary rejects writes because its sessions are
// read-only by default.
const ReadOnlyDefault = "default_transaction_read_only is on, so the server rejects writes; disk.readOnly turns it on while a disk is full"
