// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestEngineComponentsOwnTheirState(t *testing.T) {
	files, _ := tree(t)
	for _, dir := range []string{"ha/postgres", "ha/opengauss"} {
		report(t, layout.Owners(module, layout.Components{Dir: dir, Shared: "instance", Whole: "Engine"}, files))
	}
}
