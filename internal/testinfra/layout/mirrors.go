// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// Mirror checks that two packages declare the same enumeration, so that its values can be converted
// between them. The enumeration is the block of constants that begins with the given name. Both blocks must
// have the same first value, and the same names in the same order. The case of a name is ignored, because a
// private constant often counts the values.
func Mirror(first, dir, mirror string, files []*File) []Finding {
	want, got := constantBlock(first, dir, files), constantBlock(first, mirror, files)
	if want != "" && strings.EqualFold(want, got) {
		return nil
	}
	return []Finding{{mirror, "mirror", fmt.Sprintf("the constants from %s on are [%s], but [%s] in %s", first, got, want, dir), "declare the same constants in both packages"}}
}

// constantBlock returns the names and the explicit values in a block of constants, or "" if there is none.
func constantBlock(first, dir string, files []*File) string {
	for _, f := range files {
		if f.Dir() != dir || f.IsTest() {
			continue
		}
		for _, d := range f.AST.Decls {
			block, ok := d.(*ast.GenDecl)
			if !ok || block.Tok != token.CONST {
				continue
			}
			var words []string
			for _, spec := range block.Specs {
				v := spec.(*ast.ValueSpec)
				words = append(words, v.Names[0].Name)
				for _, value := range v.Values {
					words = append(words, "= "+types.ExprString(value))
				}
			}
			if len(words) > 0 && words[0] == first {
				return strings.Join(words, " ")
			}
		}
	}
	return ""
}
