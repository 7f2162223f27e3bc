// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/data/datacheck"
)

func (c *cluster) isLeaderless() (is bool) {
	c.with(func() { is = c.leaderless })
	return is
}

func (*member) Files(context.Context, datacheck.Finding) (string, error) { return "base/5/16384", nil }

func (m *member) Repeat(_ context.Context, f datacheck.Finding) (r datacheck.Report, _ error) {
	m.with(func() {
		if !m.repaired || f.Evidence == datacheck.Fading {
			r.Skipped = []datacheck.Finding{f}
		}
	})
	return r, nil
}

func (m *member) repair() {
	m.with(func() { m.repaired = true })
	m.pass(10 * time.Second)
}

func TestDamagedIndexIsALastResortUntilItIsRebuilt(t *testing.T) {
	run(t, func(c *cluster) {
		index := finding("t")
		index.Cause, index.Rebuildable = "public.t_key: invalid page", true
		c.m2.submit(datacheck.Verdict{Findings: []datacheck.Finding{index}})
		c.m3.after(datacheck.Copy, "u")
		c.pass(time.Hour)
		c.m2.want("failed unfit", "the index public.t_key must be rebuilt")
		c.with(func() {
			if !c.m2.state.IndexesOnly || c.m3.state.IndexesOnly {
				t.Errorf("states = %+v and %+v, want IndexesOnly in the first only", c.m2.state, c.m3.state)
			}
			c.leaderless = true
		})
		c.m2.want("failed unfit", "")
		c.m2.want("failed", "the index public.t_key must be rebuilt")
		c.m3.want("failed unfit nosync", "")
		c.m2.repair()
		c.m2.want("passed", "")
	})
}

func TestMissingLibraryRaisesAnAlarmUntilItIsInstalled(t *testing.T) {
	run(t, func(c *cluster) {
		c.m2.submit(datacheck.Verdict{Pending: []datacheck.Finding{{Library: "$libdir/vector", Cause: "cannot load $libdir/vector"}}})
		c.m2.restart()
		c.pass(time.Minute)
		c.m2.want("inconclusive", "$libdir/vector")
		c.m2.repair()
		c.m2.want("passed", "")
	})
}

func TestFindingsOfOlderReleasesAreTestedAgain(t *testing.T) {
	for cause, want := range map[string]string{
		"file base/5/16384 ends within a page, after 12288 bytes":                             "passed",
		"i: cannot fetch rows through the index: could not read block 9 in file base/5/16384": "failed unfit nosync",
		"i: cannot fetch rows through the index: could not access file $libdir/vector":        "passed",
		"a row in block 0 has transaction ID 900, but the server's next ID is 800":            "failed unfit nosync",
	} {
		run(t, func(c *cluster) {
			c.m2.stop()
			saved := `{"version":"15.1","findings":[{"database":"orders","relation":"public.t","cause":"` + cause + `"}]}`
			if err := os.WriteFile(filepath.Join(c.m2.dir, "data-checked.json"), []byte(saved), 0o600); err != nil {
				c.Fatal(err)
			}
			c.m2.start()
			c.m2.want("failed unfit nosync", cause)
			c.m2.repair()
			c.m2.want(want, "")
		})
	}
}
