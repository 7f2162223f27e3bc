// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestPublicPackagesHaveExamples(t *testing.T) {
	needServer := []string{
		"ha/dcs/embedded", "ha/guard", "ha/proxy", "ha/topology/monitor", "ha/topology/mysql", "ha/topology/opengauss",
		"ha/topology/postgres", "ha/topology/topologytest", "plan/sshexec",
	}
	files, _ := tree(t)
	sdk := slices.DeleteFunc(slices.Clone(files), func(f *layout.File) bool {
		top, _, _ := strings.Cut(f.Dir(), "/")
		return top == "docs" || slices.Contains(free(), top)
	})
	report(t, layout.Examples(sdk, needServer))
}

func TestMissingExamplesAreFound(t *testing.T) {
	const code, unchecked = "package p\nfunc F() {}\n", "package p_test\nfunc Example() {}\n"
	files := parse(t,
		"good/p.go", code, "good/p_test.go", "package p_test\nfunc ExampleF() {\n// Output: 1\n}\n",
		"none/p.go", code, "none/q.go", code,
		"unchecked/p.go", code, "unchecked/p_test.go", unchecked,
		"server/p.go", code, "server/p_test.go", unchecked,
		"listed/p.go", code,
		"a/internal/p/p.go", code,
		"doc.go", "package root\n",
	)
	expect(t, layout.Examples(files, []string{"server", "listed"}),
		"none/p.go:1 none has no example", "listed/p.go:1 listed has no example", "unchecked/p.go:1 unchecked has no example with checked output")
}
