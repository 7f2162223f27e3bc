// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// checkGauss returns the output of --check for an openGauss member with additional lines in its
// file.
func checkGauss(t *testing.T, dataDir, password, more string) (c Config, refusal, warnings string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "member.yaml")
	t.Setenv("GAUSSHOME", "")
	t.Setenv("REPLICATION_PASSWORD", password)
	text := "cluster: orders\nname: m1\nengine: opengauss\naddress: 10.0.0.1:5432\ndataDir: " + dataDir + "\nstore: {endpoints: [\"10.0.0.9:2379\"]}\n" +
		"replication: {password: {env: REPLICATION_PASSWORD}, peers: [{name: m2, address: \"10.0.0.2:5432\"}]}\n" + more
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := Load(path)
	if err == nil {
		err = c.Check()
	}
	if err != nil {
		return c, err.Error(), ""
	}
	for _, w := range c.Warnings() {
		warnings += w.Error() + "\n"
	}
	return c, "", warnings
}

// TestOpenGaussParameters checks the validation of openGauss parameters. It also checks that
// docs/opengauss/opengauss-parameters.md names each parameter.
func TestOpenGaussParameters(t *testing.T) {
	page, err := os.ReadFile("../../docs/opengauss/opengauss-parameters.md")
	if err != nil {
		t.Fatal(err)
	}
	for want, all := range map[string][]string{
		"refused": {
			"replication_type: 0", "enable_uwal: yes", "xlog_file_path: /dev/sdb", "ss_enable_dms: on", "ss_enable_dss: 1", "data_directory: /other",
			"max_wal_senders: 0", "wal_receiver_buffer_size: 16MB, recovery_parse_workers: 2", "wal_level: archive", "most_available_sync: on",
			"stream_cluster_run_mode: cluster_standby", "archive_command: /bin/true",
		},
		"warning": {
			"keep_sync_window: 5s", "catchup2normal_wait_time: 0", "ignore_standby_lsn_window: 1s", "enable_stream_replication: off", "enable_xlog_prune: false",
			"enable_double_write: off", "primary_slotname: a", "hba_file: /etc/hba", "recovery_min_apply_delay: 1h", "max_wal_senders: 2", "max_replication_slots: 1",
			"max_standby_streaming_delay: -1", "max_standby_streaming_delay: 10min",
			"archive_command: cp %p /archive/%f && sync",
		},
		"accepted": {
			"replication_type: 1", "enable_uwal: off", "wal_receiver_buffer_size: 16MB", "recovery_parse_workers: 2, wal_receiver_buffer_size: 32MB", "wal_level: logical",
			"enable_double_write: off, enable_incremental_checkpoint: off", "recovery_min_apply_delay: 0", "max_wal_senders: 3", "enable_thread_pool: on",
			"max_standby_streaming_delay: 30s",
			"archive_command: cp %p /archive/%f",
		},
	} {
		for _, given := range all {
			name, _, _ := strings.Cut(given, ":")
			_, refusal, warnings := checkGauss(t, "/nonexistent/data", "Gauss_123", "server: {parameters: {"+given+"}}")
			got := "accepted"
			if strings.Contains(refusal, name) {
				got = "refused"
			} else if strings.Contains(warnings, name) {
				got = "warning"
			}
			if got != want || (got == "accepted" && refusal+warnings != "") || !strings.Contains(string(page), "`"+name+"`") {
				t.Errorf("%s: %s, want %s and a row on the page: %s%s", given, got, want, refusal, warnings)
			}
		}
	}
}

// TestSharedStorageFile tests variations of the member file in docs/opengauss/shared-storage.md.
func TestSharedStorageFile(t *testing.T) {
	page, err := os.ReadFile("../../docs/opengauss/shared-storage.md")
	if err != nil {
		t.Fatal(err)
	}
	_, file, _ := strings.Cut(string(page), "```yaml\n")
	file, _, _ = strings.Cut(file, "```")
	for _, tt := range []struct{ old, new, want string }{
		{"", "", ""},
		{"dssHome: /srv/dss", "", "storage.dssHome: missing"},
		{"/srv/dss", "dss", "want an absolute path"},
		{"/srv/dss", "/srv/dss, fence: {run: off}", "storage.fence.run"},
		{"/srv/dss", "/srv/dss, plainFiles: true", "no member takes over"},
		{"/srv/dss", "/srv/dss, plainFiles: true, fence: {run: /sbin/off}", ""},
		{"arbitration: shared storage", "", "storage.dssHome: requires"},
		{"engine: opengauss", "", "storage.dssHome: requires"},
		{"programs:", "access: [host all all ::1/128 sha256], programs:", ""},
		{"programs:", "parameters: {work_mem: 8MB}, programs:", ""},
		{"dataDir:", "setup: {roles: [{name: app}]}\ndataDir:", ""},
		{"dataDir:", "setup: {reconcile: true, roles: [{name: app}]}\ndataDir:", ""},
	} {
		c, err := Parse("page", []byte(strings.Replace(file, tt.old, tt.new, 1)))
		if err == nil {
			err = joined(c.Warnings())
		}
		if (err == nil) != (tt.want == "") || (err != nil && !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("case %+v: errors and warnings = %v, want %q", tt, err, tt.want)
		}
	}
}

func TestCheckOfOpenGauss(t *testing.T) {
	empty, existing := "/nonexistent/data", t.TempDir()
	for _, name := range []string{"PG_VERSION", "postgresql.conf"} {
		if err := os.WriteFile(filepath.Join(existing, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const group = "settings: {arbitration: dcf}"
	for _, tt := range []struct{ dir, password, more, want string }{
		{empty, "Gauss_123", "server: {parameters: {shared_bufers: 1GB}}", "shared_bufers: not a parameter"},
		{empty, "secret", "", "replication.password: openGauss requires 8 to 32"},
		{empty, "Gauss 123", "", "replication.password"},
		{empty, "Gauss_123" + strings.Repeat("x", 24), "", "replication.password"},
		{empty, "Gauss_123", "setup: {roles: [{name: app, password: onlylowercase}]}", "setup.roles[0].password"},
		{existing, "secret", "", ""},
		{empty, "Gauss_123", group, "dcf_node_id: required"},
		{existing, "Gauss_123", group, ""},
		{empty, "Gauss_123", "setup: {databases: [{name: shop, compatibility: mysql}]}", `"mysql": want A, B, C, D, PG`},
	} {
		if _, got, _ := checkGauss(t, tt.dir, tt.password, tt.more); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("case %+v: problems = %q, want %q", tt, got, tt.want)
		}
	}
	c, refusal, _ := checkGauss(t, empty, "Gauss_123", "setup: {databases: [{name: shop, compatibility: pg}]}")
	scripts, err := c.databaseSetup().gaussScripts(t.Context())
	if refusal != "" || err != nil || scripts[0].Statements[0] != `CREATE DATABASE "shop" DBCOMPATIBILITY 'PG'` {
		t.Errorf("a database with a compatibility mode: %s, %v", refusal, err)
	}
}

// TestFenceProgram verifies that a host counts as fenced only if the program succeeds for it.
func TestFenceProgram(t *testing.T) {
	c := &Config{Name: "m1", HTTP: HTTP{Listen: off}}
	c.Storage.Fence.Run = []string{"/bin/sh", "-c", `test "$GAUSSKIT_TARGET" = m2`}
	fencer := NodeConfig(c, nil, nil, nil).Fencer
	for target, fenced := range map[ha.MemberID]bool{"m2": true, "m3": false} {
		if err := fencer.Fence(t.Context(), ha.FenceInfo{Member: "m1", Old: target}); (err == nil) != fenced {
			t.Errorf("Fence of %s = %v, want success: %v", target, err, fenced)
		}
	}
}

func TestCheckOfInstalledRelease(t *testing.T) {
	home, err := os.MkdirTemp("", "gausskit-home") // the server's user cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(home)
	empty, existing := "/nonexistent/data", filepath.Join(home, "data")
	if err := errors.Join(os.Chmod(home, 0o755), os.Mkdir(home+"/bin", 0o755), os.Mkdir(existing, 0o755), os.WriteFile(existing+"/PG_VERSION", nil, 0o644),
		os.WriteFile(existing+"/postgresql.conf", []byte("recovery_parse_workers = 2\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ release, dir, parameters, compatibility, want, base string }{
		{"openGauss 6.0.5", existing, "", "A", "", ""},
		{"openGauss-lite 5.0.3", empty, "", "PG", "", ""},
		{"openGauss 9.0.0", empty, "", "A", "server.programs", ""},
		{"openGauss 6.0.2", empty, "", "d", "D requires openGauss 7.0", ""},
		{"openGauss 7.0.1", empty, "", "D", "", ""},
		{"openGauss 5.0.3", empty, "recovery_parse_workers: 2", "A", "extreme RTO", ""},
		{"openGauss 5.0.3", existing, "", "A", "extreme RTO", ""},
		{"openGauss 5.0.3", existing, "recovery_parse_workers: 1", "A", "", ""},
		{"MogDB 5.0.6", empty, "", "A", "set server.release to", ""},
		{"MogDB 5.0.6", empty, "", "A", "", "3.0.0"},
		{"PanWeiDB 2.0.0 (Build0)", empty, "", "D", "D requires openGauss 7.0", "5.0.0"},
		{"openGauss 6.0.2", empty, "", "D", "D requires openGauss 7.0", "7.0.0-RC2"},
		{"MogDB 5.0.6", empty, "", "A", "server.release: ", "five"},
	} {
		for _, name := range []string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb", "pg_controldata"} {
			if err := os.WriteFile(filepath.Join(home, "bin", name), []byte("#!/bin/sh\necho 'gaussdb ("+tt.release+" build 1)'\n"), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		more := "server: {programs: " + home + ", release: '" + tt.base + "', parameters: {" + tt.parameters + "}}\n" +
			"setup: {databases: [{name: shop, compatibility: " + tt.compatibility + "}]}"
		if _, got, _ := checkGauss(t, tt.dir, "Gauss_123", more); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("case %+v: problems = %q, want %q", tt, got, tt.want)
		}
	}
	if _, err := os.Stat(existing + ".run"); err == nil {
		t.Error("the check has created the run directory")
	}
}

func TestOpenGaussAccessWarnings(t *testing.T) {
	for rules, want := range map[string]string{
		"host all app 0/0 sha256":                                      "",
		"host all app 10.0.0.* sha256":                                 "write 10.0.0.0/24 instead",
		"host all app samenet sha256":                                  "",
		"host all app samenet sha256; host all ops 10.0.0.0/24 sha256": "",
	} {
		c := Config{Engine: OpenGauss}
		c.Server.Access = strings.Split(rules, "; ")
		got := c.gaussWarnings()
		if (len(got) == 0) != (want == "") || (want != "" && !strings.Contains(got[0].Error(), want)) {
			t.Errorf("the warnings for %q are %v, want %q", rules, got, want)
		}
	}
}
