// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// superseded waits until the site knows that the other one was promoted in its place, and
// checks that none of its servers accepts writes.
func (s *site) superseded(by *site) {
	s.Helper()
	s.until("a superseded cluster", func() bool {
		st := s.status()
		return st.Source != nil && st.Source.Rival.Address != "" && st.Source.Main != ""
	})
	if st := s.status(); st.Source.Cluster != by.name || !strings.Contains(strings.Join(st.Alarms(), "\n"), "superseded: "+by.name) {
		s.Errorf("source = %+v with alarms %q, want it superseded by %s", st.Source, st.Alarms(), by.name)
	}
	for name, m := range s.members {
		if err := m.Write(s.ctx, rowKey()); err == nil {
			s.Errorf("%s/%s accepts writes; want an error", s.name, name)
		}
	}
}

// TestSupersededCluster promotes the second site while the first has no power. When the first site
// returns, it detects the promotion and keeps its data until it is told to follow. The test then
// promotes the first site by force while the second is running. The second site's primary must
// detect this promotion and stop.
func TestSupersededCluster(t *testing.T) {
	a := newSite(t, "north", 2, nil)
	a.start("m-1")
	a.primary()
	a.start("m-2")
	src := a.asSource()
	b := newSite(t, "south", 2, &src)
	b.start("m-1")
	b.start("m-2")
	b.follows("")
	partner := b.asSource()
	known := partner // omits the server to be promoted, which must be discovered through its standby
	known.Addresses = slices.DeleteFunc(slices.Clone(partner.Addresses), func(at string) bool { return at == b.members[b.status().Source.Main].Upstream().Address })
	testkit.Must(t, a.admin.SetPartner(a.ctx, ha.PartnerSpec{Partner: &known, Reason: "two sites"}))
	a.until("a partner that was seen", func() bool {
		st := a.status()
		return st.Partner != nil && st.Partner.Status.Timeline != 0 && len(st.Alarms()) == 0
	})
	a.reaches(b)

	kept, last := rowKey(), a.members[a.primary()]
	testkit.Must(t, last.Write(a.ctx, kept))
	a.kill("m-1")
	a.kill("m-2")
	_, err := b.admin.PromoteCluster(b.ctx, ha.PromoteClusterSpec{SourceStopped: true, Force: true, Reason: "north has no power"})
	testkit.Must(t, err)
	testkit.Must(t, b.members[b.primary()].Write(b.ctx, rowKey()))

	a.start("m-1")
	a.start("m-2")
	a.superseded(b)
	a.until("what the first site acknowledged last is there still", func() bool { // its server may still be starting
		has, err := last.Has(a.ctx, kept)
		return err == nil && has
	})
	if _, err := a.admin.FollowCluster(a.ctx, ha.FollowSpec{Source: partner}); err == nil {
		t.Error("FollowCluster discards the superseded data without force")
	}
	_, err = a.admin.FollowCluster(a.ctx, ha.FollowSpec{Source: partner, Force: true})
	testkit.Must(t, err)
	a.follows("")
	b.reaches(a)

	_, err = a.admin.PromoteCluster(a.ctx, ha.PromoteClusterSpec{Force: true, Reason: "by mistake"})
	testkit.Must(t, err)
	b.superseded(a)
	testkit.Must(t, a.members[a.primary()].Write(a.ctx, rowKey()))
	_, err = b.admin.FollowCluster(b.ctx, ha.FollowSpec{Source: src, Force: true})
	testkit.Must(t, err)
	b.follows("")
	a.reaches(b)
}
