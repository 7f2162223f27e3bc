// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package privilege_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

func TestRootDoesNotFollowAUsersLinks(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	dir, user := t.TempDir(), atomicfile.Owner{UID: 65534, GID: 65534, Set: true}
	home := dir + "/home"
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755), os.Mkdir(home, 0o700), os.Chown(home, user.UID, user.GID),
		os.WriteFile(dir+"/private", nil, 0o640), os.WriteFile(dir+"/public", nil, 0o644), os.WriteFile(home+"/copied", nil, 0o600),
		os.Symlink("../private", home+"/private"), os.Symlink(dir, home+"/up"), os.Symlink("home", dir+"/alias")); err != nil {
		t.Fatal(err)
	}
	read := func(path string) error {
		_, err := os.ReadFile(path)
		return err
	}
	for name, want := range map[string]error{
		"private": nil, "home/copied": nil, "alias/copied": nil, "home/up/public": nil, "home/missing": fs.ErrNotExist,
		"home/private": fs.ErrPermission, "home/up/private": fs.ErrPermission, "alias/private": fs.ErrPermission,
	} {
		if err := privilege.Pin(dir+"/"+name, read); !errors.Is(err, want) {
			t.Errorf("reading %s: got %v, want %v", name, err, want)
		}
	}
	private := func() error { return read(dir + "/private") }
	err := privilege.In(home, user, func() error {
		other := make(chan error)
		go func() { other <- private() }()
		if err := errors.Join(<-other, privilege.In(dir, user, private)); err != nil {
			t.Errorf("another goroutine, or a call for root's directory, is restricted: %v", err)
		}
		return private()
	})
	if after := private(); !errors.Is(err, fs.ErrPermission) || after != nil {
		t.Errorf("reading root's file: got %v and afterwards %v, want it denied only during the call", err, after)
	}
}
