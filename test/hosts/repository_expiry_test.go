// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"crypto/sha1"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestSecuredExpiry ages two full backups. The newer one must stay, because the retention period begins after it.
func TestSecuredExpiry(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	n := newSecured(t)
	if n == nil {
		return
	}
	n.writeFiles("")
	n.enter(n.Hosts[0], "install -d -o postgres /mnt/backup")
	n.addKeys(n.Replace(n.example(repositoryManual, "location: /mnt"), "14d", "14d, verify: off"))
	n.Boot(n.Hosts...)
	n.awaitBackups(1)
	n.healthy(n.Hosts...)
	n.enter(n.awaitFullRedundancy(), "gausskit backup --full")
	before := n.awaitBackups(2)
	needed := before.Backups[len(before.Backups)-1].Label
	oldestWAL := n.enter(n.Hosts[0], "ls /mnt/backup/orders/archive/*/*/0*/*.zst | head -n 1")

	info := n.Path("backup/orders/backup/" + before.Name + "/backup.info")
	n.WriteFile(info, ageBackups(n.ReadFile(info)), 0o640)
	n.enter(n.Hosts[0], "find /mnt/backup/orders/archive -name '*.zst' -exec touch -d 2018-01-01 {} +") // a backup is no older than its WAL
	n.addKeys("backupRepository: {retention: 7d}")                                                      // the primary then reads the repository again
	n.Signal(syscall.SIGHUP, n.Hosts...)
	n.Until("a new backup and the expiry", func() bool { return n.awaitBackups(2).Backups[0].Label == needed })
	n.enter(n.Hosts[0], "timeout 60 sh -c 'while [ -e "+oldestWAL+" ]; do sleep 1; done'")
	n.enter(n.awaitFullRedundancy(), "gausskit backup verify")
}

// ageBackups moves the times in a backup.info of pgBackRest back by years. The file's checksum covers its content as JSON.
func ageBackups(text string) string {
	text, _, _ = strings.Cut(text, "[backrest]\nbackrest-checksum")
	text = regexp.MustCompile(`("backup-timestamp-\w+":)\d\d`).ReplaceAllString(text, "${1}15")
	var sections []string
	for section := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		name, values, _ := strings.Cut(section, "\n")
		values = regexp.MustCompile(`(?m)^([^=]+)=`).ReplaceAllString(values, `"$1":`)
		sections = append(sections, fmt.Sprintf("%q:{%s}", strings.Trim(name, "[]"), strings.ReplaceAll(values, "\n", ",")))
	}
	return fmt.Sprintf("%s[backrest]\nbackrest-checksum=\"%x\"\n", text, sha1.Sum([]byte("{"+strings.Join(sections, ",")+"}")))
}
