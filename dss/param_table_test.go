// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss_test

import (
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// TestReleasesFollowTheirPinnedCommits has values on which the pinned commits of DSS differ from its tags, or from its own table.
func TestReleasesFollowTheirPinnedCommits(t *testing.T) {
	for _, c := range []struct {
		release     release.Release
		name, value string
		valid       bool
	}{
		{release.V601, "STORAGE_MODE", "RAID", true},
		{release.V601, "STORAGE_MODE", "SHARE_DISK", false},
		{release.V602, "STORAGE_MODE", "RAID", false},
		{release.V602, "STORAGE_MODE", "SHARE_DISK", true},
		{release.V603, "STORAGE_MODE", "SHARE_DISK", true},
		{release.V601, "MES_WAIT_TIMEOUT", "30000", false},
		{release.V602, "MES_WAIT_TIMEOUT", "30000", true},
		{release.V601, "LOG_COMPRESSED", "TRUE", false},
		{release.V602, "LOG_COMPRESSED", "TRUE", true},
		{release.V602, "DELAY_CLEAN_SEARCH_FRAGMENT", "64", true},
		{release.V700RC1, "DELAY_CLEAN_SEARCH_FRAGMENT", "64", false},
		{release.V602, "DISK_TYPE", "NORMAL", false},
		{release.V311, "_LOG_BACKUP_FILE_COUNT", "1024", false},
		{release.V500, "_AUDIT_BACKUP_FILE_COUNT", "1024", true},
		{release.V602, "_LOG_BACKUP_FILE_COUNT", "1024", true},
		{release.V602, "_LOG_BACKUP_FILE_COUNT", "1025", false},
	} {
		p, known := dss.ParamByName(c.name, c.release)
		if got := known && p.Check(c.value) == nil; got != c.valid {
			t.Errorf("%s=%s is valid in %v: %t, want %t", c.name, c.value, c.release, got, c.valid)
		}
	}
}
