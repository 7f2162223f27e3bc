// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package member

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// directoryOfNobody returns a directory that belongs to the user nobody.
func directoryOfNobody(t *testing.T) (string, engine.Account) {
	account, err := engine.FindAccount("nobody", "PostgreSQL")
	if err != nil || os.Getuid() != 0 {
		t.Skipf("needs root and the user nobody: %v", err)
	}
	dir, err := os.MkdirTemp("/tmp", "member") // TMPDIR may not allow programs
	if err == nil {
		err = os.Chown(dir, account.Owner.UID, account.Owner.GID)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir, account
}

func TestRootRunsTheUsersProgramsAsThatUser(t *testing.T) {
	dir, account := directoryOfNobody(t)
	script := "#!/bin/sh\necho $(id -u) $GAUSSKIT_TOKEN >>$0.log\necho 'postgres (PostgreSQL) 15.8'\n"
	for _, name := range []string{"postgres", "psql", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":/usr/bin:/bin")
	t.Setenv("GAUSSKIT_TOKEN", "of root")
	c, err := Parse("member.yaml", fmt.Appendf(nil, "%sdataDir: %s/data\nserver: {osUser: nobody}", plainMember, dir))
	if err == nil {
		_, err = c.sqlClient().query(t.Context(), "SELECT 1")
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"postgres", "psql"} {
		if got, want := contentOf(t, dir+"/"+name+".log"), fmt.Sprintln(account.Owner.UID); got != want {
			t.Errorf("%s has recorded the user and token %q, want %q", name, got, want)
		}
	}
}

// The program belongs to root, but server.env can name libraries of the server's user.
func TestRootAsksForTheVersionAsTheServersUser(t *testing.T) {
	libraries, account := directoryOfNobody(t)
	dir, _ := directoryOfNobody(t)
	testkit.Must(t, os.Chown(dir, 0, 0), os.Chmod(dir, 0o755))
	script := "#!/bin/sh\nid -u >$LD_LIBRARY_PATH/user\necho 'postgres (PostgreSQL) 15.8'\n"
	for _, name := range []string{"postgres", "psql", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} {
		testkit.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755))
	}
	t.Setenv("PATH", dir+":/usr/bin:/bin")
	const keys = "%sdataDir: %s/data\nserver: {osUser: nobody, env: {LD_LIBRARY_PATH: %[2]s}}"
	c, err := Parse("member.yaml", fmt.Appendf(nil, keys, plainMember, libraries))
	testkit.Must(t, err)
	_, err = c.host().findServer(t.Context())
	testkit.Must(t, err)
	if got, want := contentOf(t, libraries+"/user"), fmt.Sprintln(account.Owner.UID); got != want {
		t.Errorf("postgres --version has run as the user %q, want %q", got, want)
	}
}

func TestRootCreatesNoSecretThroughTheUsersLink(t *testing.T) {
	dir, account := directoryOfNobody(t)
	d, ofRoot := secretsBeside(dir+"/member.yaml"), t.TempDir()
	d.owner = account.Owner
	if err := errors.Join(os.Chmod(filepath.Dir(ofRoot), 0o755), os.Chmod(ofRoot, 0o755), os.Symlink(ofRoot, d.path)); err != nil {
		t.Fatal(err)
	}
	err := d.provide(d.file(monitorTokenName), randomSecret)
	if created, _ := os.ReadDir(ofRoot); !errors.Is(err, os.ErrPermission) || len(created) > 0 {
		t.Errorf("provide() = %v and has created %v, want a refusal", err, created)
	}
	if err := errors.Join(os.Remove(d.path), d.provide(d.file(monitorTokenName), randomSecret)); err != nil {
		t.Errorf("without the link, provide() = %v", err)
	}
}

func TestOwnQueriesIgnoreTheShellAndTheClustersTimeout(t *testing.T) {
	dir, _ := directoryOfNobody(t)
	for _, name := range []string{"postgres", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} {
		testkit.Must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho 'postgres (PostgreSQL) 15.8'\n"), 0o755))
	}
	testkit.Must(t, os.WriteFile(filepath.Join(dir, "psql"), []byte("#!/bin/sh\necho \"$PGSERVICE$PGHOSTADDR$LC_ALL $PGOPTIONS\"\n"), 0o755))
	for _, name := range []string{"PGSERVICE", "PGHOSTADDR", "PGOPTIONS", "LC_ALL"} {
		t.Setenv(name, "of_the_shell")
	}
	c, err := Parse("member.yaml", fmt.Appendf(nil, "%sdataDir: %[2]s/data\nserver: {osUser: nobody, programs: %[2]s}", plainMember, dir))
	testkit.Must(t, err)
	const want = "C -c statement_timeout=0 -c search_path=pg_catalog"
	if got, err := c.sqlClient().query(t.Context(), "SELECT 1"); got != want {
		t.Errorf("psql got the variables %q (%v), want %q", got, err, want)
	}
}
