// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"go/ast"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const oneEngineList = "test/engines.txt"

// endToEnd holds the functions of each package below test, by name. Methods of different types may share a name.
type endToEnd map[string]map[string][]*ast.FuncDecl

func readEndToEnd(t *testing.T) endToEnd {
	files, _ := tree(t)
	all := endToEnd{}
	for _, f := range files {
		dir := path.Dir(f.Path)
		if path.Dir(dir) != "test" {
			continue
		}
		if all[dir] == nil {
			all[dir] = map[string][]*ast.FuncDecl{}
		}
		for _, decl := range f.AST.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok {
				all[dir][fn.Name.Name] = append(all[dir][fn.Name.Name], fn)
			}
		}
	}
	return all
}

// tests returns each test as "directory TestName", and whether it calls fixture.EachEngine.
func (e endToEnd) tests() map[string]bool {
	tests := map[string]bool{}
	for dir, functions := range e {
		for name, decls := range functions {
			if strings.HasPrefix(name, "Test") && name != "TestMain" && decls[0].Recv == nil {
				tests[dir+" "+name] = slices.Contains(identifiers(decls[0]), "EachEngine")
			}
		}
	}
	return tests
}

func identifiers(fn *ast.FuncDecl) (names []string) {
	for node := range ast.Preorder(fn) {
		if id, ok := node.(*ast.Ident); ok {
			names = append(names, id.Name)
		}
	}
	return names
}

// commandLines returns the text of the commands in a test, and in the functions that it names directly or indirectly.
// It does not evaluate conditions, and does not see the commands in a block of the manual.
func (e endToEnd) commandLines(test string) (text string) {
	dir, name, _ := strings.Cut(test, " ")
	seen := map[string]bool{}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		if seen[queue[0]] {
			continue
		}
		seen[queue[0]] = true
		for _, fn := range slices.Concat(e[dir][queue[0]], e["test/fixture"][queue[0]]) {
			queue = append(queue, identifiers(fn)...)
			for node := range ast.Preorder(fn) {
				text += commandLine(node)
			}
		}
	}
	return text
}

// commandLine returns a string literal, or the command that a call of a lab's method runs.
func commandLine(node ast.Node) string {
	switch node := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(node.Value) // empty for a number
		return text + "\n"
	case *ast.CallExpr:
		method, ok := node.Fun.(*ast.SelectorExpr)
		if !ok {
			return ""
		}
		first := map[string]int{"Expect": 3, "AwaitOutput": 3, "Gausskit": 1, "Command": 1, "succeed": 1}[method.Sel.Name]
		if first == 0 || len(node.Args) <= first {
			return ""
		}
		words := []string{"gausskit"}
		for _, arg := range node.Args[first:] {
			words = append(words, strings.TrimSpace(commandLine(arg)))
		}
		return strings.Join(words, " ") + "\n"
	}
	return ""
}

func readText(t *testing.T, name string) string {
	text, err := os.ReadFile(path.Join(root, name))
	testkit.Must(t, err)
	return string(text)
}

// readOneEngineList returns the tests as "directory TestName" or "directory *", and the commands as "gausskit COMMAND".
func readOneEngineList(t *testing.T) (tests, commands []string) {
	hasReason := false
	for line := range strings.Lines(readText(t, oneEngineList)) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || words[0] == "#":
			hasReason = len(words) > 1
		case !hasReason:
			t.Errorf("%s has no reason above %q, want a comment", oneEngineList, words)
		case words[0] == "gausskit":
			commands = append(commands, strings.Join(words, " "))
		default:
			for _, name := range words[1:] {
				tests = append(tests, words[0]+" "+name)
			}
		}
	}
	return tests, commands
}

// TestEndToEndTestsRunOnBothEngines requires that a test takes the engine and is part of the tour on openGauss, or is listed.
func TestEndToEndTestsRunOnBothEngines(t *testing.T) {
	all, tour := readEndToEnd(t), readText(t, ".ci/opengauss.txt")
	listed, _ := readOneEngineList(t)
	tests := all.tests()
	for _, test := range slices.Sorted(maps.Keys(tests)) {
		dir, _, _ := strings.Cut(test, " ")
		isListed := slices.Contains(listed, test) || slices.Contains(listed, dir+" *")
		inTour := strings.Contains(tour, "\n"+test+"/opengauss")
		switch {
		case isListed && inTour && tests[test]:
			t.Errorf("%s runs on both engines; delete it from %s", test, oneEngineList)
		case isListed:
		case !tests[test]:
			t.Errorf("%s has one engine; use fixture.EachEngine, or add it to %s below its reason", test, oneEngineList)
		case !inTour:
			t.Errorf("%s never runs on openGauss; add %[1]s/opengauss to .ci/opengauss.txt", test)
		}
	}
	for _, entry := range listed {
		if _, exists := tests[entry]; !exists && all[strings.TrimSuffix(entry, " *")] == nil {
			t.Errorf("%s lists %s, which does not exist", oneEngineList, entry)
		}
	}
}

// TestCommandsRunOnBothEngines requires that each command is in a test that takes the engine, or is listed.
func TestCommandsRunOnBothEngines(t *testing.T) {
	all, used := readEndToEnd(t), ""
	for test, both := range all.tests() {
		if both {
			used += all.commandLines(test)
		}
	}
	_, table, _ := strings.Cut(readText(t, "docs/reference/command.md"), "<!-- commands:begin -->")
	table, _, _ = strings.Cut(table, "<!-- commands:end -->")
	_, listed := readOneEngineList(t)
	unneeded := slices.Clone(listed)
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z][a-z-]*(?: [a-z]+)?)").FindAllStringSubmatch(table, -1) {
		command := "gausskit " + row[1]
		if regexp.MustCompile(command + `[\s;]`).MatchString(used) {
			continue
		}
		covers := func(entry string) bool { return strings.HasPrefix(command+" ", entry+" ") }
		if !slices.ContainsFunc(listed, covers) {
			t.Errorf("no test runs %s on both engines; add it to TestEverydayCommands, or to %s below its reason", command, oneEngineList)
		}
		unneeded = slices.DeleteFunc(unneeded, covers)
	}
	for _, entry := range unneeded {
		t.Errorf("%s lists %s, which runs on both engines or does not exist", oneEngineList, entry)
	}
}
