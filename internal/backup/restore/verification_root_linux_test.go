// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

func TestRootVerifiesWithTheUsersPermissions(t *testing.T) {
	account, err := engine.FindAccount("nobody", "PostgreSQL")
	if err != nil || os.Getuid() != 0 {
		t.Skipf("needs root and the user nobody: %v", err)
	}
	dir := t.TempDir()
	foreign := filepath.Join(dir, scratchPrefix+"of-root")
	v := Verification{Restore: ha.Restore{Run: []string{"/bin/false"}}, Records: Records{RunDir: dir + "/run", Owner: account.Owner}, Account: account, Dir: dir + "/scratch", Progress: io.Discard}
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755), os.Mkdir(v.Dir, 0o755), os.Mkdir(foreign, 0o700)); err != nil {
		t.Fatal(err)
	}
	job := &Job{DataDir: dir, Account: account}
	if err := os.WriteFile(filepath.Join(dir, pidFile), fmt.Appendln(nil, os.Getpid()), 0o600); err != nil || job.signal(0) == nil {
		t.Errorf("a process of root was taken for the temporary server (%v)", err)
	}
	_, err = v.Run(t.Context())
	if left, _ := os.ReadDir(v.Dir); errors.Is(err, os.ErrPermission) || len(left) > 0 {
		t.Errorf("in a configured directory of root: got %v and the entries %v, want a scratch directory that is removed", err, left)
	}
	if err := os.WriteFile(filepath.Join(v.Records.RunDir, verifyLock), []byte(foreign), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = v.Run(t.Context())
	if _, gone := os.Stat(foreign); gone != nil || !errors.Is(err, os.ErrPermission) {
		t.Errorf("with a lock file that names a directory of root: got %v and %v, want a refusal that keeps it", err, gone)
	}
}
