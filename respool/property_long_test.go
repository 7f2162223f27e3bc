// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package respool_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/respool"
)

func TestGeneratedPairsHaveNoFinding(t *testing.T) {
	made := map[string]int{}
	all := releases()
	for seed := range uint64(120) {
		r := rand.New(rand.NewPCG(seed, 6))
		rel := all[int(seed)%len(all)]
		d := respool.Dual{Mode: respool.Dorado, SeparatePort: true, Primary: random(r, rel, "east", "10.1.0"), Standby: random(r, rel, "west", "10.2.0")}
		if r.IntN(3) == 0 && (conf.Known("ss_disaster_mode").Has(rel) || conf.Known("ss_stream_cluster").Has(rel)) {
			d.Mode = respool.Stream
		}
		if d.Mode == respool.Dorado && conf.Known("ss_dss_xlog_vg_name").Has(rel) {
			for _, c := range []*respool.Cluster{&d.Primary, &d.Standby} {
				if c.Log == "" {
					c.Log = "wal"
					c.Groups = append(c.Groups, respool.Group{Name: "wal", Volume: "/dev/wal"})
				}
			}
		}
		if !conf.Known("ss_dss_xlog_vg_name").Has(rel) && d.Mode == respool.Dorado {
			d.Shared = &respool.SharedLog{Path: "/dev/shared", Size: 64 << 30, PrimaryLock: "/lock/p", StandbyLock: "/lock/s"}
		}
		if err := d.Check(); err != nil {
			t.Fatalf("seed %d, %s: %v", seed, rel, err)
		}
		for _, f := range respool.Lint(respool.Input{Release: rel, Sites: d.Sites()}).Findings {
			if f.Site == "east" && expected(d.Primary, f) || f.Site == "west" && expected(d.Standby, f) {
				continue
			}
			t.Errorf("seed %d, %s: %s", seed, rel, f)
		}
		p, err := d.Plan()
		if err == nil {
			err = p.Check()
		}
		if errors.Is(err, respool.ErrInvalid) != !rel.Can(release.CrossClusterStorage) || err != nil && !errors.Is(err, respool.ErrInvalid) {
			t.Errorf("seed %d, %s: %v; want ErrInvalid exactly for a release without cross-cluster storage", seed, rel, err)
		}
		made[rel.String()+" "+string(d.Mode)]++
	}
	if len(made) < len(all) {
		t.Errorf("not all releases: %v", made)
	}
}
