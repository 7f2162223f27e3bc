// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
)

// checkedBy lists, for each rule, the functions that report its violation. Add a function to an
// entry only if it checks exactly that rule. A different check needs a new rule code.
var checkedBy = map[string]string{
	"R1":                "checkHoldsGrant checkWithoutLease two",
	"T1":                "checkStores continueAlone",
	"T2":                "poweredOff",
	"T3":                "poweredOff",
	"T4":                "acknowledges",
	"E1":                "checkWithoutLease runsOnPledges",
	"E2":                "becameWritable checkPledges",
	"E3":                "checkPledges",
	"R2":                "ordered stored",
	"R3":                "ordered",
	"R4":                "becameWritable ordered",
	"Q1":                "acknowledges",
	"Q2":                "checkReliance",
	"Q3":                "checkPromise",
	"Q4":                "checkAttach",
	"Q5":                "checkAcquire",
	"Q6":                "CheckDecision checkAcquire checkSet",
	"Q7":                "CheckDecision checkSet",
	"Q8":                "checkSet",
	"W1":                "checkGuard watched",
	"W2":                "checkGuard watched",
	"W3":                "one",
	"P1":                "checkHealth ordered",
	"P2":                "checkHealth",
	"V1":                "checkSuspicion",
	"V2":                "checkSuspicion",
	"L1":                "checkFence fenced",
	"N1":                "checkNeedless",
	"N2":                "checkNeedless",
	"N3":                "checkNeedless",
	"N4":                "checkNeedless",
	"N5":                "checkNeedless",
	"N6":                "checkSuspicion",
	"N7":                "checkSuspicion",
	"N8":                "checkNeedless",
	"C1":                "checkConfirmers counts",
	"C2":                "checkParent choseParent follows",
	"C3":                "checkCascadeVote",
	"C4":                "checkCascade durable",
	"C6":                "watchFeeding",
	"S1":                "checkShadow recorded touched",
	"S2":                "begun checkBegin checkShadow",
	"S3":                "begun checkBegin",
	"S4":                "touched",
	"G0":                "checkAsked checkGroup",
	"G1":                "checkAsked checkMinority checkRunMode groupCheck runMode",
	"G2":                "checkAlone checkRunMode",
	"G3":                "checkRuns groupCheck",
	"G4":                "checkMajority checkMinority checkRebuiltAreNoMajority checkRunMode everywhere",
	"G5":                "checkGone groupStored",
	"G6":                "checkFounding checkGroup checkMinority checkOnlyCopy checkSole",
	"G7":                "checkNodes checkOutside checkRegroup regroup regroupAnswered regrouped",
	"G8":                "checkReplaced",
	"G9":                "groupAcknowledges",
	"G10":               "diverged",
	"G11":               "destroysInGroup startsNode",
	"M0":                "checkStorage",
	"M1":                "checkDropped",
	"M2":                "checkKick",
	"M3":                "checkLists checkVersion storageStored",
	"M4":                "checkOwner moved",
	"M5":                "checkPlace",
	"M6":                "checkLists silenced",
	"M7":                "storageCheck",
	"F1":                "checkSource sourceCheck twinCheck",
	"F2":                "checkFollowing sourceStored twinStored",
	"F3":                "checkFollowing sourcePromoted twinHasAll twinStored",
	"F4":                "checkSource",
	"F5":                "checkSource",
	"F6":                "acknowledges checkPartner checkStandsDown resolveSplit",
	"F7":                "sourceCheck twinCheck",
	"F9":                "checkSource",
	"identity":          "checkIdentity disturbed replaced",
	"durability":        "durable groupLed",
	"asynchronous loss": "durable",
	"verdict":           "durable groupLed",
	"survivor":          "groupLed",
	"switchover":        "durable",
	"reinit":            "checkDiscard",
	"last copy":         "destroys destroysInGroup",
	"hold":              "held heldInGroup",
	"agreement":         "agree",
	"reign":             "checkElected older",
	"tags":              "durable ruled",
	"pause":             "stored",
	"downtime":          "granted",
	"approval":          "granted",
	"flapping":          "granted",
	"expiry":            "operated",
	"schedule":          "operated",
	"take over":         "finish handOver",
	"F8":                "checkAllHalted checkStorage twinCheck",
	"recovery":          "PlayedRule finish play resolveSplit switchBack",
	"determinism":       "twice",
	"table":             "decided",
	"duties":            "decided",
	"busy":              "decided",
	"records":           "records",
	"script":            "RunSchedule play",
	"model":             "promote",
}

// toldRules finds the functions of this package that report a violation.
func toldRules(t *testing.T) map[string][]string {
	t.Helper()
	known := map[string]bool{}
	for _, r := range hatest.Rules() {
		known[r.Code] = true
	}
	begins, coded := regexp.MustCompile(`^([A-Z][0-9]+|[a-z ]+): `), regexp.MustCompile(`^[A-Z][0-9]+$`)
	found := map[string][]string{}
	files := token.NewFileSet()
	sources, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range sources {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(files, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range f.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			fails := map[ast.Expr]bool{} // expressions that certainly report a violation
			ast.Inspect(fn, func(n ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok {
					if to, ok := call.Fun.(*ast.SelectorExpr); ok && to.Sel.Name == "fail" {
						fails[call.Args[0]] = true
					}
				}
				lit, ok := n.(*ast.BasicLit)
				if !ok || lit.Kind != token.STRING {
					return true
				}
				text, _ := strconv.Unquote(lit.Value)
				m := begins.FindStringSubmatch(text)
				switch {
				case m == nil && fails[lit] && !strings.HasPrefix(text, "%"):
					t.Errorf("%s: %q names no rule", files.Position(lit.Pos()), text)
				case m == nil:
				case known[m[1]]:
					if !slices.Contains(found[m[1]], fn.Name.Name) {
						found[m[1]] = append(found[m[1]], fn.Name.Name)
					}
				case fails[lit] || coded.MatchString(m[1]):
					t.Errorf("%s: rule %q is not in the register", files.Position(lit.Pos()), m[1])
				}
				return true
			})
		}
	}
	return found
}

// TestRuleCodesAreUnique checks that each code is listed once, stands for one rule, and is checked
// somewhere.
func TestRuleCodesAreUnique(t *testing.T) {
	found, seen := toldRules(t), map[string]bool{}
	for _, r := range hatest.Rules() {
		if seen[r.Code] || r.Says == "" {
			t.Errorf("%s: twice in the register, or without a word", r.Code)
		}
		seen[r.Code] = true
		slices.Sort(found[r.Code])
		if by := strings.Join(found[r.Code], " "); by != checkedBy[r.Code] {
			t.Errorf("%s (%s)\n\tis checked by %q, expected %q: if it is the same rule, say so in checkedBy", r.Code, r.Says, by, checkedBy[r.Code])
		}
	}
	for _, code := range slices.Sorted(maps.Keys(checkedBy)) {
		if !seen[code] {
			t.Errorf("%s: no such rule", code)
		}
	}
}

// TestRulesOfTheSafetyProofsAreListed checks that every rule code mentioned in the documentation is defined.
func TestRulesOfTheSafetyProofsAreListed(t *testing.T) {
	codes := map[string]bool{"C5": true, "S5": true} // checked only indirectly, by the "durability" rule
	for _, r := range hatest.Rules() {
		codes[r.Code] = true
	}
	pages, err := filepath.Glob("../../docs/internals/*-proof.md")
	if err != nil {
		t.Fatal(err)
	}
	named := 0
	for _, page := range append(pages, "../../docs/internals/safety.md", "../../docs/internals/safeguards.md", "../../docs/reference/rules.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, code := range regexp.MustCompile(`\b[B-Z][0-9]+\b`).FindAllString(string(text), -1) { // skip codes that start with A, which denote assumptions
			named++
			if !codes[code] {
				t.Errorf("%s names %s, which is no rule", page, code)
			}
		}
	}
	if named < 100 {
		t.Errorf("%d rules are named: has the argument moved?", named)
	}
}

func TestRuleOf(t *testing.T) {
	for script, want := range map[string]string{
		"cluster members=3\nsettle 1m\n":                       "",
		"cluster members=2\nsettle 1m\ncrash m1\nsettle 1ms\n": "recovery",
	} {
		story, err := hatest.Play(script)
		if err != nil {
			t.Fatal(err)
		}
		broken, err := hatest.PlayedRule(story)
		rule, ok := hatest.RuleOf(broken)
		if err != nil || rule.Code != want || ok != (want != "") {
			t.Errorf("%s: rule of %v = %+v, %v; want %q", script, broken, rule, err, want)
		}
	}
	for text, want := range map[string]string{
		"L1: promotes, fenced none, required device": "L1", "F1: promotes in a standby cluster": "F1", "X9: new": "", "": "",
	} {
		if rule, ok := hatest.RuleOf(fmt.Errorf("decide: %w", errors.New(text))); ok {
			t.Errorf("%q is not said by a rule: %+v", text, rule)
		}
		if rule, ok := hatest.RuleOf(errors.New(text)); rule.Code != want || ok != (want != "") {
			t.Errorf("RuleOf(%q) = %+v, want %q", text, rule, want)
		}
	}
}
