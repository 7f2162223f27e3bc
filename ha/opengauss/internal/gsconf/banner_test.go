// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func FuzzDialectOf(f *testing.F) {
	for name, want := range map[string]release.Release{
		"openGauss 6.0.5": release.V603, "openGauss 5.0.4": release.V503, "openGauss 3.0.5B009": release.V305, "openGauss 7.0.12": release.V700,
		"openGauss-lite 5.0.3": release.V503, "openGauss-finance 6.0.9": release.V603, "openGauss-lite 7.0.0-RC1": release.V700RC1,
		"openGauss 8.0.0": release.Unknown, "MogDB 5.0.7": release.Unknown,
	} {
		text := "gaussdb (" + name + " build 89d144c2) compiled at 2024-07-31"
		if d, err := gsconf.DialectOf(text, release.Unknown); d.Release != want {
			f.Errorf("DialectOf(%q) = %+v, %v; want %s", text, d, err, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, err := gsconf.DialectOf(text, release.Unknown); (err != nil) != (d.Release == release.Unknown) {
			t.Errorf("DialectOf(%q) = %+v, %v; want either a release or an error", text, d, err)
		}
	})
}
