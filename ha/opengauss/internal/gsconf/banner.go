// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

var banner = regexp.MustCompile(`openGauss(-\S+)? (\d+\.\d+)\.(\d{1,3})`) // read-only

// DialectOf interprets the output of "gaussdb --version". An unlisted release counts as the assumed one, or else as the
// closest earlier release of its series. The error wraps [release.ErrUnknown] if there is neither.
func DialectOf(text string, assumed release.Release) (Dialect, error) {
	r, err := release.Parse(text)
	d := Dialect{Release: cmp.Or(r, assumed), MayKnow: err != nil || r != r.Like(), Unlisted: err != nil}
	if m := banner.FindStringSubmatch(text); m != nil {
		d.Lite, d.MayKnow = m[1] == "-lite", d.MayKnow || m[1] != ""
		for patch, _ := strconv.Atoi(m[3]); patch >= 0 && d.Release == release.Unknown; patch-- {
			d.Release, _ = release.Parse(fmt.Sprintf("%s.%d", m[2], patch))
		}
	}
	if d.Release == release.Unknown {
		return Dialect{}, err
	}
	return d, nil
}
