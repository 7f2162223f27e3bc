// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"maps"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

func TestSwitchoverByGsSdrIsFollowed(t *testing.T) {
	t.Parallel()
	w := newFake(t)
	w.AddCM()
	w.run(start)
	// The tool changes the servers and its own files, but not this package's records.
	isRecord := func(name, _ string) bool { return strings.Contains(name, recordDir) }
	records := map[*sitesim.Host]map[string]string{}
	for _, h := range w.Hosts {
		records[h] = maps.Clone(h.Files)
		maps.DeleteFunc(records[h], func(name, text string) bool { return !isRecord(name, text) })
	}
	w.run(switchover)
	for h, files := range records {
		maps.DeleteFunc(h.Files, isRecord)
		maps.Copy(h.Files, files)
	}

	hasRoles := func(ofNorth, ofSouth sdr.Role) {
		t.Helper()
		north, south := w.sites()
		for site, want := range map[*Site]sdr.Role{north: ofNorth, south: ofSouth} {
			if st, err := site.Look(t.Context()); err != nil || st.Role != want || len(st.Open) > 0 {
				t.Errorf("Look at %s = %+v, %v; want the role %s", site.Name(), st, err, want)
			}
		}
	}
	hasRoles(sdr.RoleStandby, sdr.RolePrimary)
	w.clients, w.single = true, true
	w.run(func(n, s *Site) (sdr.Task, error) { return sdr.Switchover(s, n) })
	hasRoles(sdr.RolePrimary, sdr.RoleStandby)
	if n := w.missing(); n > 0 {
		t.Errorf("%d rows are lost", n)
	}
}
