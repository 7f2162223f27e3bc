// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

func simFile(t *testing.T, text string) cmagent.SimFile {
	t.Helper()
	f := cmagent.SimFile{Path: filepath.Join(t.TempDir(), "cm_config.ini")}
	if err := os.WriteFile(f.Path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return f
}

// TestFailoverThroughTheSimulationFile simulates a failed primary in the same way as openGauss's own tests: it first
// updates the set of online instances, and then changes the leader.
func TestFailoverThroughTheSimulationFile(t *testing.T) {
	f := simFile(t, "# of the tests\nREFORMER_ID = 0\nBITMAP_ONLINE=3\n")
	if err := f.Lead(1); err == nil || !strings.Contains(err.Error(), "instance 0 is the leader") {
		t.Errorf("a second leader: %v; want an error with \"instance 0 is the leader\"", err)
	}
	if err := f.Leave(0); err != nil {
		t.Fatal(err)
	}
	if err := f.Lead(0); !errors.Is(err, cmagent.ErrOffline) {
		t.Errorf("Lead of one that is gone: %v", err)
	}
	if err := f.Lead(1); err != nil {
		t.Fatal(err)
	}
	// The database kernel moves the primary on its own, and writes the file in its own format.
	if err := os.WriteFile(f.Path, []byte("# of the tests\nREFORMER_ID=1\nBITMAP_ONLINE=2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := f.Join(0); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(f.Path)
	if err != nil || string(got) != "# of the tests\nREFORMER_ID=1\nBITMAP_ONLINE = 3\n" {
		t.Errorf("file after the failover = %q, %v; want REFORMER_ID 1, BITMAP_ONLINE 3 and the comment kept", got, err)
	}
}

// TestSimFileIsRewrittenConcurrently makes the database kernel move the primary while an instance
// joins. The file must contain both changes, and no error may occur.
func TestSimFileIsRewrittenConcurrently(t *testing.T) {
	f := simFile(t, "REFORMER_ID = 0\nBITMAP_ONLINE = 3\n")
	rewrites := 0
	join := func(s *cmagent.SimState) error {
		if rewrites++; rewrites == 1 {
			if err := os.WriteFile(f.Path, []byte("REFORMER_ID = 1\nBITMAP_ONLINE = 3\n"), 0o600); err != nil {
				return err
			}
		}
		s.Online |= 4
		return nil
	}
	if err := f.Change(2, join); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(f.Path); err != nil || string(got) != "REFORMER_ID = 1\nBITMAP_ONLINE = 7\n" {
		t.Errorf("file after the change = %q, %v; want REFORMER_ID 1 and BITMAP_ONLINE 7", got, err)
	}
	// A file that keeps changing must cause an error, not an endless loop.
	never := func(s *cmagent.SimState) error {
		rewrites++
		s.Online |= 8
		return os.WriteFile(f.Path, fmt.Appendf(nil, "# %d\nREFORMER_ID = 1\nBITMAP_ONLINE = 7\n", rewrites), 0o600)
	}
	if err := f.Change(3, never); !errors.Is(err, atomicfile.ErrChanged) {
		t.Errorf("a file that never rests: %v", err)
	}
}

func TestInvalidSimFiles(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "REFORMER_ID is missing",
		"REFORMER_ID = 0\n":                    "BITMAP_ONLINE is missing",
		"REFORMER_ID = 64\nBITMAP_ONLINE = 1":  "line 1: REFORMER_ID",
		"REFORMER_ID = 0\nBITMAP_ONLINE = 0x3": "line 2: BITMAP_ONLINE",
		"REFORMER_ID = 0\nBITMAP_ONLINE = 3\nVERSION_ONLINE = 1\n": "line 3: VERSION_ONLINE",
		"REFORMER_ID = 0\nREFORMER_ID = 0\nBITMAP_ONLINE = 3\n":    "line 2: REFORMER_ID appears twice",
		"REFORMER_ID 0\nBITMAP_ONLINE = 3\n":                       "line 1:",
	} {
		f := simFile(t, text)
		err := f.Join(1)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), f.Path) {
			t.Errorf("%q: %v, want %q and the file's name", text, err, want)
		}
		if got, _ := os.ReadFile(f.Path); string(got) != text {
			t.Errorf("%q became %q; want the same text", text, got)
		}
	}
	if err := simFile(t, "REFORMER_ID=0\nBITMAP_ONLINE=1\n").Join(64); err == nil {
		t.Error("Join accepts instance 64, want at most 63")
	}
}

func FuzzParseSim(f *testing.F) {
	f.Add("REFORMER_ID = 0\nBITMAP_ONLINE = 3\n")
	f.Add("# x\n\nREFORMER_ID=63\r\nBITMAP_ONLINE=18446744073709551615")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := cmagent.ParseSim(text)
		if err != nil {
			return
		}
		again, err := cmagent.ParseSim(s.Format())
		if err != nil || again != s {
			t.Fatalf("%+v is written as %q and read as %+v, %v", s, s.Format(), again, err)
		}
		for _, id := range s.Instances() {
			if !s.Has(id) {
				t.Fatalf("%d is online and is not", id)
			}
		}
		if slices.Contains(s.Instances(), 64) {
			t.Fatal("instance 64")
		}
	})
}
