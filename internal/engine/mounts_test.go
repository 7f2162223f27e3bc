// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/engine"
)

func TestAwaitedMount(t *testing.T) {
	base, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = os.Symlink(base, filepath.Join(base, "link"))
	}
	if err != nil {
		t.Fatal(err)
	}
	const root = "21 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
	for _, c := range []struct{ name, dir, fstab, mounted, want string }{
		{"the directory", "/pg/data", "/dev/sdb /pg/data/ ext4 nofail 0 2", root, "/pg/data"},
		{"a parent", "/pg/data", "/dev/sda1 / ext4\n/dev/sdb\t/pg ext4", root, "/pg"},
		{"mounted", "/pg/data", "/dev/sdb /pg ext4", root + "30 21 8:16 / /pg rw shared:5 - ext4 /dev/sdb rw\n", ""},
		{"another directory", "/pg/data", "/dev/sdb /pg/dat ext4\n/dev/sdc /pg/data2 ext4", root, ""},
		{"a comment and swap", "/pg/data", " #/dev/sdb /pg ext4\n/dev/sdc none swap\n\n", root, ""},
		{"a chroot", "/pg/data", "/dev/sda1 / ext4", "", ""},
		{"a space", "/p g/data", `/dev/sdb /p\040g ext4`, root, "/p g"},
		{"a mounted space", "/p g/data", `/dev/sdb /p\040g ext4`, `30 21 8:16 / /p\040g rw - ext4 /dev/sdb rw`, ""},
		{"a linked data directory", base + "/link/pg/data", "/dev/sdb " + base + "/pg ext4", root, base + "/pg"},
		{"a linked mount point", base + "/pg/data", "/dev/sdb " + base + "/link/pg ext4", "30 21 8:16 / " + base + "/pg rw - ext4 /dev/sdb rw", ""},
	} {
		if got := engine.AwaitedMount(c.dir, c.fstab, c.mounted); got != c.want {
			t.Errorf("%s: AwaitedMount(%q) = %q, want %q", c.name, c.dir, got, c.want)
		}
	}
}
