// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLinesOfAnAdoptedFileHideARule(t *testing.T) {
	c := Config{Engine: OpenGauss, DataDir: t.TempDir()}
	const file = `host postgres gausskit 10.0.0.2/32 sha256
host all all 127.0.0.1/32 trust
host all app 10.0.0.5/32 sha256
host all all all sha256
host all late 10.0.0.6/32 sha256
`
	if err := os.WriteFile(filepath.Join(c.DataDir, "pg_hba.conf"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := c.hiddenByFile([]string{"host all all 0.0.0.0/0 reject"}); len(got) != 1 || !strings.Contains(got[0], "host all app 10.0.0.5/32") {
		t.Errorf("the rule is hidden by %q, want only the line for app", got)
	}
}
