// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package version

import (
	"runtime/debug"
	"testing"
)

func TestRecorded(t *testing.T) {
	program := debug.Module{Path: "example.org/program", Version: "v9.0.0"}
	for want, info := range map[string]*debug.BuildInfo{
		"v1.0.0": {Main: debug.Module{Path: module, Version: "v1.0.0"}},
		"v1.1.0": {Main: program, Deps: []*debug.Module{{Path: module, Version: "v1.1.0"}}},
		"v1.2.0": {Main: program, Deps: []*debug.Module{{Path: module, Version: "v1.1.0", Replace: &debug.Module{Version: "v1.2.0"}}}},
		"":       {Main: program},
	} {
		if got := recorded(info); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNumbered(t *testing.T) {
	for recorded, want := range map[string]string{
		"":                                   "v0.5.0-dev",
		"(devel)":                            "v0.5.0-dev",
		"v0.5.0":                             "v0.5.0",
		"v0.5.0-rc.1":                        "v0.5.0-rc.1",
		"v0.0.0-20270102030405-0123456789ab": "v0.5.0-dev.20270102030405-0123456789ab",
		"v0.4.1-0.20270102030405-0123456789ab+dirty": "v0.5.0-dev.20270102030405-0123456789ab+dirty",
	} {
		if got := numbered(recorded, "0.5.0"); got != want {
			t.Errorf("numbered(%q) = %q, want %q", recorded, got, want)
		}
	}
}
