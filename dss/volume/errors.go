// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"errors"
	"fmt"
	"strings"
)

// Errors that callers can test for with errors.Is. They are always wrapped in an error that gives
// the location.
var (
	// ErrCorrupt is wrapped by every [*CorruptError].
	ErrCorrupt = errors.New("dss/volume: corrupt")
	// ErrNotVolume means that there is no volume header, or that the volume was removed from its
	// group.
	ErrNotVolume = errors.New("dss/volume: not a DSS volume")
	// ErrNoEntry means that the entry volume, which holds the group's metadata, was not provided.
	ErrNoEntry = errors.New("dss/volume: the entry volume of the group is missing")
	// ErrMissingVolume means that the requested data is on a volume that the caller did not provide.
	ErrMissingVolume = errors.New("dss/volume: a volume of the group is missing")
	// ErrUnsupported means that the volume was written by an unknown software version.
	ErrUnsupported = errors.New("dss/volume: unsupported software version")
	// ErrOtherGroup means that a link points to another volume group.
	ErrOtherGroup = errors.New("dss/volume: link to another volume group")
	// ErrLinkLoop means that resolving a path would require following more than 40 links.
	ErrLinkLoop = errors.New("dss/volume: too many links")
)

// Place identifies a location on a volume: an on-disk structure and, optionally, one of its fields.
type Place struct {
	Device    string // the name with which the volume was opened
	Volume    int    // the volume's number in its group; -1 if unknown
	Offset    int64  // byte offset of the structure in the volume
	Structure string // "core control", "file table block", ...
	Field     string // "" for the structure as a whole
}

// String names the place: "/dev/sdb (volume 0) at 512: core control: au_size".
func (p Place) String() string {
	var b strings.Builder
	b.WriteString(p.Device)
	if p.Volume >= 0 {
		fmt.Fprintf(&b, " (volume %d)", p.Volume)
	}
	fmt.Fprintf(&b, " at %d: %s", p.Offset, p.Structure)
	if p.Field != "" {
		b.WriteString(": " + p.Field)
	}
	return b.String()
}

// CorruptError reports invalid content at a place on a volume. It wraps [ErrCorrupt].
type CorruptError struct {
	Place
	Reason string
}

// Error returns a message with the volume, offset, structure, field and reason.
func (e *CorruptError) Error() string { return "dss/volume: " + e.Place.String() + ": " + e.Reason }

// Unwrap returns [ErrCorrupt].
func (e *CorruptError) Unwrap() error { return ErrCorrupt }

// ReadError reports that part of a volume could not be read.
type ReadError struct {
	Place
	Err error // the reader's error, or ErrMissingVolume
}

// Error returns a message with the volume, offset, structure and cause.
func (e *ReadError) Error() string {
	return "dss/volume: " + e.Place.String() + ": " + strings.TrimPrefix(e.Err.Error(), "dss/volume: ")
}

// Unwrap returns the cause.
func (e *ReadError) Unwrap() error { return e.Err }

// NoticeError reports a noteworthy condition that is not damage, such as unapplied redo, an
// unfinished change or a dangling link.
type NoticeError struct {
	Place
	Reason string
}

// Error returns a message with the volume, offset, structure, field and condition.
func (e *NoticeError) Error() string { return "dss/volume: " + e.Place.String() + ": " + e.Reason }

// Severity distinguishes damage from conditions that are only noteworthy.
type Severity int

const (
	// Warning means that the data is readable but in an unexpected state.
	Warning Severity = iota + 1
	// Fault means that something cannot be read or cannot be trusted.
	Fault
)

// String returns "warning" or "fault".
func (s Severity) String() string {
	switch s {
	case Warning:
		return "warning"
	case Fault:
		return "fault"
	}
	return fmt.Sprintf("Severity(%d)", int(s))
}

// Finding is a problem in a volume group.
type Finding struct {
	Severity Severity
	Path     string // the affected file or directory, if any, as "+group/dir/file"
	Backup   bool   // the structure's backup copy is valid and is used instead
	Err      error  // a [*CorruptError], [*ReadError] or [*NoticeError]
}

// where returns a key that identifies the same finding in different passes. The key omits the
// reason text, which may contain numbers that change between passes.
func (f Finding) where() string {
	if corrupt, ok := errors.AsType[*CorruptError](f.Err); ok {
		return f.Path + " " + corrupt.Place.String()
	}
	return f.String()
}

// String returns the finding in one line.
func (f Finding) String() string {
	var b strings.Builder
	b.WriteString(f.Severity.String() + ": ")
	if f.Path != "" {
		b.WriteString(f.Path + ": ")
	}
	b.WriteString(strings.TrimPrefix(f.Err.Error(), "dss/volume: "))
	if f.Backup {
		b.WriteString("; the backup copy is used")
	}
	return b.String()
}
