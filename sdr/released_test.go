// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr_test

import (
	"context"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/hasite"
	"github.com/gausskit/gausskit/sdr/omsite"
)

// TestFingerprintsMatchTheRelease compares each task with the fingerprint that release c33d067b computes
// for it. If the fingerprints differ, neither version can resume a task that the other has started.
// Progress of that release has no outline (see plan.Progress), so never update the expected values.
func TestFingerprintsMatchTheRelease(t *testing.T) {
	om := func(cm bool, storage gssdr.Storage) func(string) sdr.Site {
		return func(name string) sdr.Site {
			s, err := omsite.New(omsite.Config{
				Name: name, Port: 26000, Exec: plan.Local{}, HasCM: cm, Storage: storage,
				Env:   []string{"GAUSSHOME=/app", "PGHOST=/run", "DSS_HOME=/dss"},
				Login: func(context.Context) (gssdr.Login, error) { return gssdr.Login{}, nil },
				Nodes: []omsite.Node{{Name: "dn_6001", Address: "192.0.2.1", Dir: "/data"}, {Name: "dn_6002", Address: "192.0.2.2", Dir: "/my data"}},
			})
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
	}
	managed := func(name string) sdr.Site { return hasite.New(nil, name, "test") }
	token := func(name string) sdr.Site { return sdr.Token{State: sdr.State{Cluster: name}} }
	for _, c := range []struct {
		name string
		site func(name string) sdr.Site
		want string // fingerprints of start, switchover, failover, return and stop for each pair of sites below
	}{
		{"managers", managed, "c75a 7e3d 3728 7c09 ce24 2cee 65fc 28e0 2f7e 9839 3d68 6c2a 6185 b51c c41d feba b012 1f42 1752 9839"},
		{"streaming", om(false, ""), "ea6c a740 0aa9 ec82 0829 1e23 06b1 c659 c717 2537 c83b 25e9 e381 cc8f a5ba 3c3a 5a5c 5232 d1a2 2537"},
		{"streaming with CM", om(true, ""), "2a71 228c 9d0d 3683 7294 1e23 1ef1 c659 c717 2537 9f4f 25e9 631f f492 c603 3c3a c214 5232 d1a2 2537"},
		{"storage array", om(false, gssdr.Dorado), "d1d2 3faa 72b6 ba50 509d b742 9879 66f4 9ee4 71c1 616c 29a1 82ee 55db 1080 d37d 6dcd 646d 6826 71c1"},
		{"storage array with CM", om(true, gssdr.Dorado), "78e2 2620 0aa8 51d4 509d 6f39 640c a064 0683 71c1 80c6 d501 4398 ca0e 1080 f637 a96b b913 9d5b 71c1"},
		{"shared storage", om(false, gssdr.Stream), "f615 5da5 a8bc c774 509d 2007 1d45 154c 3c86 71c1 618c 0af1 1bca ba10 1080 8367 da91 6f4e c713 71c1"},
		{"shared storage with CM", om(true, gssdr.Stream), "6701 d242 24b5 4832 509d adcc 9dd7 48a4 52ce 71c1 c4c7 4535 3e41 f15c 1080 bd33 a50a c642 9bd9 71c1"},
	} {
		var got []string
		for _, pair := range [][2]sdr.Site{
			{c.site("north"), c.site("south")},
			{c.site("north"), token("south")},
			{token("north"), c.site("south")},
			{c.site("north"), sdr.Lost("south")},
		} {
			for _, create := range []func(a, b sdr.Site) (sdr.Task, error){sdr.Start, sdr.Switchover, sdr.Failover, sdr.Return, sdr.Stop} {
				task, err := create(pair[0], pair[1])
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, task.Plan.Fingerprint()[:4])
			}
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%s: got %q; want %v", c.name, text, c.want)
		}
	}
}
