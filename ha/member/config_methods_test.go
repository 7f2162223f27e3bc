// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestPrivateMethodsOfConfigRunNoJobs checks that they use neither a context, which programs and connections
// need, nor the packages that run programs and write files. It does not follow calls.
func TestPrivateMethodsOfConfigRunNoJobs(t *testing.T) {
	forbidden := []string{"context", "exec", "command", "atomicfile", "privilege"}
	paths, err := filepath.Glob("*.go")
	testkit.Must(t, err)
	checked := 0
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		testkit.Must(t, err)
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !isPrivateMethodOfConfig(f) {
				continue
			}
			checked++
			for n := range ast.Preorder(f) {
				if use, ok := n.(*ast.SelectorExpr); ok && slices.Contains(forbidden, types.ExprString(use.X)) {
					t.Errorf("%s: Config.%s uses %s; give the job a type that holds the values it needs", path, f.Name, types.ExprString(use))
				}
			}
		}
	}
	if checked == 0 {
		t.Error("found no private method of Config")
	}
}

func isPrivateMethodOfConfig(f *ast.FuncDecl) bool {
	return f.Recv != nil && !f.Name.IsExported() && strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") == "Config"
}
