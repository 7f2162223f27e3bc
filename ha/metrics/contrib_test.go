// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/metrics"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

const (
	contrib = "../../contrib/"
	board   = contrib + "grafana/gausskit.json"
	alerts  = contrib + "prometheus/alerts.yml"
)

// promtool runs promtool, which Debian ships in the prometheus package.
func promtool(t *testing.T, args ...string) {
	t.Helper()
	program, err := exec.LookPath("promtool")
	if err != nil {
		longtest.Missing(t, "promtool is not installed")
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Run(); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, output.String())
	}
}

// TestAlertRules evaluates the alert rules against a few hours of metrics.
func TestAlertRules(t *testing.T) {
	promtool(t, "check", "rules", alerts)
	promtool(t, "test", "rules", contrib+"prometheus/alerts_test.yml")
}

// expressions returns the queries of the dashboard.
func expressions(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(board)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	var look func(v any)
	look = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, x := range v {
				look(x)
			}
		case map[string]any:
			for name, x := range v {
				if e, ok := x.(string); ok && name == "expr" {
					all = append(all, e)
				}
				look(x)
			}
		}
	}
	var v any
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatal(err)
	}
	look(v)
	if len(all) < 10 {
		t.Fatalf("%d questions; want at least 10", len(all))
	}
	slices.Sort(all)
	return all
}

// TestDashboardQueriesParse verifies that Prometheus can parse every dashboard query.
func TestDashboardQueriesParse(t *testing.T) {
	type rule struct {
		Record string `json:"record"`
		Expr   string `json:"expr"`
	}
	var rules []rule
	for _, e := range expressions(t) {
		rules = append(rules, rule{"board", strings.ReplaceAll(e, "$__rate_interval", "1m")})
	}
	text, err := json.Marshal(map[string]any{"groups": []any{map[string]any{"name": "board", "rules": rules}}}) // JSON is valid YAML
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "board.yml")
	if err := os.WriteFile(name, text, 0o644); err != nil {
		t.Fatal(err)
	}
	promtool(t, "check", "rules", "--lint=none", name)
}

// onPage checks that a page's table lists each metric of a collector with its help text. It adds
// the metric names to known and returns the page.
func onPage(t *testing.T, page string, c prometheus.Collector, known map[string]bool) string {
	t.Helper()
	text, err := os.ReadFile("../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	descs := make(chan *prometheus.Desc, 100)
	c.Describe(descs)
	close(descs)
	for d := range descs {
		m := regexp.MustCompile(`fqName: "(\w+)", help: "([^"]*)"`).FindStringSubmatch(d.String())
		if m == nil {
			t.Fatalf("cannot find the name and help in the description %v", d)
		}
		known[m[1]] = true
		if row := "| `" + m[1] + "` | " + strings.TrimSuffix(m[2], ".") + " |\n"; !strings.Contains(string(text), row) {
			t.Errorf("%s does not have the row\n%s", page, row)
		}
	}
	return string(text)
}

// TestMetricsOnPages verifies that the documentation lists each metric with its help text, and that
// the documentation, the dashboard and the alerts use no other metrics.
func TestMetricsOnPages(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *ha.Admin, nodes map[ha.MemberID]*ha.Node) {
		known := map[string]bool{ // internal to package member
			"gausskit_clock_offset_seconds": true, "gausskit_clock_trusted": true,
			"gausskit_disk_free_bytes": true, "gausskit_disk_size_bytes": true,
		}
		page := onPage(t, "docs/reference/http.md", metrics.New(nodes["m1"]), known)
		sites := onPage(t, "docs/operate/second-site.md", metrics.NewSites(nil), known)
		rules, err := os.ReadFile(alerts)
		if err != nil {
			t.Fatal(err)
		}
		for where, text := range map[string]string{"docs/reference/http.md": page, "docs/operate/second-site.md": sites, board: strings.Join(expressions(t), "\n"), alerts: string(rules)} {
			for _, name := range regexp.MustCompile(`\bgausskit_\w+`).FindAllString(text, -1) {
				if name = strings.TrimSuffix(name, "_bucket"); name != "gausskit_sdr" && !known[name] { // gausskit_sdr is a directory name
					t.Errorf("%s names %s, which is no metric", where, name)
				}
			}
		}
	})
}
