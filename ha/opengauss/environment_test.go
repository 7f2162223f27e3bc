// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestDirectoryThatIsAFileSystem covers a data directory with a lost+found, which gs_initdb does
// not consider empty. An empty lost+found is removed, but files recovered by a file system repair
// are kept.
func TestDirectoryThatIsAFileSystem(t *testing.T) {
	m := newMembers(t, 1)[0]
	rescued := m.path("lost+found/#12")
	if err := errors.Join(m.Wipe(), os.MkdirAll(rescued, 0o755)); err != nil {
		t.Fatal(err)
	}
	if err := m.engine.Init(t.Context()); err == nil || !strings.Contains(err.Error(), "use a subdirectory") {
		t.Errorf("beside what was rescued: %v", err)
	}
	if err := errors.Join(os.Remove(rescued), m.engine.Init(t.Context())); err != nil {
		t.Fatal(err)
	}
	if o, err := m.engine.Observe(t.Context()); err != nil || o.Data != ha.DataPresent {
		t.Errorf("Observe after Init = %+v, %v; want DataPresent", o, err)
	}
}

// TestEnvironmentIsIgnored verifies that environment variables intended for gsql or psql do not
// break the engine's connections.
func TestEnvironmentIsIgnored(t *testing.T) {
	m := newMembers(t, 1)[0]
	if err := errors.Join(m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}), m.engine.Close()); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{"PGSERVICE": "nowhere", "PGCONNECT_TIMEOUT": "soon", "PGTARGETSESSIONATTRS": "good", "PGSSLROOTCERT": m.path("none.crt")} {
		t.Setenv(name, value)
	}
	m.engine = m.newEngine()
	if o, err := m.engine.Observe(t.Context()); err != nil || !o.Writable {
		t.Errorf("Observe = %+v, %v; want a writable server", o, err)
	}
}
