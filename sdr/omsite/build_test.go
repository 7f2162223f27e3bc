// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

func TestStateOfABuild(t *testing.T) {
	for _, c := range []struct{ name, kill, want string }{
		{"running", "true", "running"},
		{"killed", "false", ""},
		{"finishes during the query", `echo 0 >"$job.exit"; false`, "0"},
	} {
		script := `job=$1; echo $$ >"$job.pid"; kill() { ` + c.kill + "; }\n" + scripts.AskJob
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", filepath.Join(t.TempDir(), "build")).CombinedOutput()
		if got := strings.TrimSpace(string(out)); got != c.want || err != nil {
			t.Errorf("%s: state = %q, %v, want %q", c.name, got, err, c.want)
		}
	}
}

func TestBuildIsSyncedBeforeItSucceeds(t *testing.T) {
	data := t.TempDir()
	testkit.Must(t, os.MkdirAll(data+"/pg_tblspc/1", 0o700))
	for _, c := range []struct {
		name, build, sync, want string
		exit                    int
	}{
		{"success", "true", "true", "-f DATA/\n-f DATA/pg_tblspc/1/\n", 0},
		{"failed build", "exit 3", "true", "", 3},
		{"failed sync", "true", "false", "-f DATA/\n", 1},
	} {
		script := `sync() { [ "$1" != --help ] || { echo --file-system; return; }; echo "$@"; ` + c.sync + "; }\n" + scripts.Synced
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script, "sh", data, "sh", "-c", c.build)
		out, _ := cmd.CombinedOutput() // the exit code is checked
		if got, exit := strings.ReplaceAll(string(out), data, "DATA"), cmd.ProcessState.ExitCode(); got != c.want || exit != c.exit {
			t.Errorf("%s: sync got %q, and the exit code is %d; want %q and %d", c.name, got, exit, c.want, c.exit)
		}
	}
}

func TestTablespaceScripts(t *testing.T) {
	data := t.TempDir()
	run := func(script string, args ...string) string {
		out, err := exec.CommandContext(t.Context(), "sh", append([]string{"-euc", script, "sh"}, args...)...).CombinedOutput()
		testkit.Must(t, err)
		return string(out)
	}
	if got := run(scripts.ListLocations, data); got != "" {
		t.Errorf("without tablespaces: %q, want no location", got)
	}
	run(`cd "$1"; mkdir pg_tblspc; : >file; ln -s "/srv/a b" pg_tblspc/1; ln -s "$1/pg_location/inner" pg_tblspc/2`, data)
	if got, want := run(scripts.ListLocations, data), "/srv/a b\n"; got != want {
		t.Errorf("locations = %q, want %q", got, want)
	}
	if got, want := run(scripts.ListUnwritable, data, data+"/new/dir", data+"/file/dir", data+"/pg_tblspc/2"), data+"/file/dir\n"+data+"/pg_tblspc/2\n"; got != want {
		t.Errorf("unwritable directories = %q, want %q", got, want)
	}
}
