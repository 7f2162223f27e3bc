// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/respool"
)

// makePool creates a resource-pooling cluster on local plain files by running its plan with the
// real programs. This takes minutes, so $GAUSSKIT_TEST_POOL can name a directory that keeps the
// cluster for the next run.
func (c *sharers) makePool(members int) {
	t := c.t
	t.Helper()
	who, as := serverUser(t)
	kept := filepath.Join(c.base, "pool.json")
	if text, err := os.ReadFile(kept); err == nil {
		var pool respool.Cluster
		if err := json.Unmarshal(text, &pool); err != nil || len(pool.Members) != members {
			t.Fatalf("%s: %d members, %v; want %d", kept, len(pool.Members), err, members)
		}
		c.use(pool)
		return
	}
	pool := c.describe(members, who.Username)
	p, err := pool.Plan()
	if err != nil {
		t.Fatal(err)
	}
	carryOut(t, p, as, nil)
	text, err := json.Marshal(pool)
	if err != nil {
		t.Fatal(err)
	}
	c.write(kept, string(text), 0o644)
	c.use(pool)
}
