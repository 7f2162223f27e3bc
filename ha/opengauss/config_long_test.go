// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestParametersFollowTheRelease verifies that a parameter unknown to the release is
// rejected before anything is written, because the server would not start with it.
func TestParametersFollowTheRelease(t *testing.T) {
	shared.prepare(t)
	c := config("m-1", filepath.Join(shared.base, "nowhere"), 28000, nil)
	c.Parameters = map[string]string{"no_such_parameter": "1", "shared_buffers": "1GB", "pg_stat_statements.max": "10", "cluster_run_mode": "cluster_primary"}
	_, err := opengauss.New(c)
	for _, want := range []string{"no_such_parameter: not a parameter of any known release", "cluster_run_mode: not a parameter of release "} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("New = %v, want an error with %q", err, want)
		}
	}
	if err != nil && (strings.Contains(err.Error(), "shared_buffers") || strings.Contains(err.Error(), "pg_stat_statements")) {
		t.Error(err)
	}
}
