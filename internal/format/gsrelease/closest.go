// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gsrelease chooses the known release of openGauss whose capabilities apply to a version.
package gsrelease

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

var (
	bare   = regexp.MustCompile(`^(\d+\.\d+)\.(\d{1,3})$`)                  // read-only
	banner = regexp.MustCompile(`openGauss(?:-\S+)? (\d+\.\d+)\.(\d{1,3})`) // read-only
)

// Closest is like [release.Parse], but an unlisted patch release counts as the closest earlier one of its series.
func Closest(text string) (release.Release, error) {
	exact, err := release.Parse(text)
	m := banner.FindStringSubmatch(text)
	if m == nil {
		m = bare.FindStringSubmatch(text)
	}
	if err == nil || m == nil {
		return exact, err
	}
	for patch, _ := strconv.Atoi(m[2]); patch >= 0; patch-- {
		if r, err := release.Parse(fmt.Sprintf("%s.%d", m[1], patch)); err == nil {
			return r, nil
		}
	}
	return release.Unknown, err
}
