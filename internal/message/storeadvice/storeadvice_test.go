// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package storeadvice_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/storeadvice"
)

func TestEmbedded(t *testing.T) {
	type voters = []storeadvice.Voter
	m1 := storeadvice.Voter{Name: "m1"}
	in := func(c storeadvice.Condition) voters {
		return voters{m1, {Name: "m2", Condition: c}, {Name: "m3", Condition: c}}
	}
	for name, c := range map[string]struct {
		store storeadvice.Store
		want  []string // each remedy's last action and its host, and "loses" if it can lose data
	}{
		"two lost hosts":   {storeadvice.Store{Voters: in(storeadvice.Unreachable), Newest: "m1"}, []string{"connect m2", "connect m3", "store recover m1 loses"}},
		"two full disks":   {storeadvice.Store{Voters: in(storeadvice.DiskFull), Newest: "m1"}, []string{"repair m2", "repair m3"}},
		"restored hosts":   {storeadvice.Store{Voters: in(storeadvice.Obsolete), Newest: "m1"}, []string{"store recover m1"}},
		"empty hosts":      {storeadvice.Store{Voters: in(storeadvice.Empty), Newest: "m1"}, []string{"repair m2", "repair m3", "set-aside m1", "store recover m1"}},
		"only a cut link":  {storeadvice.Store{Voters: in(storeadvice.Intact), Newest: "m1"}, []string{"connect"}},
		"no node has data": {storeadvice.Store{Voters: in(storeadvice.Unreachable)[1:]}, []string{"connect m2", "connect m3"}},
		"a pair whose other host is on": {
			storeadvice.Store{Voters: voters{m1, {Name: "m2", Condition: storeadvice.Unreachable, KnownOn: true}}, Newest: "m1", Degrades: true},
			[]string{"connect m2"},
		},
	} {
		var got []string
		for _, r := range storeadvice.Embedded(c.store) {
			last := r.Steps[len(r.Steps)-1]
			words := []string{string(last.Action)}
			if last.Command != nil {
				words = slices.Clone(last.Command[1:])
			}
			words = append(words, string(last.Host))
			if r.Loses != "" && strings.Contains(last.Text, r.Loses) {
				words = append(words, "loses")
			}
			got = append(got, strings.TrimSpace(strings.Join(words, " ")))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the remedies are %q, want %q", name, got, c.want)
		}
	}
}
