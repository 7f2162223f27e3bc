// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestModeLeaksFindsNamesOutsideTheirFiles(t *testing.T) {
	const uses = "package p\nfunc f(d D) {\n\t_ = ModeA // ModeA\n\td.a()\n\t_, _ = d.a, d.a(1)\n}\n"
	files := parse(t, "p/a_own.go", uses, "p/switch.go", uses, "p/other.go", uses, "p/other_test.go", uses, "q/other.go", uses)
	modes := []layout.Mode{{Names: []string{"ModeA", "a()", "renamed"}, Files: []string{"a*.go"}}}
	expect(t, layout.ModeLeaks("p", modes, []string{"switch.go"}, files),
		"p/other.go:3 ModeA outside a*.go", "p/other.go:4 a() outside a*.go", "p no identifier renamed")
}

// TestModesStayInTheirFiles checks that the code which all modes share names none of them. Only the
// arbiter files select a mode, and decide_components.go connects its memory.
func TestModesStayInTheirFiles(t *testing.T) {
	files, _ := tree(t)
	report(t, layout.ModeLeaks("ha", []layout.Mode{
		// Standby clusters and shadow mode extend the arbiter of lease and quorum mode.
		{Names: []string{"ArbitrationGrant", "grantArbiter", "grantMode"}, Files: []string{"mode_grant*.go", "mode_follow*.go", "mode_shadow*.go"}},
		{Names: []string{"sourceArbiter", "sourceMode", "source()"}, Files: []string{"mode_follow*.go"}},
		{Names: []string{"shadowArbiter", "shadowMode", "shadow()"}, Files: []string{"mode_shadow*.go"}},
		{Names: []string{"ArbitrationDCF", "groupArbiter", "groupMode", "group()"}, Files: []string{"mode_group*.go"}},
		{Names: []string{"ArbitrationStorage", "storageArbiter", "storageMode", "storage()", "storageMemory"}, Files: []string{"mode_storage*.go"}},
		// DCF and shared storage have a common part, whose memory is stored in Machine.Group.
		{Names: []string{"databaseArbiter"}, Files: []string{"mode_database*.go", "mode_group*.go", "mode_storage*.go"}},
		{Names: []string{"groupMemory"}, Files: []string{"mode_database*.go", "mode_group*.go"}},
	}, []string{"mode_arbiter*.go", "decide_components.go"}, files))
}
