// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository_test

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func setupIn(t *testing.T, dataDir string) repository.Setup {
	dir := filepath.Join(t.TempDir(), "it's 100% $odd")
	testkit.Must(t, os.Mkdir(dir, 0o700))
	return repository.Setup{Location: repository.Location{Path: dir}, Cluster: "orders", Member: repository.Claimant{Address: "h:5432"},
		Days: 1, DataDir: dataDir, RunDir: dir, Port: 1, Env: []string{"PATH=" + os.Getenv("PATH")}}
}

func TestMain(m *testing.M) {
	archiver.Helper()
	os.Exit(m.Run())
}

func TestOpenGaussArchiverUsesTheArchiveAndThePermit(t *testing.T) {
	s := setupIn(t, t.TempDir())
	s.Gauss, s.Archiver = true, archiver.Helper()
	write := func(name, text string) error {
		return os.WriteFile(filepath.Join(s.DataDir, name), []byte(text), 0o600)
	}
	testkit.Must(t, os.Mkdir(filepath.Join(s.DataDir, "global"), 0o700), write("global/pg_control", strings.Repeat("\xf1", 64)),
		write("gausskit.restored", "20260314-101500\r\n"), os.WriteFile(s.ScriptFile(), []byte(s.Tool().Script()), 0o600))
	testkit.Must(t, os.Mkdir(filepath.Join(s.DataDir, "pg_xlog"), 0o700))
	const segment = "000000010000000000000001"
	const path = "pg_xlog/" + segment
	push := func(content string) error {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", s.ScriptFile(), path, segment, "gausskit.restored")
		cmd.Dir = s.DataDir
		return errors.Join(write(path, content), cmd.Run())
	}
	setTerm := func(term byte) error { return write("term_file", string([]byte{term, 0, 0, 0})) }
	notReady := func(err error) bool {
		exit, ok := errors.AsType[*exec.ExitError](err)
		return ok && strconv.Itoa(exit.ExitCode()) == restore.ExitArchiveNotReady
	}
	if err := push("first"); !notReady(err) || s.ArchiveError() == nil {
		t.Fatalf("without an archive, the script returns %v and records %v, want errors", err, s.ArchiveError())
	}
	name, err := s.Archive()
	testkit.Must(t, err, os.MkdirAll(filepath.Join(s.Home().Path, "wal", name), 0o700))
	clone := s
	clone.Member.Address = "another:5432"
	testkit.Must(t, clone.Permit(name, atomicfile.Owner{}))
	if err := push("of a clone"); !notReady(err) || !strings.Contains(s.ArchiveError().Error(), "owns it") {
		t.Fatalf("with the permit of another address, the script returns %v and records %v, want errors", err, s.ArchiveError())
	}
	testkit.Must(t, s.Permit(name, atomicfile.Owner{}), push("first"), push("first"), setTerm(10), push("second"), s.ArchiveError())
	has := func(files, want string) {
		t.Helper()
		read := exec.CommandContext(t.Context(), "/bin/sh", "-c", "gzip -dc "+files)
		read.Dir = s.Home().Path
		if got, err := read.CombinedOutput(); string(got) != want {
			t.Errorf("%s has %q, %v, want %q", files, got, err, want)
		}
	}
	has("replaced/* wal/*/*", "firstsecond")
}

func TestClosedPortIsReportedWithoutTheTool(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	s := setupIn(t, "")
	s.Location.Bucket, s.S3.PathStyle = "backups", true
	s.S3.Host, s.S3.Port, err = net.SplitHostPort(listener.Addr().String())
	testkit.Must(t, err, listener.Close())
	if _, err := s.Tool().List(t.Context()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("List() = %v, want a refused connection", err)
	}
}

func TestArchiveErrorNamesAFullBucket(t *testing.T) {
	s := setupIn(t, "")
	for status, want := range map[string]string{"[500] Internal Server Error": "may be full", "[507] Insufficient Storage": "is full"} {
		output := "ERROR: [104]: archive-push command encountered error(s):\n       repo1: [ServiceError] " + status
		testkit.Must(t, os.WriteFile(s.RunDir+"/archive-error", []byte(output), 0o600))
		if err := s.ArchiveError(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ArchiveError() after %s = %v, want %q", status, err, want)
		}
	}
}
