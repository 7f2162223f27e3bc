// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestFailureMessagesNeedAWord(t *testing.T) {
	const body = `

func check() {
	t.Errorf("%+v, %v", got, err)
	l.t.Fatalf("%s:\n%-8.3s\t%[1]d", name, got)
	t.Error(got)
	t.Fatal(got, err)
	t.Error(name + ": " + got)
	t.Fatal()
	t.Errorf("F(%d) = %v, want %v", x, got, want)
	t.Error("no primary in", name)
	t.Fatal("timed out waiting for " + what)
	t.Fatal(err)
	t.Error(ctx.Err())
	t.Errorf(format, args...)
	http.Error(w, text, code)
	_ = fmt.Errorf("%s: %w", name, err)
}
`
	files := parse(t,
		"a_test.go", `package a; import "net/http"`+body,
		"helper.go", `package a; import ("net/http"; "testing")`+body,
		"product.go", `package a; import "net/http"`+body)
	const what = " without a word"
	for _, f := range files[:2] {
		expect(t, layout.FailureMessages(f), f.Path+":4 Errorf"+what, f.Path+":5 Fatalf"+what, f.Path+":6 Error"+what,
			f.Path+":7 Fatal"+what, f.Path+":8 Error"+what, f.Path+":9 Fatal"+what)
	}
	expect(t, layout.FailureMessages(files[2]))
}
