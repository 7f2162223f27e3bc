// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package regress_test

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gausskit/gausskit/internal/testinfra/regress"
)

// suiteOf returns a suite with the given schedule, and pairs of a path and a text.
func suiteOf(t testing.TB, schedule string, pathsAndTexts ...string) regress.Suite {
	t.Helper()
	dir := fstest.MapFS{"parallel_schedule0": {Data: []byte(schedule)}, "sql": {Mode: fs.ModeDir}, "input": {Mode: fs.ModeDir}}
	for pair := range slices.Chunk(pathsAndTexts, 2) {
		dir[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	s, err := regress.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func names(files []regress.File) (all []string) {
	for _, f := range files {
		all = append(all, f.Name)
	}
	return all
}

func TestFilesHaveTheOrderOfTheSchedule(t *testing.T) {
	s := suiteOf(t, "test: z sub/y # and x\r\n#test: a\ntest: m z s\n", "security_schedule", "test: s",
		"sql/a.sql", "", "sql/m.sql", "generated", "input/m.source", "template", "sql/sub/y.sql", "", "sql/z.sql", "", "sql/s.sql", "", "sql/notes.txt", "")
	want := regress.Suite{{Name: "z"}, {Name: "sub/y"}, {Name: "m", Text: "template"}, {Name: "s", Obstacle: regress.LeftOut}, {Name: "a", Obstacle: regress.Unscheduled}}
	if !slices.Equal(s, want) {
		t.Errorf("the suite is %q, want %q", s, want)
	}
	if _, err := regress.Read(fstest.MapFS{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("reading an empty directory returned %v, want %v", err, fs.ErrNotExist)
	}
}

func TestOnlyFilesThatStayInTheDatabaseRun(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       regress.Obstacle
	}{
		{"plain", "CREATE TABLE t (n int);\n\\c other\n\\d+ t\n-- \\! date\nCOPY t TO stdout;", ""},
		{"load", "COPY t FROM '@abs_srcdir@/data/sub/t.data' WITH (delimiter '|');", ""},
		{"relative", "CREATE TABLESPACE s RELATIVE LOCATION 'a/b';", ""},
		{"set_user_defined_variables", "SET @a = 1;", ""},
		{"some_fuzz", "", regress.LeftOut},
		{"whitebox_insert", "", regress.LeftOut},
		{"table_privileges", "", regress.LeftOut},
		{"shell", "SELECT 1; \\! date", regress.Programs},
		{"backticks", "\\set now `date`", regress.Programs},
		{"library", "CREATE FUNCTION f() RETURNS int AS 'x' LANGUAGE C;", regress.Programs},
		{"login", "\\c db someone elsewhere", regress.Hosts},
		{"conninfo", "\\c host=elsewhere", regress.Hosts},
		{"wrapper", "CREATE SERVER s FOREIGN DATA WRAPPER w;", regress.Hosts},
		{"export", "COPY t\nTO '@abs_srcdir@/data/t.data';", regress.Files},
		{"parent", "COPY t FROM '@abs_srcdir@/data/../../t';", regress.Files},
		{"output", "\\o result.txt", regress.Files},
		{"absolute", "CREATE TABLESPACE s LOCATION '/srv/s';", regress.Files},
		{"parameter", "ALTER SYSTEM SET port = 1;", regress.Server},
		{"statistics", "UPDATE pg_class SET relpages = 0;", regress.Catalogs},
		{"tick", "CREATE EVENT e ON SCHEDULE EVERY 1 SECOND DO SELECT 1;", regress.Jobs},
		{"buckets", "CREATE TABLE t (n int) WITH (segment = on);\nCREATE INDEX i ON t USING hash (n);", regress.Replay},
	} {
		if got := suiteOf(t, "test: "+c.name, "sql/"+c.name+".sql", c.text)[0].Obstacle; got != c.want {
			t.Errorf("the obstacle of %s with %q is %q, want %q", c.name, c.text, got, c.want)
		}
	}
}

func TestSeedDecidesTheSelection(t *testing.T) {
	s := regress.Suite{{Name: "00", Obstacle: regress.Hosts}}
	for i := 10; i < 60; i++ {
		s = append(s, regress.File{Name: fmt.Sprint(i)})
	}
	for seed := range uint64(20) {
		got := names(s.Select(10, seed))
		if len(slices.Compact(slices.Clone(got))) != 10 || !slices.IsSorted(got) || got[0] == "00" {
			t.Errorf("seed %d selects %q, want ten usable files in the suite's order", seed, got)
		}
		if !slices.Equal(got, names(s.Select(10, seed))) || slices.Equal(got, names(s.Select(10, seed+1))) {
			t.Errorf("seed %d selects %q, want the same files each time, and others than the next seed", seed, got)
		}
	}
	if got := len(s.Select(0, 1)); got != 50 {
		t.Errorf("the whole selection has %d files, want 50", got)
	}
}

func TestScriptKeepsItsObjects(t *testing.T) {
	const body = "DROP TABLE IF EXISTS t;\nCOPY t FROM '%s/data/t';\nDROP DATABASE d;\n"
	f := regress.File{Text: fmt.Sprintf(body, "@abs_srcdir@") + "\n-- the end\ndrop table t;\r\nRESET current_schema;\nDROP SCHEMA s CASCADE;\n\n"}
	if got, want := f.Script("/suite"), fmt.Sprintf(body, "/suite"); got != want {
		t.Errorf("the script is %q, want %q", got, want)
	}
}

func TestSettingsBecomeLinesOfAFile(t *testing.T) {
	s := regress.Suite{
		{Text: "SET Work_Mem TO '1MB';\nset local search_path=a, 'b';\nSET work_mem = DEFAULT;\nALTER SYSTEM SET datestyle = \"iso, dmy\";\nset work_mem='1MB';"},
		{Text: `\! gs_guc reload -c "port=1" -c "fsync" -c "bonjour_name = 'x'"`, Obstacle: regress.Programs},
		{Text: "SET ssl = on;", Obstacle: regress.LeftOut},
	}
	want := []string{"bonjour_name = 'x'", "datestyle = 'iso, dmy'", "port = 1", "search_path = 'a, b'", "work_mem = '1MB'"}
	if got := s.Settings(); !slices.Equal(got, want) {
		t.Errorf("the settings are %q, want %q", got, want)
	}
}

func FuzzSuite(f *testing.F) {
	f.Add("test: a", "SET a = \"b\";\nDROP TABLE t;\n")
	f.Fuzz(func(t *testing.T, schedule, text string) {
		s := suiteOf(t, "test: a\n"+schedule, "sql/a.sql", text)
		if strings.HasPrefix(text, `\!`) && s[0].Obstacle == "" {
			t.Errorf("%q has no obstacle, although it runs a program", text)
		}
		for _, line := range s.Settings() {
			if strings.Contains(line, "\n") {
				t.Errorf("the setting %q has several lines, want one", line)
			}
		}
	})
}
