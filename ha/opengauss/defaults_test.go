// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestMainStandbyNameFitsTemporarySchemas verifies that the first seven characters of a main
// standby's application name need no quoting. The server uses them unquoted in the names of
// temporary schemas.
func TestMainStandbyNameFitsTemporarySchemas(t *testing.T) {
	for _, as := range []string{"north/m2", "a-b/m2", "frankfurt/m-2"} {
		if name := opengauss.KnownAs("m2", ha.Upstream{Address: "127.0.0.1:5432", As: as}); strings.ContainsAny(name[:min(7, len(name))], ".-") {
			t.Errorf("%s is called %s", as, name)
		}
	}
}
