// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Redo is the WAL replay position and speed that a server reports (redo_statistic.cpp). A standby
// cannot be promoted until it has replayed all of its WAL.
type Redo struct {
	Node        string    // pgxc_node_name
	Start       ha.LSN    // where replay began at startup
	StartedAt   time.Time // zero if replay never started
	Caught      ha.LSN    // the last WAL record that the server had at startup; 0 until that is replayed
	CaughtAt    time.Time // when replay reached the position in the Caught field
	Oldest      int64     // number of the oldest remaining WAL segment
	Consistent  ha.LSN    // position at which the data becomes consistent
	Read        ha.LSN    // the record that was read last
	Applied     ha.LSN    // end of the last replayed record; 0 on a server that was started as a primary
	Received    ha.LSN    // end of the WAL that the server has received; 0 on a primary
	Written     ha.LSN    // end of the written WAL on a primary; 0 on a standby
	BytesPerSec int64     // replay speed over the most recent WAL
	Workers     string    // a human-readable table of the parallel replay workers
	ReadLog     RedoWait
	ReadData    RedoWait
	WriteData   RedoWait
	Pending     RedoWait // time spent waiting for other replay workers
	Apply       RedoWait
	Extra       Row
}

// RedoWait is how often and how long WAL replay has waited for something.
type RedoWait struct {
	Count int64
	Total time.Duration // total wait time, with microsecond precision
}

// Left returns the number of bytes of WAL that are received but not replayed.
func (r Redo) Left() uint64 {
	if r.Received <= r.Applied {
		return 0
	}
	return uint64(r.Received - r.Applied)
}

func redoColumns() []column[Redo] {
	columns := []column[Redo]{
		textColumn("node_name", func(r *Redo) *string { return &r.Node }),
		positionColumn("redo_start_ptr", func(r *Redo) *ha.LSN { return &r.Start }),
		stampColumn("redo_start_time", func(r *Redo) *time.Time { return &r.StartedAt }),
		stampColumn("redo_done_time", func(r *Redo) *time.Time { return &r.CaughtAt }),
		intColumn("curr_time", func(r *Redo) *int64 { return &r.Oldest }), // despite its name, the oldest segment
		positionColumn("min_recovery_point", func(r *Redo) *ha.LSN { return &r.Consistent }),
		positionColumn("read_ptr", func(r *Redo) *ha.LSN { return &r.Read }),
		positionColumn("last_replayed_read_ptr", func(r *Redo) *ha.LSN { return &r.Applied }),
		positionColumn("recovery_done_ptr", func(r *Redo) *ha.LSN { return &r.Caught }),
	}
	for _, w := range []struct {
		name string
		at   func(*Redo) *RedoWait
	}{
		{"read_xlog_io", func(r *Redo) *RedoWait { return &r.ReadLog }},
		{"read_data_io", func(r *Redo) *RedoWait { return &r.ReadData }},
		{"write_data_io", func(r *Redo) *RedoWait { return &r.WriteData }},
		{"process_pending", func(r *Redo) *RedoWait { return &r.Pending }},
		{"apply", func(r *Redo) *RedoWait { return &r.Apply }},
	} {
		columns = append(columns, intColumn(w.name+"_counter", func(r *Redo) *int64 { return &w.at(r).Count }),
			spanColumn(w.name+"_total_dur", time.Microsecond, func(r *Redo) *time.Duration { return &w.at(r).Total }))
	}
	return append(columns,
		intColumn("speed", func(r *Redo) *int64 { return &r.BytesPerSec }),
		positionColumn("local_max_ptr", func(r *Redo) *ha.LSN { return &r.Received }),
		positionColumn("primary_flush_ptr", func(r *Redo) *ha.LSN { return &r.Written }),
		textColumn("worker_info", func(r *Redo) *string { return &r.Workers }))
}

// ReadRedo reads a row of local_redo_stat() or dbe_perf.global_redo_status.
func ReadRedo(row Row) (r Redo, err error) {
	err = readRow("redo", redoColumns(), row, &r, &r.Extra)
	return r, err
}

// Row converts r to a result row. It is the inverse of [ReadRedo].
func (r Redo) Row() Row { return rowOf(redoColumns(), &r, r.Extra) }

// Redo queries the server's WAL replay position and speed.
func (c *Client) Redo(ctx context.Context) (Redo, error) {
	row, err := c.one(ctx, "SELECT * FROM local_redo_stat()")
	if err != nil {
		return Redo{}, err
	}
	return ReadRedo(row)
}

// Recovery is an estimate of the time that a standby needs before it can be promoted. The upstream
// server calculates it from the standby's reports (walsender.cpp: LogCtrlCalculateCurrentRTO).
type Recovery struct {
	Node, Standby string  // pgxc_node_name of the upstream; the standby's application_name
	Channel       Channel // the connection to the upstream
	// Needs is the time to write and replay all WAL that the standby has received, in whole
	// seconds. It is negative if not yet known.
	Needs time.Duration
	// Target is the value of recovery_time_target, or 0. Brake is the length of the pauses with
	// which the upstream throttles its own writes to meet that target.
	Target, Brake time.Duration
	Extra         Row
}

func recoveryColumns() []column[Recovery] {
	return []column[Recovery]{
		textColumn("node_name", func(r *Recovery) *string { return &r.Node }),
		textColumn("standby_node_name", func(r *Recovery) *string { return &r.Standby }),
		textColumn("source_ip", func(r *Recovery) *string { return &r.Channel.Local.Host }),
		intColumn("source_port", func(r *Recovery) *int { return &r.Channel.Local.Port }),
		textColumn("dest_ip", func(r *Recovery) *string { return &r.Channel.Remote.Host }),
		intColumn("dest_port", func(r *Recovery) *int { return &r.Channel.Remote.Port }),
		spanColumn("current_rto", time.Second, func(r *Recovery) *time.Duration { return &r.Needs }),
		spanColumn("target_rto", time.Second, func(r *Recovery) *time.Duration { return &r.Target }),
		spanColumn("current_sleep_time", time.Microsecond, func(r *Recovery) *time.Duration { return &r.Brake }),
	}
}

// ReadRecovery reads a row of local_recovery_status() or
// dbe_perf.global_recovery_status.
func ReadRecovery(row Row) (r Recovery, err error) {
	err = readRow("recovery status", recoveryColumns(), row, &r, &r.Extra)
	return r, err
}

// Row converts r to a result row. It is the inverse of [ReadRecovery].
func (r Recovery) Row() Row { return rowOf(recoveryColumns(), &r, r.Extra) }

// Recoveries queries the recovery time of each of the server's standbys.
func (c *Client) Recoveries(ctx context.Context) ([]Recovery, error) {
	return readAll(ctx, c, "SELECT * FROM local_recovery_status()", ReadRecovery)
}

// positionColumn is a column for positions that a view returns as decimal numbers.
func positionColumn[T any](name string, at func(*T) *ha.LSN) column[T] {
	return column[T]{name, func(v *T, s string) error {
		n, err := strconv.ParseUint(s, 10, 64)
		*at(v) = ha.LSN(n)
		return err
	}, func(v *T) string { return strconv.FormatUint(uint64(*at(v)), 10) }}
}

// spanColumn is a column for durations counted in the given unit.
func spanColumn[T any](name string, unit time.Duration, at func(*T) *time.Duration) column[T] {
	return column[T]{name, func(v *T, s string) error {
		n, err := parseDecimal(s)
		if err == nil && int64(time.Duration(n)*unit/unit) != n {
			return strconv.ErrRange
		}
		*at(v) = time.Duration(n) * unit
		return err
	}, func(v *T) string { return strconv.FormatInt(int64(*at(v)/unit), 10) }}
}

// stampColumn is a column for the server's timestamps: microseconds since the year 2000, or 0 for
// none.
func stampColumn[T any](name string, at func(*T) *time.Time) column[T] {
	epoch := time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC).UnixMicro()
	return column[T]{name, func(v *T, s string) error {
		n, err := parseDecimal(s)
		if err == nil && n != 0 {
			*at(v) = time.UnixMicro(epoch + n).UTC()
		}
		return err
	}, func(v *T) string {
		if at(v).IsZero() {
			return "0"
		}
		return strconv.FormatInt(at(v).UnixMicro()-epoch, 10)
	}}
}
