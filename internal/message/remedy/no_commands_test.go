// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

// mayAdvise lists the files whose messages may have commands, because they reach no alarm and no remedy can replace them, by the beginning of their paths.
var mayAdvise = map[string]string{ // read-only
	"ha/client/":                         "a library for applications",
	"ha/opengauss/gausspgx/":             "likewise",
	"ha/topology/":                       "the monitor of clusters without managers",
	"ha/postgres/upgrade_check.go":       "the steps after an upgrade",
	"ha/upgrade/agent.go":                "likewise",
	"ha/member/init_":                    "gausskit init has no cluster yet",
	"ha/member/internal/poolsetup/":      "likewise",
	"ha/member/cluster_name.go":          "a check of the member file",
	"ha/member/tls_check.go":             "likewise",
	"ha/member/tls_issue.go":             "about a missing file",
	"ha/member/restore_service.go":       "the member does not start",
	"ha/opengauss/drcluster.go":          "about a configuration file",
	"ha/mode_shadow_availability.go":     "the risk of a plan",
	"ha/dcs/embedded/clone.go":           "the store does not start",
	"ha/params/plan.go":                  "the steps and risks of a plan",
	"ha/params/editor.go":                "the result of a change, with its number",
	"ha/upgrade/abandon.go":              "the procedure that abandons an upgrade",
	"ha/upgrade/catalog_plan.go":         "the next step of an upgrade that has succeeded",
	"internal/backup/inplace/advice.go":  "computed for restore --status",
	"internal/backup/inplace/explain.go": "the steps and risks of a plan",
	"internal/backup/inplace/client.go":  "the result of a restore",
	"internal/backup/setaside/":          "the member is stopped",
	"internal/backup/take/repository.go": "gausskit backup also works without the store",
	"internal/data/verify/":              "the findings of gausskit verify",
}

// TestMessagesHaveNoCommands keeps commands out of the texts of alarms, problems and refusals, because only a remedy is
// checked against the cluster's state. Any error of a manager can become such a text. Log entries are exempt.
func TestMessagesHaveNoCommands(t *testing.T) {
	command := regexp.MustCompile(`\b(?i:run|see|follow|use|with) "?(gausskit [a-z]|etcdctl|gs_ctl|Admin\.)|\b[Rr]un [A-Z]{5,}\b`)
	files, _, err := layout.Load("../../..")
	if err != nil {
		t.Fatal(err)
	}
	used := map[string]bool{}
	for _, f := range files {
		managers := []string{"ha/", "internal/backup/", "internal/data/", "internal/engine/", "internal/host/", "internal/pair/"}
		if f.IsTest() || !slices.ContainsFunc(managers, func(dir string) bool { return strings.HasPrefix(f.Path, dir) }) {
			continue
		}
		exemption := ""
		for prefix := range mayAdvise {
			if strings.HasPrefix(f.Path, prefix) {
				exemption = prefix
			}
		}
		for _, lit := range messageLiterals(f.AST) {
			text, _ := strconv.Unquote(lit.Value) // the parser has accepted it
			if !command.MatchString(text) {
				continue
			}
			used[exemption] = true
			if exemption == "" {
				t.Errorf("%v: %q has a command, want only the cause; offer the command in ha/remedy_rules.go", f.Fset.Position(lit.Pos()), text)
			}
		}
	}
	for prefix := range mayAdvise {
		if !used[prefix] {
			t.Errorf("%s has no message with a command, want it removed from mayAdvise", prefix)
		}
	}
}

// messageLiterals returns a file's string literals, except those of log entries.
func messageLiterals(file *ast.File) (all []*ast.BasicLit) {
	logs := regexp.MustCompile(`(?i)\blog(ger)?\.(Debug|Info|Warn|Error)$`)
	ast.Inspect(file, func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			all = append(all, lit)
		}
		call, ok := n.(*ast.CallExpr)
		return !ok || !logs.MatchString(types.ExprString(call.Fun))
	})
	return all
}
