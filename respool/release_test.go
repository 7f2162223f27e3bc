// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

// ofRelease adapts a description to a release.
func ofRelease(c respool.Cluster, r release.Release) respool.Cluster {
	c.Release = r
	if !r.Can(release.DSSMaintainShown) { // such a release also has no separate volume group for the log
		c.Log, c.Groups = "", c.Groups[:1]
	}
	return c
}

// TestPlansOfAllReleases runs the plans that each release accepts, with fake programs that print
// that release's output. Every plan must succeed.
func TestPlansOfAllReleases(t *testing.T) {
	refused := map[string]string{} // the releases that reject each plan
	for r := range release.All() {
		if !dss.HasDSS(r) || !r.Can(release.SharedStorage) {
			continue
		}
		nodes := ofRelease(small("/srv/x"), r)
		nodes.Manager.Kind = respool.ManagerNodes
		pair := smallPair("/srv/x")
		pair.Primary, pair.Standby = ofRelease(pair.Primary, r), ofRelease(pair.Standby, r)
		if pair.Primary.Log == "" {
			pair.Shared = &respool.SharedLog{Path: "/srv/x/dev/shared", Size: 64 << 30, PrimaryLock: "/srv/x/lock/p", StandbyLock: "/srv/x/lock/s"}
		}
		for name, make := range map[string]func() (plan.Plan, error){"one": ofRelease(small("/srv/x"), r).Plan, "nodes": nodes.Plan, "pair": pair.Plan} {
			p, err := make()
			if errors.Is(err, respool.ErrInvalid) {
				refused[name] += " " + r.String()
				t.Logf("%s of %s: %v", name, r, err)
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				w := &world{files: memory{}, of: r}
				if pair.Shared != nil {
					w.files.write(pair.Shared.Path, "")
				}
				if err := runner(p, w, new(plan.MemoryStore)).Run(t.Context()); err != nil {
					t.Errorf("%s of %s: %v; want no error", name, r, err)
				}
			})
		}
	}
	if refused["one"] != "" || refused["nodes"] != " 3.1.1" || refused["pair"] != " 3.1.1 5.0.0 6.0.2" {
		t.Errorf("refused: %q; want refusals only by the releases that lack each feature", refused)
	}
}

// TestShmKeyIsChecked verifies that a key above 64 is rejected, because dssserver does not start
// with it.
func TestShmKeyIsChecked(t *testing.T) {
	for key, want := range map[int]bool{0: true, 64: true, 65: false, -1: false} {
		c := small("/srv/x")
		for i := range c.Members {
			c.Members[i].ShmKey = key
		}
		if err := c.Check(); (err == nil) != want || err != nil && !strings.Contains(err.Error(), "1 to 64") {
			t.Errorf("Check with ShmKey %d = %v, want success: %v, or else the range 1 to 64", key, err, want)
		}
	}
}
