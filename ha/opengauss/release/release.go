// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package release

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// ErrUnknown is the error for a version that is not in the table.
var ErrUnknown = errors.New("release: unknown release of openGauss")

// Release is one release of openGauss. The zero value is Unknown. The numeric values have no
// meaning and should not be compared for order.
type Release uint8

// The releases, in version order.
const (
	Unknown Release = iota
	V210            // 2.1.0
	V300            // 3.0.0
	V301            // 3.0.1
	V302            // 3.0.2
	V303            // 3.0.3
	V305            // 3.0.5
	V306            // 3.0.6
	V310            // 3.1.0
	V311            // 3.1.1
	V500            // 5.0.0
	V501            // 5.0.1
	V502            // 5.0.2
	V503            // 5.0.3
	V510            // 5.1.0
	V600RC1         // 6.0.0-RC1
	V600            // 6.0.0
	V601            // 6.0.1
	V602            // 6.0.2
	V700RC1         // 7.0.0-RC1
	V700RC2         // 7.0.0-RC2
	numDescribed
)

// These releases are newer than this package's capability tables. Each is treated like an earlier
// release; see [Release.Like].
const (
	V505    = numDescribed + iota // 5.0.5
	V511                          // 5.1.1
	V603                          // 6.0.3
	V700RC3                       // 7.0.0-RC3
	V700                          // 7.0.0
	numReleases
)

var names = [numReleases]string{
	"unknown", "2.1.0", "3.0.0", "3.0.1", "3.0.2", "3.0.3", "3.0.5", "3.0.6", "3.1.0", "3.1.1", "5.0.0",
	"5.0.1", "5.0.2", "5.0.3", "5.1.0", "6.0.0-RC1", "6.0.0", "6.0.1", "6.0.2", "7.0.0-RC1", "7.0.0-RC2",
	"5.0.5", "5.1.1", "6.0.3", "7.0.0-RC3", "7.0.0",
}

// like maps V505 and each following constant to the release that [Release.Like] returns for it.
var like = [numReleases - numDescribed]Release{V503, V510, V602, V700RC2, V700RC2}

// Like returns the release whose capabilities and parameters are assumed for r. This is normally r
// itself. If r is too new to be in this package's tables, Like returns the closest earlier release
// that is, so features introduced in r are not detected. [Release.Can] and [Set.Has] call Like
// automatically.
func (r Release) Like() Release {
	if r >= numDescribed && r < numReleases {
		return like[r-numDescribed]
	}
	return r
}

// String returns the version, "7.0.0-RC2" for instance.
func (r Release) String() string { return enum.Name(r, names[:]) }

// MarshalText returns the same text as String.
func (r Release) MarshalText() ([]byte, error) {
	if r >= numReleases {
		return nil, fmt.Errorf("%w: %s", ErrUnknown, r)
	}
	return []byte(r.String()), nil
}

// UnmarshalText parses the text that String returns.
func (r *Release) UnmarshalText(text []byte) error {
	if string(text) == names[Unknown] {
		*r = Unknown
		return nil
	}
	got, err := Parse(string(text))
	if err != nil {
		return err
	}
	*r = got
	return nil
}

// Parse parses a version as opengauss_version() returns it, or the banner that version() and
// "gaussdb --version" print: "(openGauss 7.0.0-RC2 build ...)". The error wraps [ErrUnknown] if the
// version is not in the table; the nearest release is not substituted.
func Parse(text string) (Release, error) {
	version := strings.TrimSpace(text)
	if _, after, ok := strings.Cut(text, "openGauss"); ok {
		_, after, _ = strings.Cut(after, " ") // skips an edition, as in openGauss-lite
		version, _, _ = strings.Cut(after, " ")
		version = strings.TrimRight(version, ")")
	}
	if i := slices.Index(names[:], version); i > int(Unknown) {
		return Release(i), nil
	}
	return Unknown, fmt.Errorf("%w: %q: want one of %s", ErrUnknown, version, strings.Join(names[1:], ", "))
}

// Latest returns the newest release whose capabilities are known to this package.
func Latest() Release { return numDescribed - 1 }

// All yields every release whose capabilities are known to this package, in version order.
func All() iter.Seq[Release] { return all.All() }

// Set is a set of releases whose capabilities are known to this package. Bit n represents the
// release with the value n.
type Set uint32

const all Set = 1<<numDescribed - 2 // all but Unknown

// Of returns the set of the given releases. A release that is too new for this package's capability
// tables is replaced by the result of [Release.Like].
func Of(releases ...Release) Set {
	var s Set
	for _, r := range releases {
		s |= 1 << r.Like()
	}
	return s & all
}

// Has reports whether r.Like() is in the set.
func (s Set) Has(r Release) bool { return s&all&(1<<r.Like()) != 0 }

// All yields the releases in the set, in version order.
func (s Set) All() iter.Seq[Release] {
	return func(yield func(Release) bool) {
		for r := Unknown + 1; r < numDescribed; r++ {
			if s.Has(r) && !yield(r) {
				return
			}
		}
	}
}

// String lists the releases, with consecutive ones as a range: "2.1.0, 5.0.0..6.0.2".
func (s Set) String() string {
	var parts []string
	for r := Unknown + 1; r < numDescribed; r++ {
		if !s.Has(r) {
			continue
		}
		last := r
		for last+1 < numDescribed && s.Has(last+1) {
			last++
		}
		part := r.String()
		if last > r {
			part += ".." + last.String()
		}
		parts = append(parts, part)
		r = last
	}
	return strings.Join(parts, ", ")
}
