// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
)

// healthy returns a cluster of working members, whose primary is the first.
func healthy(members int) decide.View {
	v := decide.View{Instances: members, ReplaceAfter: time.Minute, Database: api.Installation{Created: true, Image: api.Image{Major: "15"}}, Store: &decide.Store{}}
	v.Store.Status.Primary, v.Store.Status.Settings.Durability.K = "m1", 1
	for n := 1; n <= members; n++ {
		name := fmt.Sprint("m", n)
		v.Members = append(v.Members, decide.Member{Number: n, Name: name, ID: ha.MemberID(name), HasPod: true, Started: true, Joined: true, ReadyFor: time.Hour})
		v.Store.Status.Members = append(v.Store.Status.Members, ha.MemberReport{Name: ha.MemberID(name), Alive: true, Status: ha.MemberStatus{Running: true, ServerVersion: "15.4"}})
	}
	return v
}

func down(m *decide.Member) { m.Problem, m.ReadyFor = "down", 0 }

func strand(m *decide.Member, d time.Duration) {
	down(m)
	m.Started, m.Stranded = false, d
}

func outdate(v *decide.View, numbers ...int) {
	for _, n := range numbers {
		v.Members[n-1].Outdated = true
	}
}

// next describes the first action, or else the first reason why there is none.
func next(v decide.View) string {
	steps := decide.Steps(v)
	if len(steps) == 0 {
		return ""
	}
	s := steps[max(slices.IndexFunc(steps, decide.Step.IsAction), 0)]
	return fmt.Sprint(s.Kind, " ", s.Member.Number)
}

func TestSteps(t *testing.T) {
	newer, wanted := &api.Image{Major: "18", Since: metav1.Unix(100, 0)}, params.Set{Access: []string{"rule"}}
	for _, c := range []struct {
		name    string
		members int
		change  func(*decide.View)
		want    string
	}{
		{"nothing to do", 3, func(*decide.View) {}, ""},
		{"an import gets a corrected image", 3, func(v *decide.View) {
			v.Database.Created, v.Store.Status.SystemID, v.Store.Status.Source = false, "1", &ha.SourceReport{}
			outdate(v, 1)
		}, "DeletingPod 1"},
		{"a rollout begins with a standby", 3, func(v *decide.View) { outdate(v, 1, 2, 3) }, "ReplacingPod 2"},
		{"or with the member that is down", 3, func(v *decide.View) { outdate(v, 1, 2, 3); down(&v.Members[2]) }, "ReplacingPod 3"},
		{"but not with a primary that has a brief problem", 3, func(v *decide.View) { outdate(v, 1, 3); down(&v.Members[0]) }, "Waiting 3"},
		{"unless the problem lasts", 3, func(v *decide.View) {
			outdate(v, 1, 3)
			down(&v.Members[0])
			v.Members[0].UnreadyFor = time.Minute
		}, "SwitchingOver 1"},
		{"and waits for any other", 3, func(v *decide.View) { outdate(v, 1, 2); down(&v.Members[2]) }, "Waiting 2"},
		{"the primary hands over", 3, func(v *decide.View) { outdate(v, 1) }, "SwitchingOver 1"},
		{"or waits for the user", 3, func(v *decide.View) { outdate(v, 1); v.PrimaryUpdate = api.Supervised }, "AwaitingPrimaryUpdate 1"},
		{"also if it is alone", 1, func(v *decide.View) { outdate(v, 1); v.PrimaryUpdate = api.Supervised }, "AwaitingPrimaryUpdate 1"},
		{"unless it is alone", 1, func(v *decide.View) { outdate(v, 1) }, "ReplacingPod 1"},
		{"and never loses its only volume", 1, func(v *decide.View) { outdate(v, 1); v.Members[0].Condemned = true }, "VolumesMissing 1"},
		{"no rollout without the store", 3, func(v *decide.View) { outdate(v, 2); v.Store = nil }, "Waiting 0"},
		{"but a corrected spec reaches a pending Pod", 3, func(v *decide.View) { outdate(v, 2); strand(&v.Members[1], 1); v.Store = nil }, "DeletingPod 2"},
		{"a paused cluster is left alone", 3, func(v *decide.View) { outdate(v, 2); v.Store.Status.Pause = &ha.Pause{} }, "Paused 0"},
		{"no empty database replaces lost volumes", 3, func(v *decide.View) { v.Members, v.Store = nil, nil }, "VolumesMissing 0"},
		{"no member joins a store without a majority", 3, func(v *decide.View) { v.Members, v.Store = v.Members[:1], nil }, "Waiting 0"},
		{"scale up", 3, func(v *decide.View) { v.Instances = 5 }, "AddingMember 0"},
		{"one at a time", 4, func(v *decide.View) { v.Instances, v.Members[3].Joined = 5, false }, "Waiting 4"},
		{"scale down", 5, func(v *decide.View) { v.Instances = 3 }, "RetiringMember 5"},
		{"keeps the primary", 4, func(v *decide.View) { v.Instances, v.Store.Status.Primary = 3, "m4" }, "RetiringMember 3"},
		{"and the spread", 4, func(v *decide.View) { v.Instances, v.Members[1].Crowded = 3, true }, "RetiringMember 2"},
		{"a member is stranded briefly", 3, func(v *decide.View) { strand(&v.Members[1], time.Second) }, ""},
		{"or for good", 3, func(v *decide.View) { strand(&v.Members[1], time.Hour) }, "AddingMember 0"},
		{"and stays until its replacement works", 4, func(v *decide.View) {
			strand(&v.Members[1], time.Hour)
			strand(&v.Members[3], time.Hour)
			v.Instances, v.Members[3].Joined = 3, false
		}, "Waiting 2"},
		{"and then leaves", 4, func(v *decide.View) { strand(&v.Members[1], time.Hour); v.Instances = 3 }, "RetiringMember 2"},
		{"a primary whose claim is deleted hands over", 4, func(v *decide.View) { v.Instances, v.Members[0].Condemned = 3, true }, "SwitchingOver 1"},
		{"records go after the Pod", 4, func(v *decide.View) { v.Instances, v.Members[3].Leaving, v.Members[3].HasPod = 3, true, false }, "RemovingMember 4"},
		{"three members get quorum mode", 3, func(v *decide.View) { v.Store.Status.Settings.Durability.K = 0 }, "EnablingQuorumMode 0"},
		{"parameters", 3, func(v *decide.View) { v.Parameters = wanted }, "ChangingParameters 0"},
		{"wait for a new cluster's first standby", 3, func(v *decide.View) { v.Parameters = wanted; down(&v.Members[1]); down(&v.Members[2]) }, "Waiting 0"},
		{"are not tried again after a rollback", 3, func(v *decide.View) {
			v.Parameters, v.Store.Parameters.Changes = wanted, []params.Change{{After: wanted, Failure: "out of memory"}}
		}, "ParametersRolledBack 0"},
		{"the primary restarts after a switchover", 3, func(v *decide.View) { v.Store.Status.Members[0].Status.PendingRestart = true }, "SwitchingOver 1"},
		{"or in place for a lower limit", 3, func(v *decide.View) {
			s := &v.Store.Status.Members[0].Status
			s.PendingRestart, s.Capacity.Connections, s.Configured.Connections = true, 100, 50
		}, "RestartingServer 1"},
		{"an upgrade needs all Pods", 3, func(v *decide.View) { v.Database.Next = newer; down(&v.Members[2]) }, "Waiting 3"},
		{"and then runs", 3, func(v *decide.View) { v.Database.Next = newer }, "Upgrading 0"},
		{"but only once", 3, func(v *decide.View) {
			v.Database.Next, v.Store.Upgrade = newer, upgrade.Record{Phase: upgrade.Undone, To: 18, Began: time.Unix(101, 0)}
		}, "UpgradeUndone 0"},
	} {
		v := healthy(c.members)
		if c.change(&v); next(v) != c.want {
			t.Errorf("%s: the next step is %q, want %q", c.name, next(v), c.want)
		}
	}
}

// TestNoStepStopsASecondMember checks every action that stops a working member, in random states.
func TestNoStepStopsASecondMember(t *testing.T) {
	random, stops := rand.New(rand.NewPCG(1, 2)), 0
	for range 50_000 {
		v := healthy(3 + random.IntN(4))
		v.Instances, v.Store.Status.Primary = 3+random.IntN(3), v.Members[random.IntN(3)].ID
		for i := range v.Members {
			m := &v.Members[i]
			m.Outdated, m.Condemned, v.Store.Status.Members[i].Status.PendingRestart = random.IntN(3) == 0, random.IntN(8) == 0, random.IntN(4) == 0
			if random.IntN(8) == 0 {
				strand(m, time.Duration(random.IntN(120))*time.Second)
			}
		}
		for _, s := range decide.Steps(v) {
			if !slices.Contains([]decide.Kind{decide.Evict, decide.Retire, decide.Restart, decide.Delete}, s.Kind) || s.Member.Problem != "" {
				continue
			}
			if stops++; s.Member.ID == v.Store.Status.Primary || slices.ContainsFunc(v.Members, func(m decide.Member) bool { return m.Problem != "" }) {
				t.Fatalf("the step %+v stops the primary or a second member of %+v, want a wait or a switchover", s, v.Members)
			}
		}
	}
	if stops < 1000 {
		t.Errorf("only %d steps stopped a member, want at least 1000", stops)
	}
}

func TestAccept(t *testing.T) {
	database := api.Installation{Created: true, Engine: api.PostgreSQL, Image: api.Image{Name: "old", Major: "15", Libc: "2.36"}}
	if got, err := decide.Accept(database, api.Image{Name: "new", Major: "15", Libc: "2.36"}, ""); err != nil || got.Image.Name != "new" || got.Next != nil {
		t.Errorf("Accept of a minor release = %+v, %v, want the new image", got, err)
	}
	if got, err := decide.Accept(database, api.Image{Name: "new", Major: "18", Libc: "2.41"}, "2.41"); err != nil || got.Image.Name != "old" || got.Next == nil {
		t.Errorf("Accept of a major version with an allowed C library = %+v, %v, want an upgrade", got, err)
	}
	if _, err := decide.Accept(database, api.Image{Major: "15", Libc: "2.41"}, "2.39"); !errors.Is(err, decide.ErrLibc) {
		t.Errorf("Accept of another C library = %v, want ErrLibc", err)
	}
	if _, err := decide.Accept(database, api.Image{Major: "9", Libc: "2.36"}, ""); err == nil {
		t.Error("Accept of an older major version succeeded, want an error")
	}
	database.Standby = true
	if _, err := decide.Accept(database, api.Image{Major: "18", Libc: "2.36"}, ""); err == nil {
		t.Error("Accept of a newer major version succeeded on a standby cluster, want an error")
	}
}

func TestAnUpgradeIsCancelledOnlyIfTheOldVersionIsCertain(t *testing.T) {
	v := healthy(3)
	database := v.Database
	if !decide.CanCancelUpgrade(database, nil) {
		t.Error("an upgrade that has not begun cannot be cancelled, want that it can")
	}
	database.Upgrading = true
	primary := &v.Store.Status.Members[0].Status
	for version, want := range map[string]bool{"15.4": true, "18.1": false, "150.1": false, "": false} {
		if primary.ServerVersion, primary.Writable = version, true; decide.CanCancelUpgrade(database, v.Store) != want {
			t.Errorf("CanCancelUpgrade with a primary of version %q = %v, want %v", version, !want, want)
		}
	}
	if decide.CanCancelUpgrade(database, nil) {
		t.Error("an upgrade can be cancelled without the store, want that it cannot")
	}
}

func TestCheckOrigin(t *testing.T) {
	last := time.Date(2026, 3, 14, 9, 0, 0, 0, time.UTC)
	before, after := new(metav1.NewTime(last.Add(-time.Hour))), new(metav1.NewTime(last.Add(time.Hour)))
	for name, c := range map[string]struct {
		restore *api.Restore
		allowed string
		want    bool
	}{
		"empty": {nil, "2026-03-14T09:00:00Z", false}, "own": {&api.Restore{ClaimName: "b"}, "", true}, "later": {&api.Restore{ClaimName: "b", Time: after}, "", true},
		"earlier": {&api.Restore{ClaimName: "b", Time: before}, "", false}, "other": {&api.Restore{ClaimName: "b", Cluster: "other"}, "", false},
		"consent": {&api.Restore{ClaimName: "b", Time: before}, "2026-03-14T09:00:00Z", true}, "old consent": {&api.Restore{ClaimName: "c"}, "2026-03-01T09:00:00Z", false},
	} {
		cluster := &api.Cluster{Spec: api.Spec{Backup: &api.Backup{ClaimName: "b"}, Restore: c.restore}}
		if err := decide.CheckOrigin(cluster, last, c.allowed); (err == nil) != c.want {
			t.Errorf("%s: CheckOrigin = %v, want accepted = %v", name, err, c.want)
		}
	}
}

func TestSize(t *testing.T) {
	const gi = 1 << 30
	for name, c := range map[string]struct {
		limit  int64
		volume decide.Volume
		want   int64
	}{
		"enough space":  {9 * gi, decide.Volume{Requested: 2 * gi, Capacity: 2 * gi, SinceGrown: time.Hour}, 2 * gi},
		"low":           {9 * gi, decide.Volume{Requested: 2 * gi, Capacity: 2 * gi, SinceGrown: time.Hour, Low: true}, 3 * gi},
		"near the cap":  {9 * gi, decide.Volume{Requested: 8 * gi, Capacity: 8 * gi, SinceGrown: time.Hour, Low: true}, 9 * gi},
		"rounded up":    {9 * gi, decide.Volume{Requested: gi, Capacity: 4 * gi, SinceGrown: time.Hour, Low: true}, 6 * gi},
		"no cap":        {0, decide.Volume{Requested: 2 * gi, Capacity: 2 * gi, SinceGrown: time.Hour, Low: true}, 2 * gi},
		"still growing": {9 * gi, decide.Volume{Requested: 3 * gi, Capacity: 2 * gi, SinceGrown: time.Hour, Low: true}, 3 * gi},
		"stale alarm":   {9 * gi, decide.Volume{Requested: 3 * gi, Capacity: 3 * gi, SinceGrown: time.Second, Low: true}, 3 * gi},
	} {
		if got := decide.Size(gi, c.limit, []decide.Volume{c.volume}); got != c.want {
			t.Errorf("%s: Size = %d, want %d", name, got, c.want)
		}
	}
}
