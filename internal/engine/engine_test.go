// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

func TestSyncGrammar(t *testing.T) {
	opengauss, postgres := engine.SyncGrammar{}, engine.SyncGrammar{Doubled: true}
	for _, c := range []struct {
		grammar engine.SyncGrammar
		value   string
		k       int
		names   string // separated by spaces; "" if the value is rejected
	}{
		{opengauss, `ANY 2 ("m-1", m2 ,M3)`, 2, "m-1 m2 M3"},
		{opengauss, `any 2 (m1,m2)`, 2, "m1 m2"},
		{opengauss, `m1,m2`, 1, "m1 m2"},
		{opengauss, `"a""b"`, 0, ""}, // two names without a comma
		{postgres, `First 1 (m1)`, 1, "m1"},
		{postgres, `"first" 1 (m1)`, 0, ""},
		{postgres, `2("a""b",m2)`, 2, `a"b m2`},
		{postgres, `"a""`, 0, ""},
		{postgres, `*`, 0, ""},
		{postgres, `ANY 1 (m1,)`, 0, ""},
		{postgres, `ANY 0 (m1)`, 0, ""},
	} {
		var names []string
		k, err := c.grammar.Parse(c.value, func(name string) error {
			names = append(names, name)
			return nil
		})
		if c.names == "" && err == nil || c.names != "" && (err != nil || k != c.k || strings.Join(names, " ") != c.names) {
			t.Errorf("%s: %d of %q, %v; want %d of %q, or an error for none", c.value, k, names, err, c.k, c.names)
		}
	}
	refused := errors.New("no member")
	if _, err := postgres.Parse("m1", func(string) error { return refused }); !errors.Is(err, refused) {
		t.Error(err)
	}
}

func TestEntries(t *testing.T) {
	dir := t.TempDir()
	want := func(path string, lost bool, state ha.DataState, count int) {
		t.Helper()
		names, got, err := engine.Entries(path, func() bool { return lost })
		if err != nil || got != state || len(names) != count {
			t.Errorf("%q, %v, %v; want %d names, %v", names, got, err, count, state)
		}
	}
	want(filepath.Join(dir, "none"), true, ha.DataNone, 0)
	want(dir, true, ha.DataNone, 0)
	if err := os.Mkdir(filepath.Join(dir, engine.LostFound), 0o700); err != nil {
		t.Fatal(err)
	}
	want(dir, true, ha.DataNone, 0)
	want(dir, false, ha.DataUnknown, 1)
	file := filepath.Join(dir, "file")
	if err := atomicfile.Write(file, []byte("x"), 0o600, atomicfile.Owner{}); err != nil {
		t.Fatal(err)
	}
	want(dir, true, ha.DataUnknown, 1)
	want(file, true, ha.DataForeign, 0)
}

func TestResolvesWithin(t *testing.T) {
	volume, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
	if err := os.Symlink(volume, data); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{volume + "/not/yet": true, data + "/x": true, volume + ".run": false, data + ".run": false} {
		if got := engine.ResolvesWithin(data, path); got != want {
			t.Errorf("ResolvesWithin(%s, %s) = %t, want %t", data, path, got, want)
		}
	}
}

// TestMarkersOfEarlierReleases verifies that marker files written by earlier releases can still be
// read, for both engines.
func TestMarkersOfEarlierReleases(t *testing.T) {
	path := filepath.Join(t.TempDir(), "unserved")
	for text, want := range map[string]engine.Birth{
		`{"systemId":"7290","checkpoint":"0/2000028","timeline":1}` + "\n": {SystemID: "7290", Checkpoint: 0x2000028, Timeline: 1},
		`{"systemId":"7290","checkpoint":"0/2000028"}` + "\n":              {SystemID: "7290", Checkpoint: 0x2000028},
		`{"systemId":"0","checkpoint":"0/2000028"}`:                        {},
		`{`: {},
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, ok := engine.ReadBirth(path)
		if ok != (want != engine.Birth{}) || ok && got != want {
			t.Errorf("%s is read as %+v, %v", text, got, ok)
		}
		if written, err := got.Text(); ok && (err != nil || written+"\n" != text) {
			t.Errorf("%s is written as %s, %v", text, written, err)
		}
	}
}

func TestPollErrorNamesTheCondition(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	tries := 0
	err := engine.Poll(ctx, time.Microsecond, "the server", func() (bool, error) {
		if tries++; tries == 3 {
			cancel(errors.New("the operation was preempted by a request to stop the server"))
		}
		return false, nil
	})
	if !ha.Uncertain(err) || !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "waiting for the server: the operation was preempted by a request to stop the server") {
		t.Errorf("after %d tries: %v", tries, err)
	}
}
