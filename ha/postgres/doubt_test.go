// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// byHand starts the server as an administrator would, without the engine.
func (m *member) byHand(ctx context.Context, t testing.TB, options ...string) {
	t.Helper()
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	info, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	cmd := exec.CommandContext(ctx, filepath.Join(bin.Dir, "postgres"), append([]string{"-D", m.cfg.DataDir}, options...)...)
	cmd.Dir = m.cfg.DataDir
	cmd.Env = []string{"LC_ALL=C"}
	if st := info.Sys().(*syscall.Stat_t); int(st.Uid) != os.Getuid() {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: st.Uid, Gid: st.Gid}}
	}
	var log strings.Builder
	cmd.Stderr = &log
	testkit.Must(t, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGQUIT) // the process may have exited
		var exit *exec.ExitError
		if err := <-ended; err != nil && !errors.As(err, &exit) {
			t.Errorf("by hand: %v", err)
		}
		if t.Failed() {
			t.Logf("by hand:\n%s", log.String())
		}
	})
}
