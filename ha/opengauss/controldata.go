// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha"
)

// ControlData is the output of "pg_controldata" for a data directory, or for the data volume group
// of a shared-storage cluster.
//
// openGauss does not switch timelines at a promotion, so Timeline and DatabaseTimeline do not
// indicate divergence.
type ControlData struct {
	ControlVersion   uint64
	CatalogVersion   uint64
	SystemID         uint64 // the same on all members of a cluster
	State            ControlState
	Modified         time.Time // the machine's local time; parsed as UTC because no time zone is printed
	Checkpoint       ha.LSN
	PriorCheckpoint  ha.LSN
	Redo             ha.LSN // where replay would begin
	Timeline         uint64
	FullPageWrites   bool
	NextXID          uint64
	NextOID          uint64
	NextMultiXactID  uint64
	NextMultiOffset  uint64
	OldestXID        uint64
	OldestXIDDB      uint64
	OldestActiveXID  uint64
	RemoveLSN        ha.LSN
	CheckpointTime   time.Time // the machine's local time, parsed as if it were UTC (see Modified)
	MinRecovery      ha.LSN    // position that a standby must replay to become consistent
	BackupStart      ha.LSN
	BackupEnd        ha.LSN
	BackupEndNeeded  bool
	WALLevel         string
	MaxConnections   uint64
	MaxPreparedXacts uint64
	MaxLocksPerXact  uint64
	MaxAlignment     uint64
	BlockSize        uint64 // bytes
	SegmentBlocks    uint64
	WALBlockSize     uint64 // bytes
	WALSegmentSize   uint64 // bytes
	MaxIdentifier    uint64
	MaxIndexColumns  uint64
	ToastChunkSize   uint64 // bytes
	DateTimeStorage  string
	Float4Passing    string
	Float8Passing    string
	DatabaseTimeline uint64
	Reform           *dms.Control // the reform page; set only with shared storage
	Extra            Row          // lines that this package does not know
	Warnings         []string
}

// ControlState is the database state in the control file. While the server is running, it is the
// state at the last checkpoint.
type ControlState string

// The states (pg_controldata.cpp: dbState).
const (
	ControlStartingUp       ControlState = "starting up"
	ControlShutDown         ControlState = "shut down"
	ControlShutDownRecovery ControlState = "shut down in recovery"
	ControlShuttingDown     ControlState = "shutting down"
	ControlCrashRecovery    ControlState = "in crash recovery"
	ControlArchiveRecovery  ControlState = "in archive recovery" // a standby
	ControlProduction       ControlState = "in production"       // a primary, even one that was killed
)

// ErrChecksum means that the control file's checksum does not match its content. pg_controldata
// only prints a warning and exits 0.
var ErrChecksum = errors.New("opengauss: control file checksum mismatch")

func controlColumns() []column[ControlData] {
	return []column[ControlData]{
		uintColumn("pg_control version number", func(v *ControlData) *uint64 { return &v.ControlVersion }),
		uintColumn("Catalog version number", func(v *ControlData) *uint64 { return &v.CatalogVersion }),
		uintColumn("Database system identifier", func(v *ControlData) *uint64 { return &v.SystemID }),
		textColumn("Database cluster state", func(v *ControlData) *ControlState { return &v.State }),
		timeColumn("pg_control last modified", func(v *ControlData) *time.Time { return &v.Modified }),
		lsnColumn("Latest checkpoint location", func(v *ControlData) *ha.LSN { return &v.Checkpoint }),
		lsnColumn("Prior checkpoint location", func(v *ControlData) *ha.LSN { return &v.PriorCheckpoint }),
		lsnColumn("Latest checkpoint's REDO location", func(v *ControlData) *ha.LSN { return &v.Redo }),
		uintColumn("Latest checkpoint's TimeLineID", func(v *ControlData) *uint64 { return &v.Timeline }),
		boolColumn("Latest checkpoint's full_page_writes", "on", "off", func(v *ControlData) *bool { return &v.FullPageWrites }),
		uintColumn("Latest checkpoint's NextXID", func(v *ControlData) *uint64 { return &v.NextXID }),
		uintColumn("Latest checkpoint's NextOID", func(v *ControlData) *uint64 { return &v.NextOID }),
		uintColumn("Latest checkpoint's NextMultiXactId", func(v *ControlData) *uint64 { return &v.NextMultiXactID }),
		uintColumn("Latest checkpoint's NextMultiOffset", func(v *ControlData) *uint64 { return &v.NextMultiOffset }),
		uintColumn("Latest checkpoint's oldestXID", func(v *ControlData) *uint64 { return &v.OldestXID }),
		uintColumn("Latest checkpoint's oldestXID's DB", func(v *ControlData) *uint64 { return &v.OldestXIDDB }),
		uintColumn("Latest checkpoint's oldestActiveXID", func(v *ControlData) *uint64 { return &v.OldestActiveXID }),
		lsnColumn("Latest checkpoint's remove lsn", func(v *ControlData) *ha.LSN { return &v.RemoveLSN }),
		timeColumn("Time of latest checkpoint", func(v *ControlData) *time.Time { return &v.CheckpointTime }),
		lsnColumn("Minimum recovery ending location", func(v *ControlData) *ha.LSN { return &v.MinRecovery }),
		lsnColumn("Backup start location", func(v *ControlData) *ha.LSN { return &v.BackupStart }),
		lsnColumn("Backup end location", func(v *ControlData) *ha.LSN { return &v.BackupEnd }),
		boolColumn("End-of-backup record required", "yes", "no", func(v *ControlData) *bool { return &v.BackupEndNeeded }),
		textColumn("Current wal_level setting", func(v *ControlData) *string { return &v.WALLevel }),
		uintColumn("Current max_connections setting", func(v *ControlData) *uint64 { return &v.MaxConnections }),
		uintColumn("Current max_prepared_xacts setting", func(v *ControlData) *uint64 { return &v.MaxPreparedXacts }),
		uintColumn("Current max_locks_per_xact setting", func(v *ControlData) *uint64 { return &v.MaxLocksPerXact }),
		uintColumn("Maximum data alignment", func(v *ControlData) *uint64 { return &v.MaxAlignment }),
		uintColumn("Database block size", func(v *ControlData) *uint64 { return &v.BlockSize }),
		uintColumn("Blocks per segment of large relation", func(v *ControlData) *uint64 { return &v.SegmentBlocks }),
		uintColumn("WAL block size", func(v *ControlData) *uint64 { return &v.WALBlockSize }),
		uintColumn("Bytes per WAL segment", func(v *ControlData) *uint64 { return &v.WALSegmentSize }),
		uintColumn("Maximum length of identifiers", func(v *ControlData) *uint64 { return &v.MaxIdentifier }),
		uintColumn("Maximum columns in an index", func(v *ControlData) *uint64 { return &v.MaxIndexColumns }),
		uintColumn("Maximum size of a TOAST chunk", func(v *ControlData) *uint64 { return &v.ToastChunkSize }),
		textColumn("Date/time type storage", func(v *ControlData) *string { return &v.DateTimeStorage }),
		textColumn("Float4 argument passing", func(v *ControlData) *string { return &v.Float4Passing }),
		textColumn("Float8 argument passing", func(v *ControlData) *string { return &v.Float8Passing }),
		uintColumn("Database system TimeLine", func(v *ControlData) *uint64 { return &v.DatabaseTimeline }),
	}
}

// The strings that pg_controldata prints, in numeric order.
var (
	clusterStatusTexts = [...]string{"in on-demand build", "in on-demand redo", "normal"} // read-only
	runModeTexts       = [...]string{"primary cluster", "standby cluster"}                // read-only
)

func reformColumns() []column[dms.Control] {
	return []column[dms.Control]{
		uintColumn("Reform control version number", func(r *dms.Control) *uint32 { return &r.Version }),
		uintColumn("Stable instances list", func(r *dms.Control) *dms.InstanceSet { return &r.Stable }),
		intColumn("Primary instance ID", func(r *dms.Control) *int { return &r.Primary }),
		intColumn("Recovery instance ID", func(r *dms.Control) *int { return &r.Recovery }),
		enumColumn("Cluster status", clusterStatusTexts[:], func(r *dms.Control) *dms.ClusterState { return &r.State }),
		enumColumn("Cluster run mode", runModeTexts[:], func(r *dms.Control) *dms.RunMode { return &r.RunMode }),
	}
}

// isReformRequired reports whether every release prints the field. Release 5.0.0 prints only these
// fields.
func isReformRequired(name string) bool {
	return name == "Stable instances list" || name == "Primary instance ID"
}

// controlTitle and reformTitle head the two parts of the output, if it has both.
const (
	controlTitle = "pg_control data"
	reformTitle  = "reformer data (last page id 64)"
	controlPad   = 38
)

// ParseControlData parses the output of pg_controldata for one instance. With shared storage,
// releases 5.0 to 6.0 print every instance unless -I selects one. On a checksum mismatch it returns
// the data together with an error that wraps [ErrChecksum]. Other errors wrap [ErrFormat].
func ParseControlData(output string) (ControlData, error) {
	var d ControlData
	parts := map[bool]Row{} // keyed by whether the part is the reform page
	inReform, inWarning := false, false
	for line := range strings.Lines(plain(output)) {
		line = strings.TrimSpace(line)
		if inWarning = line != "" && (inWarning || strings.HasPrefix(line, "WARNING: ")); inWarning {
			d.Warnings = append(d.Warnings, line)
			continue
		}
		if strings.HasPrefix(line, "reformer data") {
			inReform = true
			parts[true] = Row{}
			continue
		}
		name, value, ok := strings.Cut(line, ":")
		if ok {
			parts[inReform] = append(parts[inReform], Field{strings.TrimSpace(name), strings.TrimSpace(value)})
		}
	}
	if err := readRow("pg_controldata", controlColumns(), parts[false], &d, &d.Extra); err != nil {
		return ControlData{}, err
	}
	if rows, ok := parts[true]; ok {
		columns := slices.DeleteFunc(reformColumns(), func(c column[dms.Control]) bool {
			return !isReformRequired(c.name) && !slices.ContainsFunc(rows, func(f Field) bool { return f.Name == c.name })
		})
		d.Reform = &dms.Control{State: dms.ClusterNormal} // the default for releases that do not print the state
		if err := readRow("pg_controldata", columns, rows, d.Reform, &d.Extra); err != nil {
			return ControlData{}, err
		}
	}
	for _, w := range d.Warnings {
		if strings.Contains(w, "checksum does not match") {
			return d, fmt.Errorf("%w: %s", ErrChecksum, strings.Join(d.Warnings, " "))
		}
	}
	return d, nil
}

// String formats the data like pg_controldata of release 7.0, without its warnings.
func (d ControlData) String() string {
	var b strings.Builder
	if d.Reform != nil {
		b.WriteString("\n" + controlTitle + "\n\n")
	}
	write := func(row Row) {
		for _, f := range row {
			pad(&b, f.Name+":", controlPad)
			b.WriteString(f.Value + "\n")
		}
	}
	write(rowOf(controlColumns(), &d, d.Extra))
	if d.Reform != nil {
		b.WriteString("\n" + reformTitle + "\n\n")
		write(slices.DeleteFunc(rowOf(reformColumns(), d.Reform, nil), func(f Field) bool { return f.Name == "Recovery instance ID" }))
	}
	return b.String()
}

func uintColumn[T any, U ~uint32 | ~uint64](name string, at func(*T) *U) column[T] {
	return column[T]{name, func(v *T, s string) error {
		n, err := strconv.ParseUint(s, 10, 64)
		if err != nil || uint64(U(n)) != n || strconv.FormatUint(n, 10) != s {
			return errors.New("want a decimal number")
		}
		*at(v) = U(n)
		return nil
	}, func(v *T) string { return strconv.FormatUint(uint64(*at(v)), 10) }}
}

// timeColumn parses a time in the C locale. pg_controldata uses its user's locale; with another
// format only this field is lost, and a warning is added.
func timeColumn(name string, at func(*ControlData) *time.Time) column[ControlData] {
	return column[ControlData]{name, func(d *ControlData, s string) error {
		t, err := time.Parse(time.ANSIC, s)
		if err != nil && s != "" {
			d.Warnings = append(d.Warnings, fmt.Sprintf("%s: %q is not a time in the C locale: run pg_controldata with LC_ALL=C", name, s))
		}
		*at(d) = t
		return nil
	}, func(d *ControlData) string {
		if at(d).IsZero() {
			return ""
		}
		return at(d).Format(time.ANSIC)
	}}
}

func enumColumn[T any, E ~uint8](name string, texts []string, at func(*T) *E) column[T] {
	return column[T]{name, func(v *T, s string) error {
		for i, text := range texts {
			if s == text {
				*at(v) = E(i)
				return nil
			}
		}
		return fmt.Errorf("want one of %q", texts)
	}, func(v *T) string { return texts[min(int(*at(v)), len(texts)-1)] }}
}
