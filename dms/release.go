// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// Release is an openGauss release that supports shared storage. The zero Release means the newest
// one that this package describes. A Release is formatted as opengauss_version() reports it.
// It differs from release.Release of ha/opengauss/release, which also has the releases without shared storage.
type Release uint8

// The supported releases. Their order follows the history of parameter additions and removals.
const (
	Newest  Release = iota // the newest of the releases listed below
	V311                   // 3.1.1, the first with shared storage
	V500                   // 5.0.0
	V501                   // 5.0.1
	V502                   // 5.0.2
	V503                   // 5.0.3
	V510                   // 5.1.0
	V600RC1                // 6.0.0-RC1
	V600                   // 6.0.0
	V601                   // 6.0.1
	V602                   // 6.0.2
	V700RC1                // 7.0.0-RC1
	V700RC2                // 7.0.0-RC2
	numReleases
)

var releaseNames = [numReleases]string{
	"newest", "3.1.1", "5.0.0", "5.0.1", "5.0.2", "5.0.3", "5.1.0", "6.0.0-RC1", "6.0.0", "6.0.1", "6.0.2", "7.0.0-RC1", "7.0.0-RC2",
}

// ParseRelease parses a version such as "6.0.0". A version that is not in the table is an error;
// the nearest release is not substituted.
func ParseRelease(s string) (Release, error) {
	i := slices.Index(releaseNames[:], s)
	if i < 0 {
		return Newest, fmt.Errorf("dms: parse release %q: want one of %s", s, strings.Join(releaseNames[V311:], ", "))
	}
	return Release(i), nil
}

// Releases yields the releases from the oldest to the newest.
func Releases() iter.Seq[Release] {
	return func(yield func(Release) bool) {
		for r := V311; r < numReleases; r++ {
			if !yield(r) {
				return
			}
		}
	}
}

// String returns the version, or "newest" for the zero Release.
func (r Release) String() string { return enum.Name(r, releaseNames[:]) }

// MarshalText implements [encoding.TextMarshaler] and returns the version number.
func (r Release) MarshalText() ([]byte, error) {
	if r >= numReleases {
		return nil, fmt.Errorf("dms: marshal release: %s is not a known release", r)
	}
	return []byte(r.String()), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseRelease].
func (r *Release) UnmarshalText(text []byte) error {
	got, err := ParseRelease(string(text))
	if err != nil {
		return err
	}
	*r = got
	return nil
}

// real returns the newest known release if r is Newest or out of range, and r otherwise.
func (r Release) real() Release {
	if r == Newest || r >= numReleases {
		return numReleases - 1
	}
	return r
}

// since reports whether r is the given release or a later one.
func (r Release) since(first Release) bool { return r.real() >= first }
