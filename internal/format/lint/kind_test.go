// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/lint"
)

// report returns the findings and the errors for one file, or "".
func report(tb testing.TB, name, text string) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
	l := lint.New(release.Latest())
	if err := l.Path(path, name); err != nil {
		return err.Error()
	}
	found, err := l.Finish()
	if len(found) == 0 && err == nil {
		return ""
	}
	return fmt.Sprint(found, err)
}

func TestTheKindOfAFileIsRecognized(t *testing.T) {
	xml := strings.Join(clusterXML("cm"), "\n")
	const sites = `{"localClusterConf": {"port": 26000, "shards": [[{"ip": "10.1.0.1", "dataIp": "10.1.0.1"}]]},
		"remoteClusterConf": {"port": 26000, "shards": [[{"ip": "10.2.0.1", "dataIp": "10.2.0.1"}]]}}`
	const foreign = "log_dir = '/log'\nthread_count = 10\nenable_az = 1\nddb_type = 1\ncma_count = 3\n"
	for _, c := range [][3]string{
		{"rules.txt", streaming()["m1/pg_hba.conf"], ""},
		{"rules.txt", "local all all trust\rhost all all ::1/128 md5\r", "line; fix: save the file with Unix line endings] <nil>"},
		{"inst.bak", pool("dss")["dss0/cfg/dss_inst.ini"], "instance is listed, but its files were not provided"},
		{"groups", pool("dss")["dss0/cfg/dss_vg_conf.ini"], ""},
		{"m1.conf", streaming()["m1/postgresql.conf"], ""},
		{"cluster", xml, ""},
		{"cluster.xml", strings.ReplaceAll(xml, "clusterName", "clustreName"), "write clusterName instead"},
		{"sdr.json", sites, ""},
		{"sdr.json", strings.Replace(sites, "10.2.0.1", "db4", 1), "not an IP address"},
		{"member.yaml", "cluster: orders\n", "check it with member.Load"},
		{"cm_server.conf", "log_min_messages = WARNING\n", "a file of the cluster manager, which lint does not check"},
		{"mot.conf", "#enable_numa = true\n", "the configuration of MOT"},
		{"other.conf", foreign, "the configuration of another program"},
		{"postgresql.conf", foreign, "openGauss has no such parameter"},
		{"typo.conf", "wal_levle = logical\n", "write wal_level instead"},
		{"dump.sql", strings.Repeat("SELECT 1;\n", 200_000), "file is too large"},
	} {
		if got := report(t, c[0], c[1]); !strings.Contains(got, c[2]) || (got == "") != (c[2] == "") {
			t.Errorf("%s: got %.300q, want %q", c[0], got, c[2])
		}
	}
}

func BenchmarkManyRules(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		var text strings.Builder
		for i := range n / 2 {
			fmt.Fprintf(&text, "host all app 10.1.%d.%d/32 trust\nhost all user%d 10.0.0.0/24 sha256\n", i/256, i%256, i)
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				report(b, "pg_hba.conf", text.String())
			}
		})
	}
}
