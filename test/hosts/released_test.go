// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/test/fixture"
)

// install replaces the program as a package manager does, so that running processes keep the old one.
func (n *newcomer) install(program string) {
	n.Helper()
	n.WriteFile(n.Program+".new", n.ReadFile(program), 0o755)
	n.Must(os.Rename(n.Program+".new", n.Program))
}

// TestStoredDataOfTheNewestRelease lets that release write the member files, certificates, store and backup
// repository of a cluster. This version must use all of them, and the release must accept the result.
func TestStoredDataOfTheNewestRelease(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	releases := version.Releases()
	released := fixture.Released(t, releases[len(releases)-1].Commit, "cmd/gausskit")
	current := n.Path("current")
	n.Must(os.Link(n.Program, current))

	n.install(released)
	n.writeFiles("")
	n.enter(n.Hosts[0], "install -d -o postgres /mnt/backup")
	n.addKeys(n.Replace(n.example(repositoryManual, "location: /mnt"), "14d", "14d, verify: off"))
	n.Boot(n.Hosts...)
	before := n.awaitBackups(1)
	n.healthy(n.Hosts...)
	n.query("CREATE TABLE steps (); INSERT INTO steps DEFAULT VALUES")

	for i, program := range []string{current, released} {
		n.install(program)
		for _, h := range n.Hosts {
			n.Restart(h)
			n.healthy(n.Hosts...)
		}
		n.metrics(n.standby()) // verifies the member's certificate with the release's authority
		n.enter(n.Hosts[0], "gausskit switchover")
		n.query("INSERT INTO steps DEFAULT VALUES")
		if got, want := n.query("SELECT count(*) FROM steps"), fmt.Sprint(i+2); got != want {
			t.Errorf("under %s, the table has %s rows, want %s", program, got, want)
		}
		n.enter(n.awaitFullRedundancy(), "gausskit backup")
		after := n.awaitBackups(len(before.Backups) + 1)
		for _, old := range before.Backups {
			if !slices.ContainsFunc(after.Backups, func(b member.StoredBackup) bool { return b.Label == old.Label }) {
				t.Errorf("under %s, the list %+v lacks the backup %s", program, after.Backups, old.Label)
			}
		}
		before = after
		n.healthy(n.Hosts...)
	}
}
