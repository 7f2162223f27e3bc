// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package dssdb

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRealServerKeepsItsMemory(t *testing.T) {
	program := os.Getenv("GAUSSKIT_DSSSERVER")
	if program == "" {
		t.Skip("GAUSSKIT_DSSSERVER is not set")
	}
	account, err := engine.FindAccount("", "openGauss", "omm")
	testkit.Must(t, err)
	parent, err := os.MkdirTemp("", "dss") // a volume needs a short path
	testkit.Must(t, err)
	defer os.RemoveAll(parent)
	o := Options{Dir: filepath.Join(parent, "run"), Programs: filepath.Dir(program), Account: account}
	testkit.Must(t, os.Chmod(parent, 0o755), engine.MakeDir(o.Dir, account.Owner))
	o.Log, err = os.Create(filepath.Join(parent, "log"))
	testkit.Must(t, err)
	defer o.Log.Close()

	pool := &Storage{Home: newHome(t, "INST_ID=0\n"), Data: "+data", WAL: "+data"}
	first, err := pool.StartScratch(t.Context(), o)
	testkit.Must(t, err)
	defer first.Stop()
	name, err := readMemoryName(first.Home)
	testkit.Must(t, err)
	ports, err := freeAddresses(1)
	testkit.Must(t, err)
	other := &Storage{Home: newHome(t, fmt.Sprintf("INST_ID=0\nDSS_NODES_LIST=0:%s\n_SHM_KEY=%d\n", ports[0], name.key))}

	if _, err := other.Start(t.Context(), o); !strings.Contains(fmt.Sprint(err), "set a different _SHM_KEY") {
		t.Errorf("a start with the key of a running server returns %v, want a refusal", err)
	}
	if key, err := ChooseMemoryKey(t.TempDir(), uint32(name.key-1)); key == name.key || err != nil {
		t.Errorf("ChooseMemoryKey = %d, %v, want another key than that of the running server", key, err)
	}
	testkit.Must(t, first.Begin(t.Context())) // dsscmd still works
	first.Stop()
	if err := CheckMemory(other.Home); err != nil {
		t.Errorf("after the server has stopped, CheckMemory = %v, want nil", err)
	}
}
