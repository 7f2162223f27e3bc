// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func expect(t *testing.T, got []string, err error, want ...string) {
	t.Helper()
	slices.Sort(got)
	slices.Sort(want)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

func TestFiles(t *testing.T) {
	source := []byte("package p\ntype Config struct {\nDir string `json:\"dataDir,omitempty\"`\nHook func() `json:\"-\"`\n}\ntype hidden struct{ A int `json:\"a\"` }\n")
	tree := fstest.MapFS{
		"ha/member/config.go":     {Data: source},
		"ha/internal/x/config.go": {Data: source},
		"docs/reference/http.md":  {Data: []byte("gausskit_prose\n| `gausskit_role` | Role |\n")},
		"ha/httpapi/openapi.json": {Data: []byte(`{"paths": {"/replica": {"get": {"parameters": [{"$ref": "#/components/parameters/l"}, {"name": "mode"}]}}},
			"components": {"parameters": {"l": {"name": "lag"}}}}`)},
	}
	got, err := jsonNames(tree)
	expect(t, got, err, "json ha/member.Config.Dir dataDir")
	got, err = metrics(tree)
	expect(t, got, err, "metric gausskit_role")
	got, err = routes(tree)
	expect(t, got, err, "route GET /replica", "route GET /replica lag", "route GET /replica mode")
}

func TestCommands(t *testing.T) {
	help := map[string]string{
		"":     "Title\n\nUsage:\n  gausskit [command]\n\nLook:\n  list   List members\n\nFlags:\n  -c, --config string   a file\n",
		"list": "Usage:\n  gausskit list\n\nAliases:\n  list, ls\n\nExamples:\n  gausskit list\n\nFlags:\n      --all   all clusters\n",
	}
	got, err := commands(func(args []string) (string, error) { return help[strings.Join(args, " ")], nil }, nil)
	expect(t, got, err, "command gausskit", "flag gausskit --config VALUE", "flag gausskit -c is --config",
		"command gausskit list", "alias gausskit list list", "alias gausskit list ls", "flag gausskit list --all")
}

func TestExportedNames(t *testing.T) {
	source := []byte(`package p
const A, b = 1, 2
type T[E any] struct { F, g int; *io.Reader }
type I interface { M(); m() }
type hidden struct{ X int }
func (*T[E]) Method() {}
func (hidden) Method() {}
func New() {}`)
	got, err := exportedNames(fstest.MapFS{"p/p.go": {Data: source}, "p/p_test.go": {Data: source}, "internal/p/p.go": {Data: source}})
	expect(t, got, err, "p.A", "p.T", "p.T.F", "p.T.Reader", "p.T.Method", "p.I", "p.I.M", "p.New")
}
