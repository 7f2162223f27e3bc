// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package release_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func Example() {
	r, err := release.Parse("(openGauss 6.0.1 build 3c5d2f1a) compiled at 2025-02-14")
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(r, r.Can(release.StartWalReceiver))
	fmt.Println(release.StartWalReceiver.Releases())
	// Output:
	// 6.0.1 true
	// 3.0.6, 6.0.1..7.0.0-RC2
}

func TestParse(t *testing.T) {
	seen := map[string]bool{}
	for r := range release.All() {
		if seen[r.String()] {
			t.Errorf("%s twice; want each release once", r)
		}
		seen[r.String()] = true
		for _, text := range []string{r.String(), " " + r.String() + "\n", "(openGauss " + r.String() + " build 12345678) compiled at",
			"gaussdb (openGauss " + r.String() + ")"} {
			if got, err := release.Parse(text); err != nil || got != r {
				t.Errorf("Parse(%q) = %v, %v; want %v", text, got, err, r)
			}
		}
		b, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		var back release.Release
		if err := json.Unmarshal(b, &back); err != nil || back != r {
			t.Errorf("JSON %s gave %v, %v", b, back, err)
		}
	}
	if !seen[release.Latest().String()] || len(seen) != 20 {
		t.Errorf("%d releases, latest %v", len(seen), release.Latest())
	}
	for _, text := range []string{"", "unknown", "7", "7.0.1", "2.0.0", "PostgreSQL 9.2.4", "5.0.99"} {
		if got, err := release.Parse(text); !errors.Is(err, release.ErrUnknown) || got != release.Unknown {
			t.Errorf("Parse(%q) = %v, %v; want ErrUnknown", text, got, err)
		}
	}
}

// TestNewerThanTheTables verifies that a release that is newer than the tables keeps its own name
// and has the capabilities of the preceding release.
func TestNewerThanTheTables(t *testing.T) {
	for text, want := range map[string]release.Release{
		"(openGauss 7.0.0 build 2397a86f) compiled at 2026-09-23 00:09:53 commit 1003 last mr 9774": release.V700RC2,
		"7.0.0-RC3": release.V700RC2, "6.0.3": release.V602, "5.1.1": release.V510, "5.0.5": release.V503,
		"6.0.1": release.V601,
	} {
		r, err := release.Parse(text)
		if err != nil || !strings.Contains(text, r.String()) || r.Like() != want {
			t.Errorf("%s: %v, like %v, %v; want %v", text, r, r.Like(), err, want)
		}
		var back release.Release
		if b, err := r.MarshalText(); err != nil || back.UnmarshalText(b) != nil || back != r {
			t.Errorf("%s became %s and %v, %v", r, b, back, err)
		}
		for c := release.Capability(0); c.Releases() != 0; c++ {
			if r.Can(c) != want.Can(c) {
				t.Errorf("%s: %s is %v; want the capability of the release that it resembles", r, c, r.Can(c))
			}
		}
		if release.Of(r) != release.Of(want) || !release.Of(want).Has(r) {
			t.Errorf("%s is not in a set with %s", r, want)
		}
	}
	if r := release.Release(200); r.Like() != r || release.Unknown.Like() != release.Unknown {
		t.Error("something unknown is like a release")
	}
}

func FuzzParse(f *testing.F) {
	f.Add("(openGauss 7.0.0-RC2 build 10d38387) compiled at 2025-06-27")
	f.Add("gaussdb (openGauss 5.0.3)")
	f.Add("6.0.1")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := release.Parse(text)
		if err != nil {
			if r != release.Unknown || !errors.Is(err, release.ErrUnknown) {
				t.Errorf("Parse(%q) = %v, %v; want Unknown and ErrUnknown", text, r, err)
			}
			return
		}
		if back, err := release.Parse(r.String()); err != nil || back != r || !strings.Contains(text, r.String()) {
			t.Errorf("%q is %v, read back as %v, %v", text, r, back, err)
		}
	})
}

// TestCapabilities compares the table with the capabilities found in the server sources. Each
// letter represents one release.
func TestCapabilities(t *testing.T) {
	for c, want := range map[release.Capability]string{
		release.StateFileChannel:   "-YYYYYYYYYYYYYYYYYYY",
		release.MainStandby:        "-YYYYYYYYYYYYYYYYYYY",
		release.CrossClusterBuild:  "-YYYYYYYYYYYYYYYYYYY",
		release.BuildCheckMode:     "----------YYYYYYYYYY",
		release.VerifyCommit:       "-------------------Y",
		release.SwitchoverCancel:   "------Y------YYYYYYY",
		release.StartWalReceiver:   "------Y---------YYYY",
		release.DCFFailoverRefused: "-----YY-YYYYYYYYYYYY",
		release.TermLog:            "-YYYYYYYYYYYYYYYYYYY",
		release.HADRStatus:         "-YYYYYYYYYYYYYYYYYYY",
		release.SharedStorage:      "--------YYYYYYYYYYYY",
		release.ReformPage:         "---------YYYYYYYYYYY",
		release.ClusterRunMode:     "----------YYYYYYYYYY",
		release.ReformInfo:         "-------------YYYYYYY",
		release.GucBackupName:      "----YYY-YYYYYYYYYYYY",
		release.RunModeFlag:        "-------------YYYYYYY",
		release.CompatibilityD:     "------------------YY",
		release.DCFElection:        "-YYYYYYYYYYYYYYYYYYY",
		release.DSSStatus:          "---------YYYYYYYYYYY",
		release.DSSCallStats:       "----------YYYYYYYYYY",
		release.DSSGrabLock:        "---------------YYYYY",
		release.DSSLatches:         "-----------------YYY",

		release.DSSStatusWords:      "----------YYYYYYYYYY",
		release.DSSMaintain:         "---------YYYYYYYYYYY",
		release.DSSMaintainShown:    "---------------YYYYY",
		release.DSSOwnHost:          "---------YYYYYYYYYYY",
		release.CrossClusterStorage: "----------YYYYYYY-YY",
	} {
		var got strings.Builder
		for r := range release.All() {
			if r.Can(c) {
				got.WriteByte('Y')
			} else {
				got.WriteByte('-')
			}
		}
		if got.String() != want {
			t.Errorf("%s:\n got %s\nwant %s", c, got.String(), want)
		}
		if release.Unknown.Can(c) || release.Release(200).Can(c) {
			t.Errorf("%s: an unknown release has it", c)
		}
	}
	if release.Capability(200).Releases() != 0 {
		t.Error("an unknown capability has releases")
	}
}

func TestSet(t *testing.T) {
	s := release.Of(release.V300, release.V301, release.V510, release.Unknown)
	if got, want := s.String(), "3.0.0..3.0.1, 5.1.0"; got != want {
		t.Errorf("String() = %q, want %q", got, want)
	}
	if s.Has(release.Unknown) || !s.Has(release.V510) || s.Has(release.V502) {
		t.Error("Has is wrong")
	}
}
