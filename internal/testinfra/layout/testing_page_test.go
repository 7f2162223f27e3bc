// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestNamedMakeTargetsExist checks each make command in the manual, the comments and the scripts.
func TestNamedMakeTargetsExist(t *testing.T) {
	makefile, err := os.ReadFile(root + "/Makefile")
	testkit.Must(t, err)
	files, texts := tree(t)
	texts = slices.Clone(texts)
	for _, f := range files {
		texts = append(texts, layout.Text{Path: f.Path, Src: f.Src})
	}
	inProse := regexp.MustCompile("`make ([a-z]+)[` ]|(?m:^make ([a-z]+)(?:$| +[A-Z#]))")
	inComment := regexp.MustCompile(`(?m)^\s*(?://|#) .*"make ([a-z]+)[" ]`)
	for _, text := range texts {
		command := inComment
		if strings.HasSuffix(text.Path, ".md") && text.Path != "CHANGELOG.md" {
			command = inProse
		}
		if !bytes.Contains(text.Src, []byte("make ")) {
			continue
		}
		for _, m := range command.FindAllSubmatch(text.Src, -1) {
			if target := string(bytes.Join(m[1:], nil)); !strings.Contains(string(makefile), "\n"+target+":") {
				t.Errorf("%s names make %s, which is not a target of the Makefile", text.Path, target)
			}
		}
	}
}

// TestNamedTestVariablesAreRead checks the variables in docs/internals/real-programs.md.
func TestNamedTestVariablesAreRead(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/internals/real-programs.md")
	testkit.Must(t, err)
	files, _ := tree(t)
	for _, m := range regexp.MustCompile("`((?:GAUSSKIT|DSSSTUB)_[A-Z_]+)").FindAllSubmatch(page, -1) {
		if !slices.ContainsFunc(files, func(f *layout.File) bool { return bytes.Contains(f.Src, append([]byte(`"`), m[1]...)) }) {
			t.Errorf("docs/internals/real-programs.md names %s, which nothing reads", m[1])
		}
	}
}
