// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
)

// TestGroupChanges changes the membership of a group of real processes while a client writes. A
// fourth node joins and receives a copy of the data. It becomes a voter, becomes a non-voter again,
// and leaves. Then a follower stops accepting log entries and is rebuilt automatically.
func TestGroupChanges(t *testing.T) {
	c := newMembers(t, 4)
	c.list(3)
	if err := os.RemoveAll(c[3].cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	g := manage(t, c[:3])
	g.cluster, g.nodes = c, append(g.nodes, nil)
	w := g.write()
	s, _ := g.led("a leader")
	g.calm("all to follow")

	var no *ha.RefusedError
	if err := g.change(ha.GroupChange{Kind: ha.NodeLeaves, Member: s.Primary}); !errors.As(err, &no) || no.Obstacles[0].Kind != ha.ObstacleLeader {
		t.Errorf("the leader leaves: %v", err)
	}
	g.join(3)
	awaitRows(t, w, "writes with four votes")
	fourth := c[3].cfg.Member
	g.want(ha.GroupChange{Kind: ha.NodeRole, Member: fourth, Role: ha.GroupPassive})
	g.want(ha.GroupChange{Kind: ha.NodeLeaves, Member: fourth})
	g.status("the server that left to be down", func(s ha.ClusterStatus) bool {
		return !s.Members[3].Status.Running && s.Members[3].Status.State == ha.StateHeld
	})
	_, lead := g.led("a leader") // may have changed, because high load can trigger an election
	if err := g.change(ha.GroupChange{Kind: ha.NodeRole, Member: c[(lead+1)%3].cfg.Member, Role: ha.GroupPassive}); !errors.As(err, &no) || no.Obstacles[0].Kind != ha.ObstacleMajority {
		t.Errorf("one of three votes less: %v", err)
	}
	g.close(3)
	if err := g.admin.Remove(t.Context(), fourth, false); err != nil {
		t.Errorf("forget it: %v; want no error", err)
	}
	g.cluster, g.nodes = c[:3], g.nodes[:3]

	if shared.simulated { // only the simulated log can be partly replaced
		if err := g.admin.SetConfig(t.Context(), func(s *ha.Settings) { s.RejoinAfter = time.Second }); err != nil {
			t.Fatal(err)
		}
		g.starve((lead + 1) % 3)
		awaitRows(t, w, "writes after the copy")
	}
	w.Stop()
	g.everyRow(w)
}

// change requests a membership change.
func (g *managed) change(ch ha.GroupChange) error {
	ctx, cancel := context.WithTimeout(g.t.Context(), groupLimit)
	defer cancel()
	_, err := g.admin.ChangeGroup(ctx, ch, "maintenance")
	return err
}

func (g *managed) want(ch ha.GroupChange) {
	g.t.Helper()
	if err := g.change(ch); err != nil {
		g.t.Fatalf("group change for %s (%v, role %v) failed: %v", ch.Member, ch.Kind, ch.Role, err)
	}
}

func (g *managed) calm(what string) {
	g.t.Helper()
	g.status(what, func(s ha.ClusterStatus) bool { return s.Writable && len(s.Alarms()) == 0 })
}

// join adds a member without data to the group and gives it a vote.
func (g *managed) join(i int) {
	g.t.Helper()
	m := g.cluster[i]
	g.want(ha.GroupChange{
		Kind: ha.NodeJoins, Member: m.cfg.Member, Node: i + 1, Role: ha.GroupPassive, Address: fmt.Sprintf("127.0.0.1:%d", m.cfg.Port+aboveDCF),
	})
	g.start(i)
	g.status("the new node to follow", func(s ha.ClusterStatus) bool {
		return len(s.Members) > i && s.Members[i].Status.Streaming && s.Members[i].Status.Group.Role == ha.GroupPassive
	})
	g.want(ha.GroupChange{Kind: ha.NodeRole, Member: m.cfg.Member, Role: ha.GroupFollower})
	g.status("four votes", func(s ha.ClusterStatus) bool { return s.Members[i].Status.Group.Total == 4 })
}

// starve replaces the last record that a follower knows to be committed, so that the follower's log
// cannot match the log of any leader. It then waits until the follower has been copied again.
func (g *managed) starve(i int) {
	t := g.t
	t.Helper()
	m := g.cluster[i]
	g.close(i)
	if err := m.engine.Stop(t.Context(), ha.StopFast); err != nil {
		t.Fatal(err)
	}
	l, err := xlog.Open(filepath.Join(m.cfg.DataDir, "pg_xlog"))
	if err != nil {
		t.Fatal(err)
	}
	end := l.End()
	if err := l.Truncate(l.Before(end.LSN - 1).LSN); err != nil {
		t.Fatal(err)
	}
	r, err := l.Append(end.Term, 't', []byte("something else"))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(l.Flush(r.End), l.Close()); err != nil {
		t.Fatal(err)
	}
	votes := filepath.Join(m.cfg.DataDir, "dcf_data", "vote.json")
	text, err := os.ReadFile(votes)
	if err != nil {
		t.Fatal(err)
	}
	var v map[string]uint64
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatal(err)
	}
	v["Commit"] = r.End
	text, err = json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(votes, text, 0o600); err != nil {
		t.Fatal(err)
	}
	g.start(i)
	g.status("a member that needs a copy", func(s ha.ClusterStatus) bool {
		return s.Members[i].Status.Running && !s.Members[i].Status.Streaming && s.Members[i].Status.Problem != ""
	})
	g.calm("the copy")
}
