// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package repository

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// bucketHost is a member without a server. It shares only the bucket with the others.
type bucketHost struct {
	gaussBucket
	t       *testing.T
	archive string
}

func newBucketHost(t *testing.T, s3 *s3test.Server, term byte) *bucketHost {
	dir := filepath.Join(t.TempDir(), "it's 100% $odd")
	writeFiles(t, dir, map[string]string{"data/global/pg_control": strings.Repeat("\x01", 64), "data/pg_xlog/": "", "run/": ""})
	host, port, err := ParseEndpoint(s3.Endpoint)
	s := Setup{
		Gauss: true, Location: Location{s3test.Bucket, "/it's $odd/" + t.Name()}, Cluster: "orders", Days: 1, Member: Claimant{Address: "h:5432"},
		S3:     S3{Host: host, Port: port, CA: s3.CA, PathStyle: true, AccessKey: s3test.AccessKey, SecretKey: s3test.SecretKey},
		Rclone: s3test.Rclone(t), DataDir: dir + "/data", RunDir: dir + "/run", Staging: dir + "/run/staging", Env: []string{"PATH=" + os.Getenv("PATH")},
	}
	if term != 10 { // that host has no helper, so both archivers meet in a bucket
		s.Archiver = archiver.Helper()
	}
	archive, aerr := s.Archive()
	testkit.Must(t, err, aerr, s.Permit(archive, atomicfile.Owner{}))
	h := &bucketHost{gaussBucket{s}, t, archive}
	h.setTerm(term)
	return h
}

func (h *bucketHost) setTerm(term byte) {
	writeFiles(h.t, h.DataDir, map[string]string{"term_file": string([]byte{term, 0, 0, 0})})
}

func segmentName(n int) string {
	return restore.SegmentAt(1, ha.LSN(n)*gaussSegmentSize, gaussSegmentSize)
}

// push runs the archive command as the server does with the directory pg_xlog, or as the manager does with another.
func (h *bucketHost) push(dir string, n int, content string, env ...string) error {
	writeFiles(h.t, h.DataDir, map[string]string{dir + "/" + segmentName(n): content})
	testkit.Must(h.t, os.WriteFile(h.ScriptFile(), []byte(h.Script()), 0o600))
	cmd := exec.CommandContext(h.t.Context(), "/bin/sh", h.ScriptFile(), dir+"/"+segmentName(n), segmentName(n), restore.IDFile)
	cmd.Dir, cmd.Env = h.DataDir, append(env, h.Env...)
	if err := cmd.Run(); err != nil {
		return errors.Join(err, h.ArchiveError())
	}
	return nil
}

// fetch returns the content of a segment, or how the command has failed.
func (h *bucketHost) fetch(n int) string {
	line, env := h.walCommand(h.archive)
	cmd := exec.CommandContext(h.t.Context(), "/bin/sh", "-c", strings.NewReplacer("%f", segmentName(n), "%p", "fetched").Replace(line))
	cmd.Dir, cmd.Env = h.DataDir, append(env, h.Env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Sprintf("%v: %s", err, out)
	}
	text, err := os.ReadFile(h.DataDir + "/fetched")
	testkit.Must(h.t, err)
	return string(text)
}

// backUp publishes a backup that begins and ends in a segment, and returns its label. Later segments have later dates.
func (h *bucketHost) backUp(n int, parent string) (string, error) {
	start := onDay(n)
	label, mode := labelAt(start), "backup-mode = FULL\n"
	if parent != "" {
		mode = "backup-mode = PTRACK\nparent-backup-id = '" + parent + "'\n"
	}
	control := fmt.Sprintf("status = OK\ntimelineid = 1\nstart-lsn = 0/%X000028\nstop-lsn = 0/%[1]X000100\nstart-time = '%[2]s+00'\nend-time = '%[2]s+00'\n",
		n, start.Format(time.DateTime))
	local := h.staged(uploadSuffix)
	defer os.RemoveAll(local.Location.Path)
	writeFiles(h.t, local.path("backups", h.archive, label), map[string]string{
		"../pg_probackup.conf": "conf", "backup.control": mode + control, "database/base/1": "rows" + strconv.Itoa(n), "database/odd; 'näme\n": "odd",
		"database/tablespace_map": "7 /old/pg_location/near\n", "database/pg_location/near/": "",
	})
	return label, h.publish(h.t.Context(), local, h.archive, label)
}

func (h *bucketHost) read() Archive {
	h.t.Helper()
	a, err := readArchive(h.t.Context(), h, h.archive)
	testkit.Must(h.t, err)
	testkit.Must(h.t, h.ReadWAL(h.t.Context(), &a))
	return a
}

// contents returns the paths of the objects below a directory.
func (h *bucketHost) contents(dir string) string {
	h.t.Helper()
	entries, err := h.objects().entries(h.t.Context(), dir)
	testkit.Must(h.t, err)
	return strings.Join(slices.Sorted(maps.Keys(entries)), "\n")
}

func wantError(t *testing.T, what string, err error, text string) {
	t.Helper()
	t.Logf("%s: %v", what, err)
	if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), s3test.SecretKey) {
		t.Errorf("%s: got %v, want an error with %q and without the secret", what, err, text)
	}
}

// TestBucketOfOpenGauss runs rclone against an S3 server, without a database.
func TestBucketOfOpenGauss(t *testing.T) {
	s3test.Rclone(t)
	s3 := s3test.Start(t, filepath.Join(t.TempDir(), "s3"), "127.0.0.1")
	s3.Await(t)
	t.Run("failures", func(t *testing.T) { bucketNamesItsFailures(t, s3) })
	t.Run("checksums", func(t *testing.T) { bucketChecksEachUpload(t, s3) })
	t.Run("terms", func(t *testing.T) { bucketKeepsTheLaterTerm(t, s3) })
	t.Run("backups", func(t *testing.T) { bucketListsCompleteBackups(t, s3) })
	t.Run("expiry", func(t *testing.T) { bucketExpiresOnlyForThePrimary(t, s3) })
}

func bucketNamesItsFailures(t *testing.T, s3 *s3test.Server) {
	closed, err := freeport.Take(1)
	testkit.Must(t, err)
	for want, spoil := range map[string]func(*bucketHost){
		"the credentials are wrong":     func(h *bucketHost) { h.S3.SecretKey = "mistyped" },
		"the repository is unreachable": func(h *bucketHost) { h.S3.Port = strconv.Itoa(closed[0]) },
		"certificate is not accepted":   func(h *bucketHost) { h.S3.CA = "" },
	} {
		h := newBucketHost(t, s3, 1)
		spoil(h)
		_, err := h.List(t.Context())
		wantError(t, "List", err, want)
		wantError(t, "the archive command", h.push("pg_xlog", 1, "lost"), want)
	}
	h := newBucketHost(t, s3, 1)
	h.S3.SecretKey = "mistyped"
	if got := h.fetch(1); !strings.HasPrefix(got, "exit status 2") {
		t.Errorf("with a wrong key, the fetch ends with %s, want another status than for a missing segment", got)
	}
	h.S3.AccessKey, h.S3.SecretKey = s3test.ReaderKey, s3test.SecretKey
	_, err = h.backUp(1, "")
	wantError(t, "an upload with the reader's key", err, "lack a permission")
	if all, err := h.List(t.Context()); err != nil || len(all) > 0 {
		t.Errorf("List() = %v, %v, want an empty catalog", all, err)
	}
	h.Location.Bucket = "absent"
	_, err = h.List(t.Context())
	wantError(t, "List", err, "the bucket does not exist")
}

func bucketKeepsTheLaterTerm(t *testing.T, s3 *s3test.Server) {
	former, next := newBucketHost(t, s3, 9), newBucketHost(t, s3, 10)
	has := func(n int, want string) {
		t.Helper()
		if got := next.fetch(n); got != want {
			t.Errorf("segment %d is %q, want %q", n, got, want)
		}
	}
	testkit.Must(t, former.push("pg_xlog", 1, "first"), former.push("pg_xlog", 1, "first"), next.push("pg_xlog", 1, "second"), next.ArchiveError())
	has(1, "second")
	has(2, "exit status 1: ")
	wantError(t, "a deposed primary's archiver", former.push("pg_xlog", 1, "first"), "term 10")
	testkit.Must(t, former.push("pg_xlog", 1, "second"), former.push("copy", 1, "saved"))
	has(1, "second")
	if wal, aside := next.contents("wal"), next.contents("replaced"); strings.Count(wal, ".gz") != 2 || strings.Count(aside, ".gz") != 1 {
		t.Errorf("the bucket has\n%s\nand in replaced\n%s\nwant two versions and the saved segment", wal, aside)
	}

	former.setTerm(12) // a standby after a failed promotion
	testkit.Must(t, former.push("copy", 2, "copied"), next.push("pg_xlog", 2, "own"))
	has(2, "own")
	former.setTerm(14) // a new primary stores the segment of its predecessor
	testkit.Must(t, former.push("copy", 3, "third", "GAUSSKIT_ON_PRIMARY=true"))
	wantError(t, "the archiver of term 10", next.push("pg_xlog", 3, "late"), "term 14")

	// The deposed primary has found no version, and its upload arrives after the successor's.
	testkit.Must(t, next.objects().put(t.Context(), "wal/"+next.archive+"/"+segmentName(3)[:16]+"/"+segmentName(3)+"/1000-0000000010-ff.gz", "late"))
	has(3, "third")
	testkit.Must(t, next.Revoke())
	wantError(t, "an archiver without a permit", next.push("pg_xlog", 4, "x"), "owns it")
}

func bucketListsCompleteBackups(t *testing.T, s3 *s3test.Server) {
	ctx, h := t.Context(), newBucketHost(t, s3, 1)
	testkit.Must(t, h.Create(ctx, h.archive), h.SetOwners(ctx, Archive{Name: h.archive}, []string{"h:5432", "i:5432"}))
	full, ferr := h.backUp(2, "")
	incremental, ierr := h.backUp(3, full)
	testkit.Must(t, ferr, ierr, h.push("pg_xlog", 3, "3"), h.push("pg_xlog", 4, "4"))
	wantError(t, "an upload that lacks a file", h.upload(ctx, h.DataDir+"/global", "backups/"+h.archive+"/X", extent{2, 64}), "has 1 files")

	reader := newBucketHost(t, s3, 0)
	reader.S3.AccessKey, reader.Program = s3test.ReaderKey, reader.RunDir+"/tool"
	a := reader.read()
	if last := a.Latest(); len(a.Backups) != 2 || len(a.Owners) != 2 || !last.usable() || time.Since(last.Until).Abs() > time.Hour {
		t.Fatalf("the archive is %+v, want two owners, and two backups that reach the present", a)
	}
	if r, err := reader.Reach(ctx, a, new(Listings)); err != nil || r.End != 5*gaussSegmentSize || r.Missing != "" {
		t.Errorf("Reach() = %+v, %v, want the end of segment 4", r, err)
	}
	run, _, env, err := reader.Restore(ctx, h.archive, incremental)
	testkit.Must(t, err)
	writeFiles(t, reader.RunDir, map[string]string{"tool": "#!/bin/sh\ncd \"$3\"/backups/*; cat *.conf */database/base/1 */database/odd*; echo \" $*\""})
	for _, scratch := range []string{"", t.TempDir()} {
		cmd := exec.CommandContext(ctx, run[0], run[1:]...)
		cmd.Env = slices.Concat(env, h.Env, []string{"PGDATA=/new", "GAUSSKIT_TABLESPACE_DIR=" + scratch})
		out, err := cmd.CombinedOutput()
		for _, want := range []string{"confrows2rows3oddodd restore -B " + scratch, "-i " + incremental, "/old/pg_location/near=/new/pg_location/near"} {
			if err != nil || !strings.Contains(string(out), want) {
				t.Errorf("the restore printed %s, %v, want %q", out, err, want)
			}
		}
		if left, _ := os.ReadDir(scratch); reader.HasStaged() || len(left) > 0 {
			t.Errorf("the restore has left its download, with the scratch directory %q", scratch)
		}
	}
	if arguments := strings.Join(run, " "); strings.Contains(arguments, "secret+key") || strings.Contains(arguments, s3test.ReaderKey) {
		t.Errorf("the arguments of the restore have a key: %s", arguments)
	}

	testkit.Must(t, h.objects().remove(ctx, "backups/"+h.archive, []string{full + "/database/base/1"}))
	a = reader.read()
	if r, err := reader.Reach(ctx, a, new(Listings)); err != nil || r.Missing == "" || len(a.Periods()) > 0 {
		t.Errorf("after the loss of a file, Reach() = %+v, %v and the periods are %v, want nothing restorable", r, err, a.Periods())
	}
}

func bucketExpiresOnlyForThePrimary(t *testing.T, s3 *s3test.Server) {
	ctx, former, next := t.Context(), newBucketHost(t, s3, 1), newBucketHost(t, s3, 2)
	name, r := next.archive, next.objects()
	first, err := former.backUp(2, "")
	testkit.Must(t, err, former.push("pg_xlog", 3, "3"), next.push("pg_xlog", 4, "4"))
	_, ierr := next.backUp(3, first)
	second, serr := next.backUp(4, "")
	uploading := labelAt(time.Now())
	testkit.Must(t, ierr, serr, r.put(ctx, "backups/"+name+"/100/interrupted", "x"), r.put(ctx, "backups/"+name+"/"+uploading+"/file", "x"))

	before := next.contents("")
	_, err = former.backUp(4, "")
	for what, err := range map[string]error{
		"publish": err, "Backup": former.Backup(ctx, name, true, Note{}, io.Discard), "Expire": former.Expire(ctx, name, 1),
		"DeleteBackup": former.DeleteBackup(ctx, name, second), "Delete": former.Delete(ctx, name),
		"SetOwners": former.SetOwners(ctx, Archive{Name: name}, []string{"h:5432"}),
	} {
		wantError(t, what+" by a deposed primary", err, "term 2")
	}
	if after := next.contents(""); after != before {
		t.Errorf("a deposed primary has changed the bucket from\n%s\nto\n%s", before, after)
	}

	testkit.Must(t, next.Expire(ctx, name, 1))
	after := next.contents("")
	for text, want := range map[string]bool{first: false, "interrupted": false, segmentName(3): false, segmentName(4): true, uploading: true} {
		if strings.Contains(after, text) != want {
			t.Errorf("after the expiry, the bucket has\n%s\nwant %s: %t", after, text, want)
		}
	}
	if a := next.read(); len(a.Backups) != 1 || !a.Latest().usable() {
		t.Errorf("after the expiry, the backups are %+v, want the complete %s", a.Backups, second)
	}

	takenOver := Archive{Name: name, Owners: []string{"gone:5432"}}
	testkit.Must(t, former.SetOwners(ctx, takenOver, []string{"h:5432"}), former.DeleteBackup(ctx, name, second))
	if left, err := former.Remnants(ctx, Catalog{former.read()}); err != nil || len(left) != 1 || left[0].Written.IsZero() {
		t.Errorf("Remnants() = %v, %v, want the archive without backups", left, err)
	}
	testkit.Must(t, former.Delete(ctx, name))
	if left := former.contents(""); left != "" {
		t.Errorf("after Delete, the bucket has\n%s\nwant nothing", left)
	}
}
