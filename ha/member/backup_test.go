// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/restore"
)

func TestTargetTimesInCommonFormats(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		want := time.UnixMicro(1e15 + random.Int64N(1e15)).In(time.FixedZone("", (random.IntN(25)-12)*3600))
		for _, text := range []string{want.Format(time.RFC3339Nano), want.Format("2006-01-02 15:04:05.999999-07"),
			want.Format("2006-01-02  15:04:05.000000 -0700"), want.UTC().Format("2006-01-02 15:04:05.000000 MST")} {
			if got, err := restore.ParseTime(text); err != nil || !got.Equal(want) {
				t.Fatalf("%q: got %v, %v; want the time in the table", text, got, err)
			}
		}
	}
}

// FuzzTargetTime checks that no accepted text yields the zero time, which means the end of the archive.
func FuzzTargetTime(f *testing.F) {
	f.Add("2026-03-14 09:30+05:30")
	f.Add("0001-01-01T00:00:00Z")
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := restore.ParseTime(text); (err != nil) != got.IsZero() {
			t.Errorf("%q: got %v, %v; want either a value or an error", text, got, err)
		}
	})
}

func TestMistakesInSetupRestore(t *testing.T) {
	for keys, want := range map[string]string{
		"run: [/bin/x], time: 2020-03-14T09:30:00Z":         "<nil>",
		"run: [/bin/x], time: 2020-03-14 09:30:00":          "UTC offset",
		"run: [/bin/x], time: 2020-03-14 09:30:00 CST":      "UTC offset",
		"run: [/bin/x], time: 2920-03-14 09:30:00Z":         "in the future",
		"run: [/bin/x], time: 2020-03-14 09:30Z, name: x":   "setup.restore.name: specify either",
		"run: [/bin/x], time: ''":                           "setup.restore.time: is empty",
		"run: [/bin/x], walCommand: cp":                     "setup.restore.walCommand: want",
		"run: [pgbackrest restore]":                         "absolute path",
		"run: [/bin/pgbackrest, --type=immediate], name: x": "cannot be combined",
		"run: [/bin/x], timeline: 2":                        "<nil>",
		"run: [/bin/x], timeline: 0":                        "setup.restore.timeline: 0: want",
		"name: x":                                           "setup.restore.run: missing",
		"":                                                  "setup.restore.run: missing",
	} {
		_, err := Parse("file", []byte("{cluster: c, name: m, address: 'h:1', dataDir: /d, replication: {password: {env: P}}, setup: {restore: {"+keys+"}}}"))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}
