// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

const (
	root  = "../../../"
	rules = root + "contrib/prometheus/monitor-alerts"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestMetrics(t *testing.T) {
	withCanned(t, func(b *bed) {
		b.servers.Edit("shop-2:5432", func(m *topology.Member) { m.Applied.LSN -= 2048 })
		b.crash("shop-3:5432")
		text := b.send("GET /metrics", "", "Authorization", "Bearer "+readerToken).Body.String()
		for _, want := range []string{
			`active 1`, `cluster_severity{cluster="billing"} 0`, `cluster_severity{cluster="shop"} 2`,
			`operations_total{operation="failover",outcome="done"} 0`,
			`problem{cluster="shop",code="dead-replica",member="shop-3:5432",severity="warning"} 1`,
			`member_up{cluster="shop",member="shop-3:5432"} 0`, `member_writable{cluster="shop",member="shop-1:5432"} 1`,
			`member_lag_bytes{cluster="shop",member="shop-2:5432"} 2048`, `member_synchronous{cluster="shop",member="shop-2:5432"} 1`,
		} {
			if !strings.Contains(text, "\ngausskit_monitor_"+want+"\n") {
				b.Errorf("missing %s", want)
			}
		}
		if regexp.MustCompile(`lag_\w+\{.*shop-3`).MatchString(text) {
			b.Error("a dead replica has a lag")
		}
	})
}

func TestAlertRules(t *testing.T) {
	program, err := exec.LookPath("promtool")
	if err != nil {
		longtest.Missing(t, "promtool is not installed")
	}
	if out, err := exec.CommandContext(t.Context(), program, "test", "rules", rules+"_test.yml").CombinedOutput(); err != nil {
		t.Errorf("promtool test rules failed: %v\n%s", err, out)
	}
}

func TestManualListsPathsAndMetrics(t *testing.T) {
	manual, migration := read(t, root+"docs/reference/monitor-api.md"), read(t, root+"docs/monitor/orchestrator.md")
	h := &Handler{}
	for _, r := range h.routes() {
		if !strings.Contains(manual, "`"+strings.Replace(r.pattern, "/api/v1", "", 1)+"`") {
			t.Errorf("docs/reference/monitor-api.md lacks %s", r.pattern)
		}
	}
	for _, r := range h.legacyRoutes() {
		if name := strings.Split(r.pattern, "/")[2]; !regexp.MustCompile("[` ]" + name + "[`/]").MatchString(migration) {
			t.Errorf("docs/monitor/orchestrator.md lacks %s", r.pattern)
		}
	}
	for _, f := range families() {
		if row := "| `gausskit_monitor_" + f.name + "` | " + strings.TrimSuffix(f.help, ".") + " |"; !strings.Contains(manual, row) {
			t.Errorf("docs/reference/monitor-api.md lacks the row\n%s", row)
		}
	}
	for _, m := range regexp.MustCompile(`gausskit_monitor_(\w+)`).FindAllStringSubmatch(manual+read(t, rules+".yml"), -1) {
		if !slices.ContainsFunc(families(), func(f family) bool { return f.name == m[1] }) {
			t.Errorf("%s is not a metric", m[0])
		}
	}
}
