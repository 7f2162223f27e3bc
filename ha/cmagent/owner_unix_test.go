// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package cmagent_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRootGivesTheSocketToTheOwnerOfItsDirectory(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root to change the owner of a file")
	}
	nobody := atomicfile.Owner{UID: 65534, GID: 65534, Set: true}
	h := newHost(t, newStore(t), 6001)
	h.stop()
	testkit.Must(t, os.Chown(filepath.Dir(h.path), nobody.UID, nobody.GID))
	h.start(6001)
	for _, path := range []string{h.path, h.path + ".lock"} {
		info, err := os.Stat(path)
		testkit.Must(t, err)
		if got := atomicfile.OwnerOf(info); got != nobody || info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the owner %+v and the mode %v, want %+v and 0600", path, got, info.Mode(), nobody)
		}
	}
}
