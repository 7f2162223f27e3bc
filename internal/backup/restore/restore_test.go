// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/filelock"
)

const id = "20260314-101500"

func wants(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || !strings.Contains(fmt.Sprint(err), text) {
		t.Fatalf("got error %v, want %q", err, text)
	}
}

func TestIsolateKeepsOnlyValuesWithTheID(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		given := map[string]string{"archive_mode": "always", "archive_library": []string{"", "$libdir/basic.so"}[random.IntN(2)]}
		names := []string{"archive_command", "archive_dest", "restore_command", "archive_cleanup_command", "recovery_end_command"}
		for _, name := range append(names, "basic.directory") {
			given[name] = []string{"", "/source", "/20250101-000000", "/" + id}[random.IntN(4)]
		}
		got := restore.ID(id).Isolate(given)
		for _, name := range names {
			if (got[name] != "") != (given[name] == "/"+id) {
				t.Fatalf("%s: %v became %v", name, given, got)
			}
		}
		library := given["archive_library"] != "" && given["basic.directory"] == "/"+id
		archives := library || got["archive_command"]+got["archive_dest"] != ""
		if library != (got["archive_library"] != "") || archives != (got["archive_mode"] == "always") || !maps.Equal(restore.ID("").Isolate(given), given) {
			t.Fatalf("%v became %v", given, got)
		}
	}
}

func TestACommandMayReadTheIDFromItsFile(t *testing.T) {
	for command, want := range map[string]bool{
		"cp %p /archive/$(cat gausskit.restored)/%f": true, "push -id-file=/data/gausskit.restored %p": true,
		"push --config /etc/gausskit.restored.conf %p": false, "cp %p /archive/my-gausskit.restored/%f": false,
		"cp %p /archive/gausskit.restored/%f": false,
	} {
		if got := restore.ID(id).Permits(command); got != want {
			t.Errorf("Permits(%q) = %v, want %v", command, got, want)
		}
	}
}

// FuzzReadID checks that a damaged file never makes a restored database look like an ordinary one.
func FuzzReadID(f *testing.F) {
	for _, text := range []string{"", "\n", "%p", id + "\r\n"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		dir := t.TempDir()
		wants(t, os.WriteFile(filepath.Join(dir, restore.IDFile), []byte(text), 0o600), "")
		if got, err := restore.ReadID(dir); err == nil && got.Permits("cp %p /archive/%f") {
			t.Errorf("%q was read as the ID %q", text, got)
		}
	})
}

func TestVerdict(t *testing.T) {
	const (
		fetched = "LOG:  restored log file \"000000010000000000000003\" from archive\n"
		stopped = "LOG:  recovery stopping at restore point \"x\"\n"
		ready   = "LOG:  database system is ready to accept connections\n"
	)
	latest, named := ha.Restore{WALCommand: "cp"}, ha.Restore{WALCommand: "cp", Name: "x"}
	for _, c := range []struct {
		restore   ha.Restore
		log, want string
	}{
		{ha.Restore{}, ready, ""},
		{latest, fetched + ready, ""},
		{latest, "LOG:  restored log file \"00000002.history\" from archive\n" + ready, "fetched no WAL"},
		{latest, fetched + "LOG:  database system is ready to accept read only connections", "stopped during recovery"},
		{latest, "FATAL:  the database system is starting up\nPANIC:  disk full\nLOG:  shut down", "disk full"},
		{named, fetched + stopped + ready, ""},
		{named, fetched + "LOG:  last completed transaction was at log time 09:00\n" + ready, "(last transaction: 09:00)"},
		{named, fetched + "FATAL:  recovery ended before configured recovery target was reached", "before the target recovery_target_name = 'x'"},
	} {
		var r restore.Replay
		for line := range strings.Lines(c.log) {
			r.Scan(line)
		}
		wants(t, r.Verdict(restore.Plan(c.restore, func(string) string { return "" }), nil), c.want)
	}
}

func TestConfiguredTargetReplacesThatOfTheTool(t *testing.T) {
	found := func(name string) string {
		return map[string]string{"recovery_target_lsn": "0/1", "restore_command": "cp"}[name]
	}
	for name, want := range map[string]string{"": "map[recovery_target_lsn:0/1 restore_command:cp]", "x": "map[recovery_target_name:x restore_command:cp]"} {
		if got := fmt.Sprint(restore.Plan(ha.Restore{Name: name}, found)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestPgBackRestErrorsDoNotEndRecovery(t *testing.T) {
	for code, want := range map[int]int{0: 0, 1: 1, 49: 255} {
		j := newJob(t, "true")
		j.WALCommand = fmt.Sprintf("sh -c 'exit %d' # pgbackrest", code)
		plan := j.Plan(func(string) string { return "" })
		wants(t, j.Recover(t.Context(), failingServer(t), plan), "exit status 1") // writes the files that the command needs
		cmd := exec.Command("/bin/sh", "-c", strings.ReplaceAll(plan["restore_command"], "%f", "00000002.history"))
		cmd.Dir = j.DataDir
		if err := cmd.Run(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("exit code %d: got %v, want exit code %d", code, err, want)
		}
	}
}

func newJob(t *testing.T, script string) *restore.Job {
	return &restore.Job{Restore: ha.Restore{Run: []string{"/bin/sh", "-c", script}}, DataDir: t.TempDir(), RunDir: t.TempDir(), Log: zap.NewNop()}
}

func TestFailedRestoreIsNotRepeated(t *testing.T) {
	for script, want := range map[string]string{"echo ERROR: no backup; echo bye; exit 3": "exit status 3: ERROR: no backup", "true": "did not put a database"} {
		j := newJob(t, script)
		wants(t, j.Do(t.Context(), nil), want)
		wants(t, j.Prepare(t.Context()), want)
	}
}

func TestCancelledRestoreCanBeRepeated(t *testing.T) {
	j := newJob(t, "mkdir global; head -c 99 /dev/zero > global/pg_control")
	ctx, cancel := context.WithCancel(t.Context())
	wants(t, j.Do(ctx, func(context.Context) error { cancel(); return ctx.Err() }), "canceled")
	wants(t, j.Prepare(t.Context()), "")

	orphan, err := os.Open(filepath.Join(j.RunDir, "restore.log"))
	wants(t, errors.Join(err, filelock.Try(orphan)), "")
	defer orphan.Close()
	brief, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if j.Prepare(brief) == nil {
		t.Error("a restore may start while a process of the previous one has the log open")
	}
}

func TestDirectoriesOfARunningServerAreRefused(t *testing.T) {
	source, space := t.TempDir(), t.TempDir()
	wants(t, errors.Join(os.Mkdir(source+"/pg_tblspc", 0o700), os.Symlink(space, source+"/pg_tblspc/1")), "")
	t.Chdir(source) // a server runs in its data directory
	for _, link := range []string{"mkdir pg_tblspc; ln -s %s pg_tblspc/1", "echo 1 %s > tablespace_map"} {
		j := newJob(t, "mkdir global; head -c 99 /dev/zero > global/pg_control; "+fmt.Sprintf(link, space))
		wants(t, j.Do(t.Context(), nil), "another server on this host")
	}
}

// A file-level backup keeps the links of a database that was spread over disks by hand.
func TestOtherLinksIntoTheSourceAreRefused(t *testing.T) {
	for _, name := range []string{"base/5", "base/5/16384", "pg_xact", "pg_tblspc/1/PG_15_1/5"} {
		t.Run(name, func(t *testing.T) {
			source, disk := t.TempDir(), t.TempDir()
			link := fmt.Sprintf("mkdir -p global %s; head -c 99 /dev/zero >global/pg_control; ln -s %s %s", filepath.Dir(name), disk, name)
			shell(t, source, link+"; touch "+disk+"/table")
			j := newJob(t, "true")
			shell(t, j.DataDir, link)
			wants(t, j.CheckLinks(time.Now().Add(time.Hour)), "which the tool has not written")
			t.Chdir(source) // a server runs in its data directory
			wants(t, newJob(t, link).Do(t.Context(), nil), "another server on this host")
		})
	}
}

func TestSkippedRestoreIsReported(t *testing.T) {
	o := ha.Observation{Answers: true}
	newJob(t, "true").Report(&o, map[string]string{"archive_command": "cp"})
	if list := o.Warnings.List(); len(list) != 1 || list[0].Code != ha.AlarmRestoreSkipped {
		t.Errorf("got the warnings %v; want len(list) = 1 and list[0].Code = AlarmRestoreSkipped", list)
	}
}

func TestLinkIntoTheBackupIsRefused(t *testing.T) {
	j, space := newJob(t, "true"), t.TempDir()
	before := time.Now()
	wants(t, errors.Join(os.WriteFile(space+"/table", nil, 0o600), os.Mkdir(j.DataDir+"/pg_tblspc", 0o700), os.Symlink(space, j.DataDir+"/pg_tblspc/1")), "")
	wants(t, j.CheckLinks(before), "")
	wants(t, j.CheckLinks(time.Now().Add(time.Hour)), "which the tool has not written")
}

func TestRestoreWithoutArchiveMustBeRequested(t *testing.T) {
	for walCommand, want := range map[string]string{"": "set walCommand", "none": "exit status 1"} {
		j := newJob(t, "true")
		j.WALCommand = walCommand
		plan := restore.Plan(j.Restore, func(string) string { return "" })
		wants(t, j.Recover(t.Context(), failingServer(t), plan), want)
	}
}

func TestWALIsFetchedWithTheRestoreIDOfTheSource(t *testing.T) {
	const source = "20260314-101500"
	j := newJob(t, "mkdir global; head -c 99 /dev/zero > global/pg_control; echo "+source+" > "+restore.IDFile)
	wants(t, j.Do(t.Context(), func(context.Context) error { return nil }), "")
	plan := j.Plan(func(name string) string {
		return map[string]string{"restore_command": "cp /archive/$(cat gausskit.restored)/%f %p"}[name]
	})
	if got := plan["restore_command"]; !strings.Contains(got, "/archive/"+source+"/%f") {
		t.Errorf("restore_command is %q, want the archive of %s", got, source)
	}
	if id, err := restore.ReadID(j.DataDir); err != nil || id == source {
		t.Errorf("the restored database has the ID %q, %v; want a new one", id, err)
	}
}

// failingServer returns a server that exits with 1. It has a pg_waldump beside it, which a restore
// requires while any other server on this machine has a tablespace.
func failingServer(t *testing.T) command.Cmd {
	dir := t.TempDir()
	wants(t, errors.Join(os.WriteFile(dir+"/pg_waldump", nil, 0o700), os.Symlink("/bin/false", dir+"/postgres")), "")
	return command.Cmd{Path: dir + "/postgres"}
}
