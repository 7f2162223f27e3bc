// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package outage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

const (
	// defaultRate is the replay rate in bytes per second until one is measured. Small records replay
	// at about this rate, and full-page images several times faster.
	defaultRate = 128 << 20
	// writeRate is the rate at which the checkpoint at the end of crash recovery writes buffers.
	writeRate = 512 << 20
	// start is the restart of a server that has nothing to replay.
	start = 280 * time.Millisecond
	// gaussStart is the same for openGauss.
	gaussStart = 1300 * time.Millisecond
	// syncEachFile is added if the server opens and syncs every file before recovery.
	syncEachFile = 200 * time.Millisecond
	// memory is the period over which the replay rate is averaged.
	memory = 10 * time.Second
	// deep is a backlog that is assumed not to have drained between two samples that both show it.
	deep = 16 * wal.MiB

	// A backlog is reported when it has exceeded tooLong for the time in steady, and until it has been
	// below half of tooLong for as long.
	tooLong = time.Second
	steady  = 10 * time.Second
)

// Sample is one observation of a server.
type Sample struct {
	At      time.Duration // on a monotonic clock
	Process int           // identifies the run of the server
	Standby bool
	End     wal.LSN // written by a primary, or received by a standby
	From    wal.LSN // where replay would begin: a standby's position, or a primary's last redo point
	// Worked is the processor time that a standby's replay has used so far, or 0 if unknown.
	Worked time.Duration

	Paused bool // replay is paused
	// Unknown is true if End does not show the backlog yet, or if replay is delayed on purpose.
	Unknown bool

	Buffers, Segment wal.Bytes // the sizes of shared_buffers and of a WAL segment
	SyncsEachFile    bool
	Gauss            bool // the server is openGauss
}

func (s *Sample) backlog() wal.Bytes { return s.From.Behind(s.End) }

func (s *Sample) replays() bool { return s.Standby && !s.Paused && !s.Unknown }

// Meter estimates the recovery time of one server. The zero value is ready for use.
type Meter struct {
	last    Sample
	rate    float64 // 0 until measured
	quiet   bool    // little WAL was written between the last two samples
	padding []span
	alarm   bool
	since   time.Duration // when the backlog last agreed with alarm
}

// span is the unused end of a WAL segment.
type span struct{ from, to wal.LSN }

// Sampled returns the meter after another sample. A sample that arrives out of order is ignored.
func (m Meter) Sampled(s Sample) Meter {
	old := m.last
	if s.At < old.At {
		return m
	}
	m.last = s
	switch {
	case s.Process != old.Process || s.Standby != old.Standby:
		m.padding = nil
		m.quiet = false
		m.since = s.At
	case s.Standby:
		m.learnRate(&old, &s)
	default:
		m.notePadding(&old, &s)
	}
	switch t := m.Time(); {
	case !s.Standby || s.Unknown:
		m.alarm, m.since = false, s.At
	case m.alarm && t > tooLong/2, !m.alarm && t <= tooLong:
		m.since = s.At
	case s.At-m.since >= steady:
		m.alarm, m.since = !m.alarm, s.At
	}
	return m
}

// learnRate measures an interval by its length if replay never ran out of WAL, and otherwise by the
// processor time that replay used. An interval without progress shows a recovery conflict, which a
// promotion ends, and says nothing about the rate.
func (m *Meter) learnRate(old, s *Sample) {
	took := s.At - old.At
	if !old.replays() || !s.replays() || took <= 0 || s.From <= old.From {
		return
	}
	// A small remainder can be an incomplete record, at which replay waits.
	busy := s.From.Behind(old.End) >= wal.MiB || min(old.backlog(), s.backlog()) >= deep
	weight := min(took.Seconds()/memory.Seconds()*3, 0.5)
	if !busy {
		// With little WAL, most of the processor time is for waking up.
		if took = s.Worked - old.Worked; old.Worked == 0 || took <= 0 || old.From.Behind(s.From) < 4*wal.MiB {
			return
		}
	}
	rate := float64(s.From-old.From) / took.Seconds()
	m.rate = cmp.Or(m.rate, defaultRate)*(1-weight) + rate*weight
}

// notePadding recognizes a segment switch on a quiet server, as by archive_timeout. It advances the
// position by up to a segment, but leaves nothing to replay.
func (m *Meter) notePadding(old, s *Sample) {
	m.padding = slices.DeleteFunc(slices.Clone(m.padding), func(p span) bool { return p.to <= s.From })
	size := wal.LSN(s.Segment)
	if size == 0 || s.End < old.End {
		return
	}
	written, little := s.End-old.End, size/64
	if m.quiet && s.End/size == old.End/size+1 && s.End%size < little {
		written = s.End % size
		m.padding = append(m.padding, span{old.End, s.End - written})
	}
	m.quiet = written < little
}

// Time returns how long a standby needs to replay its backlog, or a primary to restart after a crash.
// It is 0 if unknown. It is rounded, and changes only when the positions do.
func (m Meter) Time() time.Duration {
	s := &m.last
	if s.Unknown || s.From == 0 {
		return 0
	}
	amount, rate := s.backlog(), cmp.Or(m.rate, defaultRate)
	if s.Standby {
		return rounded(float64(amount) / rate)
	}
	for _, p := range m.padding {
		amount -= min(amount, max(p.from, s.From).Behind(p.to))
	}
	fixed := start
	if s.Gauss {
		fixed = gaussStart
	}
	if s.SyncsEachFile {
		fixed += syncEachFile
	}
	// The first change of a page after a checkpoint logs the whole page, so the WAL bounds the dirty buffers.
	return rounded(fixed.Seconds() + float64(amount)/rate + float64(min(amount, s.Buffers))/writeRate)
}

// rounded keeps two digits, and returns at least 10 ms and at most a day.
func rounded(seconds float64) time.Duration {
	d, step := time.Duration(min(seconds, 86400)*float64(time.Second)), 10*time.Millisecond
	for d >= 100*step {
		step *= 10
	}
	return max(d.Round(step), step)
}

// Warning returns the text of the alarm about a lasting replay backlog, or "".
func (m Meter) Warning() string {
	if !m.alarm {
		return ""
	}
	return fmt.Sprintf("replay does not keep up: %d MiB of received WAL take about %v to replay, and a failover may have to wait for that",
		m.last.backlog()/wal.MiB, m.Time())
}
