// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package archive

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestOnlyANewArchiveMayFailBriefly(t *testing.T) {
	const notReady = restore.ExitArchiveNotReady
	dir := t.TempDir()
	k := &Keeper{DataDir: dir}
	script, segment := filepath.Join(dir, "archive.sh"), filepath.Join(dir, "000000010000000000000001")
	testkit.Must(t, os.WriteFile(segment, nil, 0o600), os.WriteFile(script, []byte("echo the cause >&2; exit $1"), 0o600))
	now := time.Unix(1_800_000_000, 0)
	for i, round := range []struct {
		after  time.Duration // since the previous round
		status string
		warns  bool
	}{
		{0, notReady, false},
		{notReadyPatience - time.Second, notReady, false},
		{time.Second, notReady, true},
		{time.Second, "0", false},
		{time.Hour, notReady, false},
		{time.Second, "1", true},
		{time.Second, notReady, true},
	} {
		now = now.Add(round.after)
		k.report(k.store(t.Context(), Settings{Command: "/bin/sh archive.sh " + round.status}, segment, true), now)
		if text := k.warning.Text; (text != "") != round.warns || (round.warns && !strings.Contains(text, "the cause")) {
			t.Errorf("round %d with the exit status %s: the warning is %q, want one with the cause: %v", i, round.status, text, round.warns)
		}
	}
}
