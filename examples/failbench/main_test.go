// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/testbed"
)

func TestMain(m *testing.M) {
	if testbed.IsManager() {
		main() // exits
	}
	os.Exit(m.Run())
}

// runJSON runs the program and returns its report.
func runJSON(t *testing.T, args ...string) report {
	t.Helper()
	var out, says bytes.Buffer
	code := run(t.Context(), append(args, "-json"), &out, &says)
	t.Logf("exit status %d\n%s", code, says.String())
	var r report
	if err := json.Unmarshal(out.Bytes(), &r); err != nil {
		t.Fatalf("the report is not valid JSON: %v\n%s", err, out.String())
	}
	if good := code == exitGood; good != r.Good || !good {
		t.Errorf("exit status %d, good %v, problems %v", code, r.Good, r.Problems)
	}
	return r
}

func TestMissingPatroniIsSkipped(t *testing.T) {
	bin, err := postgres.FindBinaries(t.Context())
	if err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	path := t.TempDir()
	if err := os.Symlink(filepath.Join(bin.Dir, "postgres"), filepath.Join(path, "postgres")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", path)
	r := runJSON(t, "-n=1", "-modes=patroni")
	if len(r.Results) != 0 || len(r.LeftOut) != 1 || r.LeftOut[0] != "patroni: patroni is not installed" {
		t.Errorf("report %+v; want no result, and Patroni left out as not installed", r)
	}
}

func TestInvalidFlagsAreRejected(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"-n 0", "-n 0: want 1 to 10000"},
		{"-ttl 10ms", "-ttl 10ms: want 1s to 60s"},
		{"-hold 1h", "-hold 1h0m0s: want 1s to 10m"},
		{"-idle 1ms", "-idle 1ms: want 1s to 1h"},
		{"-idle 5s -modes patroni", "mode patroni cannot be used with -idle, which measures only gausskit's managers"},
		{"-faults earthquake", `-faults: "earthquake": want one or more of kill-server,kill-manager,`},
		{"-faults switchover,switchover", `-faults: "switchover" is listed twice`},
		{"-engine oracle", `-engine: "oracle": want one or more of postgres,opengauss`},
		{"-engine opengauss -patroni", "mode patroni: Patroni supports only PostgreSQL, not -engine opengauss"},
		{"-modes raft", `-modes: "raft": want one or more of lease,quorum,patroni,patroni-fast`},
		{"-nn 3", "flag provided but not defined: -nn"},
		{"lease", `unexpected argument "lease"`},
	} {
		var out, says bytes.Buffer
		if code := run(t.Context(), strings.Fields(c.args), &out, &says); code != exitUsage {
			t.Errorf("%s: exit status %d, want %d", c.args, code, exitUsage)
		}
		if !strings.Contains(says.String(), c.want) || strings.Count(says.String(), "\n") != 1 || out.Len() > 0 {
			t.Errorf("%s: stderr %q lacks %q or is more than a line; stdout %q", c.args, says.String(), c.want, out.String())
		}
	}
}

func TestHelpListsTheFlags(t *testing.T) {
	var out, says bytes.Buffer
	if code := run(t.Context(), []string{"-help"}, &out, &says); code != exitGood {
		t.Errorf("exit status %d", code)
	}
	for _, flag := range []string{"-engine", "-n", "-ttl", "-hold", "-idle", "-faults", "-modes", "-patroni", "-keep", "-json"} {
		if !strings.Contains(says.String(), "  "+flag) {
			t.Errorf("help lacks %s:\n%s", flag, says.String())
		}
	}
}
