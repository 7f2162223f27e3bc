// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/docs"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

// TestManualDescribesEachAdminMethod checks that docs/sdk/admin.md describes each method of Admin.
func TestManualDescribesEachAdminMethod(t *testing.T) {
	text, err := os.ReadFile("../docs/sdk/admin.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	orders := reflect.TypeFor[*ha.Admin]()
	for i := range orders.NumMethod() {
		if name := orders.Method(i).Name; !regexp.MustCompile(`\b`+name+`\(`).MatchString(page) && !strings.Contains(page, "`"+name+"`") {
			t.Errorf("docs/sdk/admin.md does not have Admin.%s: add a row, and describe its effect, refusals and risk on the page of its task", name)
		}
	}
}

// TestManualDescribesEachAlarm compares docs/troubleshoot/alarms.md with the code. The page must have a section with advice
// for each alarm code, and a row for each reason and each problem. It must list only alarms that
// the code can raise.
func TestManualDescribesEachAlarm(t *testing.T) {
	page := docs.Alarms
	var documented []ha.AlarmCode
	for _, m := range regexp.MustCompile(`(?m)^### (.*)`).FindAllStringSubmatch(page, -1) {
		documented = append(documented, ha.AlarmCode(m[1]))
		if !slices.Contains(ha.AlarmCodes(), ha.AlarmCode(m[1])) {
			t.Errorf("docs/troubleshoot/alarms.md has a section %q, which is no alarm code", m[1])
		}
	}
	for _, code := range ha.AlarmCodes() {
		if !slices.Contains(documented, code) || len(remedy.ForCode(string(code))) == 0 {
			t.Errorf(`docs/troubleshoot/alarms.md needs a section "### %s" with a paragraph that begins with "**What to do.**"`, code)
		}
	}
	for r := ha.Reason(1); ; r++ {
		word, err := r.MarshalText()
		if err != nil {
			break
		}
		for _, text := range []string{string(word), r.Description()} {
			if !strings.Contains(page, "`"+text+"`") {
				t.Errorf("docs/troubleshoot/alarms.md does not have the reason %q: add a row with what to do", text)
			}
		}
	}
	raised := alarmTexts(t)
	for _, said := range raised {
		if !strings.Contains(page, said) {
			t.Errorf("docs/troubleshoot/alarms.md does not have the text %q: add a row with what to do", said)
		}
	}
	_, sites, _ := strings.Cut(page, "\n## Two sites\n")
	sites, _, _ = strings.Cut(sites, "\n## ")
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)`").FindAllStringSubmatch(sites, -1)
	if len(rows) < 10 {
		t.Errorf("%d alarms of two sites on the page", len(rows))
	}
	for _, row := range rows {
		if !slices.ContainsFunc(raised, func(said string) bool { return strings.Contains(row[1], said) }) {
			t.Errorf("docs/troubleshoot/alarms.md has the alarm %q, which is never raised", row[1])
		}
	}
}

// alarmTexts returns the fixed parts of the messages that have no alarm code of their own. These
// are members' problems and alarms about a pair of sites.
func alarmTexts(t *testing.T) []string {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	sites, err := filepath.Glob("../sdr/*.go") // the alarms between two sites
	if err != nil {
		t.Fatal(err)
	}
	paths = append(paths, sites...)
	// These messages are listed by hand because they are named constants or are built at run time.
	said := []string{"could not become primary:", "no election: the only remaining member is a cascade standby", "is dead:", "promote:", "init:", "the server does not answer:", "its replication connection is rejected by m1:", "a new connection would be rejected:"}
	texts := func(n ast.Node) {
		ast.Inspect(n, func(n ast.Node) bool {
			lit, ok := n.(*ast.BasicLit)
			if !ok || lit.Kind != token.STRING {
				return true
			}
			text, err := strconv.Unquote(lit.Value)
			if err != nil {
				t.Fatal(err)
			}
			for _, part := range regexp.MustCompile(`%[a-z]`).Split(text, -1) {
				if part = strings.Trim(part, " :;,(\""); len(part) > 3 {
					said = append(said, part)
				}
			}
			return true
		})
	}
	maker := regexp.MustCompile(`^([aA]larms?|problem|(set|add|fencing|group|source|successor)Problem|fail|reportFailure|vetoRequest)$`)
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") || slices.Contains([]string{"alarm.go", "alarm_cluster.go", "alarm_member.go"}, path) { // these alarms have codes
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if maker.MatchString(n.Name.Name) {
					texts(n.Body)
					return false
				}
			case *ast.CallExpr:
				if fn, ok := n.Fun.(*ast.SelectorExpr); ok && maker.MatchString(fn.Sel.Name) {
					for _, arg := range n.Args {
						texts(arg)
					}
				}
			case *ast.AssignStmt:
				for i, to := range n.Lhs {
					field, ok := to.(*ast.SelectorExpr)
					if ok && i < len(n.Rhs) && slices.Contains([]string{"Problem", "lastError"}, field.Sel.Name) {
						texts(n.Rhs[i])
					}
				}
			}
			return true
		})
	}
	if len(said) < 30 {
		t.Fatalf("found the alarms %q only", said)
	}
	return said
}
