// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"cmp"
	"regexp"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/gsrelease"
)

var banner = regexp.MustCompile(`openGauss(-\S+)? \d+\.\d+\.\d`) // read-only

// DialectOf interprets the output of "gaussdb --version". An unlisted release counts as the assumed one, or else as the
// closest earlier release of its series. The error wraps [release.ErrUnknown] if there is neither.
func DialectOf(text string, assumed release.Release) (Dialect, error) {
	r, err := release.Parse(text)
	d := Dialect{Release: cmp.Or(r, assumed), MayKnow: err != nil || r != r.Like(), Unlisted: err != nil}
	if m := banner.FindStringSubmatch(text); m != nil {
		d.Lite, d.MayKnow = m[1] == "-lite", d.MayKnow || m[1] != ""
	}
	if d.Release == release.Unknown {
		if d.Release, err = gsrelease.Closest(text); err != nil {
			return Dialect{}, err
		}
	}
	return d, nil
}
