// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// writeFiles creates files below a directory. A name that ends with a slash is a directory.
func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		err := os.MkdirAll(filepath.Dir(dir+"/"+name), 0o700)
		if err == nil && !strings.HasSuffix(name, "/") {
			err = os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestListFindsOmittedTablespaces(t *testing.T) {
	const control = "status = OK\nbackup-mode = FULL\ntimelineid = 1\nstop-lsn = 0/3000100\nstart-time = '2026-01-01 00:00:00+00'\nend-time = '2026-01-01 00:00:01+00'\n"
	const near, far = "1 /data/pg_location/a/near\n", "2 /srv/ts\n"
	cases := map[string]struct{ tablespaces, external, want string }{
		"NONE":     {},
		"RELATIVE": {near, "", ""},
		"OLD":      {near + far, "", "/srv/ts"},
		"NEW":      {near + far, "/srv/ts/PG_9.2_201611171_dn", ""},
		"BYHAND":   {far, "/etc/app:/srv/ts", ""},
		"PARTLY":   {far + "3 /srv/ts2\n4 /srv/t\n", "/srv/ts/PG_9.2_201611171_dn", "/srv/t, /srv/ts2"},
		"DISGUISE": {"5 /srv/pg_location/ts\n", "", "/srv/pg_location/ts"},
	}
	s := Setup{Gauss: true, Location: Location{Path: t.TempDir()}, Cluster: "orders", Env: []string{"PATH=" + os.Getenv("PATH")}}
	for label, c := range cases {
		files := map[string]string{"backup.control": control, "database/pg_location/a/near/": ""}
		if c.external != "" {
			files["backup.control"] += "external-dirs = '" + c.external + "'\n"
		}
		if c.tablespaces != "" {
			files["database/tablespace_map"] = c.tablespaces
		}
		writeFiles(t, probackup{s}.path("backups", "1", label), files)
	}
	a, err := readArchive(t.Context(), probackup{s}, "1")
	if err != nil || len(a.Backups) != len(cases) {
		t.Fatalf("List() = %v, %v, want %d backups", a, err, len(cases))
	}
	for _, b := range a.Backups {
		if want := cases[b.Label].want; b.Omitted != want {
			t.Errorf("backup %s omits %q, want %q", b.Label, b.Omitted, want)
		}
	}
}

func TestIncompleteBackupIsNotRestorable(t *testing.T) {
	a := archiveUntil("1", 20, 1, 5, 10)
	a.Backups[1].Omitted, a.Backups[2].Omitted = "/srv/ts", "/srv/ts"
	if _, b, err := (Catalog{a}).Choose(Target{Time: onDay(12)}); b.Label != "b1" {
		t.Errorf("Choose() = %q, %v, want the complete backup b1", b.Label, err)
	}
	if got := a.NeededFulls(2, onDay(20), time.Time{}); got != 3 {
		t.Errorf("NeededFulls() = %d, want 3, which includes the complete backup", got)
	}
	never := func(time.Time, time.Time) bool { return false }
	if reason, full := a.Due(Needs{Full: never, Incremental: never, Note: a.Latest().Note}, onDay(11)); reason == "" || !full {
		t.Errorf("Due() = %q, %t, want a full backup", reason, full)
	}
	a.Backups = a.Backups[1:]
	if periods := a.Periods(); len(periods) > 0 {
		t.Errorf("Periods() = %v, want none", periods)
	}
	for _, target := range []Target{{}, {Time: onDay(12)}, {Backup: "b5"}} {
		if _, _, err := (Catalog{archiveUntil("0", 2, 1), a}).Choose(target); !strings.Contains(fmt.Sprint(err), "lacks the tablespace in /srv/ts") {
			t.Errorf("Choose(%+v) = %v, want an error that names the tablespace", target, err)
		}
	}
}

func TestInventoryIsComparedWithTheFileList(t *testing.T) {
	v := inventory{tablespaces: []gaussTablespace{{oid: "7", files: "pg_location/near/PG_9.2_1_dn"}, {oid: "8", files: "/srv/ts/PG_9.2_1_dn"}}}
	db := gaussDatabase{oid: "5", name: "orders", home: "8"}
	db.files = v.paths(db, [][]string{{"0", "10"}, {"0", "11"}, {"7", "12"}, {"1663", "13"}, {"1664", "14"}, {"7", "15"}, {"9", "16"}})
	v.databases = []gaussDatabase{db}
	var list string
	for path, external := range map[string]int{"5/10": 2, "5/11": 1, "pg_location/near/PG_9.2_1_dn/5/12_compress": 0, "base/5/13": 0, "global/14": 0, `odd"name`: 0} {
		list += fmt.Sprintf(`{"path":"%s", "size":"-1", "external_dir_num":"%d", "dbOid":"0"}`+"\n", path, external)
	}
	files, err := parseFileList(list, []string{"/srv/other", "/srv/ts/PG_9.2_1_dn"})
	got, want := slices.Sorted(maps.Keys(v.lacking(files))), []string{"/srv/ts/PG_9.2_1_dn/5/11", "pg_location/near/PG_9.2_1_dn/5/15"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the backup lacks %q, %v, want %q", got, err, want)
	}
	if _, err := parseFileList(list, nil); err == nil {
		t.Error("parseFileList() accepts files of an unknown external directory, want an error")
	}
}

func FuzzParseFileList(f *testing.F) {
	f.Add(`{"path":"5/10", "external_dir_num":"1"}` + "\n")
	f.Fuzz(func(t *testing.T, text string) {
		if files, err := parseFileList(text, []string{"/srv/ts"}); (files == nil) == (err == nil) {
			t.Errorf("parseFileList(%q) = %v, %v, want either files or an error", text, files, err)
		}
	})
}

func TestRestoreWritesOnlyToAnEmptyLocation(t *testing.T) {
	dir := t.TempDir()
	location := dir + "/ts"
	writeFiles(t, dir, map[string]string{"ts/lost+found/": "", "ts/replaced-1/": "", "tool": "#!/bin/sh\nmkdir -p \"$PGDATA/pg_tblspc\"; echo \"$@\"\n"})
	restore := func(env ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", restoreScript("7 "+location+"\n", []string{location + "/PG_9.2_1_dn", "/etc/app"}), dir+"/tool")
		cmd.Env = append(env, "PATH="+os.Getenv("PATH"), "PGDATA="+dir+"/data")
		out, err := cmd.CombinedOutput()
		link, _ := os.Readlink(dir + "/data/pg_tblspc/7") // absent after a failure
		return strings.ReplaceAll(string(out)+link, dir, ""), err
	}
	const format = "-D /data --tablespace-mapping=/ts=/data/pg_tblspc.unused/7 --external-mapping=/ts/PG_9.2_1_dn=%s/PG_9.2_1_dn " +
		"--external-mapping=/etc/app=/data/pg_tblspc.unused/external1\n%[1]s"
	if got, err := restore(); err != nil || got != fmt.Sprintf(format, "/ts") {
		t.Errorf("the restore ran %q, %v, want %q", got, err, fmt.Sprintf(format, "/ts"))
	}
	writeFiles(t, location, map[string]string{"PG_9.2_1_other/": ""})
	if got, err := restore(); err == nil || !strings.Contains(got, "/ts is not empty") {
		t.Errorf("with a used location, the restore printed %q, %v, want a refusal", got, err)
	}
	if got, err := restore("GAUSSKIT_TABLESPACE_DIR=" + dir + "/scratch"); err != nil || got != fmt.Sprintf(format, "/scratch/7") {
		t.Errorf("the verification ran %q, %v, want %q", got, err, fmt.Sprintf(format, "/scratch/7"))
	}
}

func TestInventoryFindsAMovedDatabase(t *testing.T) {
	v := inventory{databases: []gaussDatabase{{oid: "1", name: "dropped", home: "1663"}, {oid: "2", name: "orders", home: "1663"}}}
	for home, want := range map[string]string{"1663": "", "16400": "orders"} {
		if got := v.moved([][]string{{"2", home}, {"3", "16400"}}); got != want {
			t.Errorf("moved() = %q with orders in the tablespace %s, want %q", got, home, want)
		}
	}
}
