// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func (l *lab) accept(code ha.AlarmCode, member ha.MemberID) {
	l.Helper()
	l.eventually(time.Minute, "the alarm "+string(code), func() bool { return l.raised(code) })
	if _, err := l.admin.As("ann").AcceptAlarm(l.Context(), code, member, "intended"); err != nil {
		l.Fatal(err)
	}
}

func TestAcceptanceCoversOneCause(t *testing.T) {
	for _, c := range []struct {
		code            ha.AlarmCode
		accepted, later string
		raised          bool
	}{
		{ha.AlarmUnconfirmedCommits, "role loader1", "role loader1", false},
		{ha.AlarmUnconfirmedCommits, "role loader1", "role loader2", true},
		{ha.AlarmUnconfirmedCommits, "role loader", "role loader, role web", true},
		{ha.AlarmDiskLow, "/data1 has 1.0 GiB free (12.0%)", "/data1 has 900 MiB free (11.5%)", false},
		{ha.AlarmDiskLow, "/data1 has 1.0 GiB free", "/data2 has 1.0 GiB free", true},
		{ha.AlarmForeignStandby, "(process 17, from 10.0.0.1)", "(process 18, from 10.0.0.1)", false},
		{ha.AlarmForeignStandby, "(process 17, from 10.0.0.1)", "(process 17, from 10.0.0.2)", true},
		{ha.AlarmDataDamaged, "block 7", "block 8", true},
	} {
		inLab(t, func(l *lab) {
			node := l.nodes[l.healthy(1)]
			node.Warn(c.code, c.accepted)
			l.accept(c.code, "")
			node.Warn(c.code, c.later)
			if l.pass(10 * time.Second); l.raised(c.code) != c.raised {
				t.Errorf("after accepting %q, %q is raised = %v, want %v", c.accepted, c.later, !c.raised, c.raised)
			}
		})
	}
}

func TestAcceptanceMovesWithThePrimaryUntilRevoked(t *testing.T) {
	inLab(t, func(l *lab) {
		const code = ha.AlarmUnconfirmedCommits
		var current atomic.Pointer[func(*ha.Observation)]
		warn := func(o *ha.Observation) { o.Warnings = o.Warnings.With(code, "role loader") }
		old := l.healthy(3, func(c *ha.Config) { c.Engine = alteredEngine{l.engines[c.Name], &current} })
		current.Store(&warn)
		l.accept(code, old)
		l.crash(old)
		l.pass(30 * time.Second)
		s := l.status()
		if got := s.AcceptedAlarms(); len(got) != 1 || got[0].Member == old || l.raised(code) || s.Accepted[0].By != "ann" {
			t.Errorf("accepted alarms = %+v by %+v, want the new primary's, by ann", got, s.Accepted)
		}
		if _, err := l.admin.RevokeAcceptance(l.Context(), code, s.Primary); err != nil || !l.raised(code) {
			t.Errorf("RevokeAcceptance() = %v with the alarms %q, want the alarm again", err, l.status().Alarms())
		}
	})
}

func TestAcceptedOutageDoesNotCoverTheNextOne(t *testing.T) {
	inLab(t, func(l *lab) {
		standby := l.other(l.healthy(3))
		l.crash(standby)
		l.accept(ha.AlarmManagerDown, standby)
		l.noAlarms()
		l.start(l.config(standby))
		l.settled(3)
		l.crash(standby)
		l.eventually(time.Minute, "manager-down again", func() bool { return l.raised(ha.AlarmManagerDown) })
		l.accept(ha.AlarmManagerDown, standby)
		if s := l.status(); len(s.Accepted) != 1 || len(s.AcceptedAlarms()) != 1 {
			t.Errorf("acceptances = %+v with the alarms %q, want only the one for this outage", s.Accepted, s.Alarms())
		}
	})
}

func TestAcceptanceIsRefused(t *testing.T) {
	inLab(t, func(l *lab) {
		l.nodes[l.healthy(1, withSettings(ha.Settings{}, ha.Durability{K: 1}))].Warn(ha.AlarmDiskLow, "low")
		l.blockedWithin(10*time.Second, "0 of 1")
		for _, c := range [][3]string{{"writes-blocked", "", "why"}, {"disk-low", "", " "}, {"disk-low", "m2", "why"}, {"disk-full", "", "why"}} {
			if _, err := l.admin.AcceptAlarm(l.Context(), ha.AlarmCode(c[0]), ha.MemberID(c[1]), c[2]); !errors.Is(err, ha.ErrRefused) {
				t.Errorf("AcceptAlarm(%q) = %v, want a refusal", c, err)
			}
		}
	})
}

func TestUnreadableAcceptancesStopNoManager(t *testing.T) {
	k := ha.KeysOf("c1")
	c, err := k.Decode(dcs.Snapshot{Entries: []dcs.Entry{{Key: k.State() + "accepted", Value: []byte(`[{"code": 1}]`), Modified: 1}}})
	if err != nil || c.Accepted != nil {
		t.Errorf("Decode() = %+v, %v, want no acceptance and no error", c, err)
	}
}

func TestAcceptanceSurvivesTheLossOfTheStore(t *testing.T) {
	inLab(t, func(l *lab) {
		l.nodes[l.healthy(3, newSavedDisk().mount)].Warn(ha.AlarmDiskLow, "low")
		l.accept(ha.AlarmDiskLow, "")
		l.pass(time.Second)
		l.deleteAllKeys()
		l.pass(time.Second)
		l.settled(3)
		if s := l.status(); len(s.AcceptedAlarms()) != 1 {
			t.Errorf("acceptances = %+v with the alarms %q, want disk-low still accepted", s.Accepted, s.Alarms())
		}
	})
}
