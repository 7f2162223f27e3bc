// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/message/unsupported"
)

// oneWAL is the first catalog version in which the instances on shared storage have a common WAL and control record.
const oneWAL = 92973

// CheckStorage reports why a database on shared storage cannot move to the installation in home while it runs.
func CheckStorage(span Span, home string) error {
	if span.From < oneWAL && (span.To >= oneWAL || series(span.From) != series(span.To)) {
		return fmt.Errorf("this upgrade is impossible on shared storage, because %s; use gs_upgradectl, or dump the database into a new cluster",
			unsupported.PoolLayout)
	}
	var missing []error
	for _, name := range []string{"bin/dssserver", "bin/dsscmd", "lib/libdms.so", "lib/libdssapi.so", "lib/libclient.so"} {
		if _, err := os.Stat(filepath.Join(home, name)); err != nil {
			missing = append(missing, fmt.Errorf("shared storage needs %s in the new release, too: %w", name, err))
		}
	}
	return errors.Join(missing...)
}
