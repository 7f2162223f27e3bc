// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

// gaussEntry returns an entry of a file of "gs_basebackup --format=tar".
func gaussEntry(name string, kind byte, content string) []byte {
	header := make([]byte, 2560)
	copy(header, name)
	if header[1080] = kind; kind == '2' {
		copy(header[1081:], content)
		content = ""
	}
	copy(header[1048:], fmt.Sprintf("%011o", len(content)))
	return append(append(header, content...), make([]byte, -len(content)&511)...)
}

func TestGaussTarBackupIsUnpacked(t *testing.T) {
	for _, c := range []struct {
		name, then, failure string
		extra               []byte
	}{
		{name: "plain"},
		{name: "gzip", then: "gzip backup/*"},
		{name: "truncated in a header", then: "truncate -s 3000 backup/1.tar", failure: "is incomplete"},
		{name: "truncated in a file", then: "truncate -s 5122 backup/1.tar", failure: "ends in PG_9.2_1_n/table"},
		{name: "ordinary tar file", then: "tar -cf backup/1.tar live", failure: "not written by gs_basebackup"},
		{name: "link", extra: gaussEntry("base/", '2', "live"), failure: "base is a link"},
		{name: "path outside", extra: gaussEntry("../live/file", '0', "x"), failure: "escapes"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			shell(t, dir, "mkdir backup data live")
			space := append(gaussEntry("PG_9.2_1_n/", '5', ""), gaussEntry("PG_9.2_1_n/table", '0', "rows")...)
			base := bytes.Join([][]byte{
				gaussEntry("tablespace_map", '0', "1 "+dir+"/cold\n2 /source/pg_location/near\n"),
				gaussEntry("pg_tblspc/", '5', ""), // the server leaves pg_location out
				gaussEntry("global/", '5', ""), gaussEntry("global/pg_control", '0', strings.Repeat("\x00", 512)),
				gaussEntry("pg_xlog/", '2', dir+"/live"), gaussEntry("pg_xlog/segment", '0', "wal"), c.extra,
			}, nil)
			for name, content := range map[string][]byte{"base.tar": base, "1.tar": space, "2.tar": space} {
				wants(t, os.WriteFile(filepath.Join(dir, "backup", name), content, 0o600), "")
			}
			shell(t, dir, c.then)
			j := &restore.Job{Restore: ha.Restore{Run: []string{"/bin/cp", "-a", dir + "/backup/.", "."}}, DataDir: dir + "/data", RunDir: dir + "/run",
				Log: zap.NewNop(), Format: walfile.OpenGauss}
			wants(t, j.Do(t.Context(), func(context.Context) error { return nil }), c.failure)
			shell(t, dir, "rmdir live") // nothing was written through the link of the source's WAL directory
			if c.failure == "" {
				shell(t, dir, `grep -q rows cold/PG_9.2_1_n/table; grep -q rows data/pg_location/near/PG_9.2_1_n/table; grep -q wal data/pg_xlog/segment
for id in 1 2; do grep -q rows data/pg_tblspc/$id/PG_9.2_1_n/table; done; [ -s data/global/pg_dw.build ]; [ ! -e data/tablespace_map ]`)
			}
		})
	}
}

func TestRelativeTablespaceOfAPlainBackupIsRelinked(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, `mkdir -p data backup/global backup/pg_tblspc backup/pg_location/near; head -c 100 /dev/zero >backup/global/pg_control
ln -s $PWD/backup/pg_location/near backup/pg_tblspc/1`)
	j := &restore.Job{Restore: ha.Restore{Run: []string{"/bin/cp", "-a", dir + "/backup/.", "."}}, DataDir: dir + "/data", RunDir: dir + "/run",
		Log: zap.NewNop(), Format: walfile.OpenGauss}
	wants(t, j.Do(t.Context(), func(context.Context) error { return nil }), "")
	if got, err := os.Readlink(dir + "/data/pg_tblspc/1"); got != dir+"/data/pg_location/near" {
		t.Errorf("the tablespace is in %q (%v), want it in the restored directory", got, err)
	}
}

// fetchingServer fetches segments as openGauss does, without a shell, and lists them in the file $RECEIVED.
// It exits instead of replaying them.
const fetchingServer = `#!/bin/sh
case "$*" in *-C*) exit 1; esac
line=$(sed -n "s/^restore_command = '\(.*\)'/\1/p" recovery.conf)
for n in 1 2 3 4; do
	name=00000001000000000000000$n
	$(echo "$line" | sed "s/%f/$name/; s,%p,pg_xlog/RECOVERYXLOG,") || { echo "FATAL: exit code $?"; break; }
	mv pg_xlog/RECOVERYXLOG pg_xlog/$name; echo $n >>$RECEIVED
done
exit 1
`

func TestScratchServerNeverReceivesANewTablespace(t *testing.T) {
	for _, c := range []struct {
		name, location string
		before         int // bytes of WAL before the record
		inBackup       bool
		received       string
		failure        string
	}{
		{name: "relative", location: "near", before: 100, received: "1 2", failure: "exit code 1"},
		{name: "first segment", location: "/srv/cold", before: 100},
		{name: "second segment", location: "/srv/cold", before: waltest.SegmentSize, received: "1"},
		{name: "across segments", location: "/srv/" + strings.Repeat("x", 240), before: waltest.SegmentSize - 400, received: "1"},
		{name: "WAL of the backup", location: "/srv/cold", before: 100, inBackup: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			shell(t, dir, `mkdir -p archive backup/global backup/pg_xlog; head -c 100 /dev/zero >backup/global/pg_control
touch received backup/PG_VERSION backup/postgresql.conf`)
			wants(t, os.WriteFile(dir+"/gaussdb", []byte(fetchingServer), 0o700), "")
			b := waltest.New(walfile.OpenGauss)
			b.Change(c.before)
			b.CreateTablespace(c.location)
			b.Commit(waltest.SegmentSize)
			if b.Write(t, dir+"/archive"); c.inBackup {
				b.Write(t, dir+"/backup/pg_xlog")
			}
			records := restore.Records{DataDir: dir + "/data", RunDir: dir + "/run"}
			r := ha.Restore{Run: []string{"/bin/cp", "-a", dir + "/backup/.", "."}, WALCommand: "cat " + dir + "/archive/%f >%p", Env: []string{"RECEIVED=" + dir + "/received"}}
			_, err := restore.Verification{Restore: r, Records: records, Dir: dir, Programs: dir, Format: walfile.OpenGauss}.Run(t.Context())
			wants(t, err, cmp.Or(c.failure, `would write to "`+c.location+`"`))
			received, _ := os.ReadFile(dir + "/received") // created above
			if got := strings.Join(strings.Fields(string(received)), " "); got != c.received {
				t.Errorf("the server received the segments %q, want %q", got, c.received)
			}
			if recorded := records.Read().Failed.At != 0; recorded != (c.failure != "") {
				t.Errorf("a failure was recorded: %t", recorded)
			}
		})
	}
}

func TestRecoveryFileOfProbackupIsRead(t *testing.T) {
	for line, want := range map[string]string{
		"restore_command = 'cp /wal/%f %p'\n":   "cp /wal/%f %p",
		"restore_command = 'cp /wal/%f %p\r\n":  "cp /wal/%f %p",
		"restore_command = 'cp /wal/%f %p\n":    "cp /wal/%f %p", // as gs_probackup 7.0 writes it
		"restore_command = 'cp '/my wal/%f' %p": "cp '/my wal/%f' %p",
	} {
		j := &restore.Job{DataDir: t.TempDir()}
		wants(t, os.WriteFile(j.DataDir+"/recovery.conf", []byte("recovery_target_name = 'x'\n"+line), 0o600), "")
		if got, err := j.RecoverySettings(); err != nil || got["restore_command"] != want || got["recovery_target_name"] != "x" {
			t.Errorf("RecoverySettings of %q = %q, %v; want the command %q and the target x", line, got, err, want)
		}
	}
}
