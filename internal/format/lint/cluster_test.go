// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"fmt"
	"strings"
	"testing"
)

// replaced returns the files with every occurrence of some texts replaced.
func (f files) replaced(pairs ...string) files {
	all := files{}
	for path, text := range f {
		all[path] = strings.NewReplacer(pairs...).Replace(text)
	}
	return all
}

func TestWorkingClustersHaveNoFindings(t *testing.T) {
	var ports []string
	for _, pair := range [][3]int{{1, 2, 5436}, {2, 1, 5436}, {1, 3, 5438}, {3, 1, 5438}, {2, 3, 5440}, {3, 2, 5440}} {
		const channel = "localhost=10.0.0.%d localport=%d localheartbeatport=5437 remotehost=10.0.0.%d remoteport=%[2]d"
		ports = append(ports, fmt.Sprintf(channel, pair[0], 5433, pair[1]), fmt.Sprintf(channel, pair[0], pair[2], pair[1]))
	}
	const trust = "host all omm 10.0.0.1/32 trust\nhost all omm 10.0.0.2/32 trust\nhost all omm 10.0.0.3/32 trust\n"
	for name, cluster := range map[string]files{
		"a port for each pair":    streaming().replaced(ports...),
		"a short address":         streaming().replaced("10.0.0.0/24", "0/0"),
		"trust for members":       streaming().replaced("local all", trust+"local all"),
		"trust for a DCF member":  group().with("m1/pg_hba.conf", trust),
		"samenet beside networks": streaming().replaced("local all", "host all app samenet md5\nlocal all"),
		"DCF without a log path":  group().replaced("dcf_log_path", "#dcf_log_path"),
		"names in another case":   synchronous().replaced("(m1", "(M1"),
		"an excerpt":              {"m1/postgresql.conf": "hot_standby = on\nmax_connections = 10\n"},
	} {
		t.Chdir(t.TempDir())
		if found := cluster.check(t); len(found) > 0 {
			t.Errorf("%s: got %q, want no findings", name, found)
		}
	}
}

func TestSingleFindings(t *testing.T) {
	several := files{}
	for i := range 10 {
		for path, text := range streaming().replaced("10.0.0.", fmt.Sprintf("10.0.%d.", i)) {
			several[fmt.Sprint("c", i, path)] = text
		}
	}
	for want, cluster := range map[string]files{
		"belong to 10 clusters":       several,
		"runs without a memory limit": {"m1/postgresql.conf": "shared_buffers = 8GB\nmax_process_memory = 2GB\n"},
		"samenet does not replace":    {"m1/postgresql.conf": "port = 5432\n", "m1/pg_hba.conf": "host all all ::1/128 md5\nhost all app samenet md5\n"},
		"longer than 64 KiB":          {"d/cfg/dss_inst.ini": strings.Repeat("INST_ID=0\n", 100_000), "d/cfg/dss_vg_conf.ini": "data:/dev/sdb\n"},
	} {
		t.Chdir(t.TempDir())
		if found := cluster.check(t); len(found) != 1 || !strings.Contains(found[0].String(), want) {
			t.Errorf("got %.200q, want one finding with %q", found, want)
		}
	}
}
