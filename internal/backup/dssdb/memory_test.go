// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssdb

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// newHome creates a DSS_HOME with the given dss_inst.ini.
func newHome(t *testing.T, inst string) string {
	t.Helper()
	home := t.TempDir()
	file := dss.InstPath(home)
	testkit.Must(t, os.MkdirAll(filepath.Dir(file), 0o700))
	testkit.Must(t, os.WriteFile(file, []byte(inst), 0o600))
	return home
}

func TestOnlyTheSameKeyAndInstanceConflict(t *testing.T) {
	attached := map[uint32]int{0x26010001: 501, 0x26010046: 501, 0x01000001: 502}
	for inst, want := range map[string]string{
		"INST_ID=1\n_SHM_KEY=38\n": "process 501",
		"INST_ID=0\n":              "process 502", // the default key
		"INST_ID=0\n_SHM_KEY=38\n": "",
		"INST_ID=1\n_SHM_KEY=39\n": "",
		"INST_ID=1\n_SHM_KEY=65\n": "dssserver configuration",
	} {
		err := checkMemory(newHome(t, inst), attached)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("with %q, checkMemory = %v, want %q", inst, err, want)
		}
	}
	if err := checkMemory(t.TempDir(), nil); err != nil {
		t.Errorf("without other servers, checkMemory = %v, want nil", err)
	}
}

func TestNewInstanceGetsAnUnusedKey(t *testing.T) {
	attached := map[uint32]int{0x40050001: 501, 0x01000001: 502}
	for _, c := range []struct {
		name string
		home string
		hash uint32
		want int
	}{
		{"unused", t.TempDir(), 64 + 9, 10},
		{"used, as is the next", t.TempDir(), 63, 2},
		{"written by an interrupted run, whose server still runs", newHome(t, "INST_ID=5\n_SHM_KEY=64\n"), 9, 64},
	} {
		if got, err := chooseMemoryKey(c.home, c.hash, attached); got != c.want || err != nil {
			t.Errorf("%s: chooseMemoryKey = %d, %v, want %d", c.name, got, err, c.want)
		}
	}
	for key := range uint32(memoryKeys) {
		attached[(key+1)<<24] = 503
	}
	if _, err := chooseMemoryKey(t.TempDir(), 0, attached); !errors.Is(err, errNoMemoryKey) {
		t.Errorf("with all keys in use, the error is %v, want %v", err, errNoMemoryKey)
	}
}
