// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "testing"

// FuzzDecodeSaved checks that a starting manager can make a decision even if its file of saved
// records contains arbitrary bytes.
func FuzzDecodeSaved(f *testing.F) {
	records := &Cluster{
		Identity: Identity{SystemID: "7", Timeline: 1}, Reign: Reign{Term: 2, Holder: "m1"},
		Members: []Member{{Name: "m1", Known: true}, {Name: "m2", Known: true}},
	}
	f.Add(string(encode(savedFile{Format: savedFormat, Cluster: "c1", Records: records})))
	f.Add(`{"format":1,"cluster":"c1","records":null}`)
	f.Add(`{"format":2}`)
	f.Fuzz(func(t *testing.T, text string) {
		file, err := decodeSaved(text, "c1")
		saved := file.Records
		if err != nil || saved == nil {
			return
		}
		in := Input{
			Now: 1, Self: &Self{Cluster: "c1", Name: "m1", Instance: "a", Saved: saved},
			Machine: Machine{Lease: 1, SessionRev: 2, Loaded: true},
			View:    View{Cluster: &Cluster{Revision: 1}, ObsKnown: true, Obs: Observation{Data: DataPresent, SystemID: saved.Identity.SystemID}},
		}
		for _, a := range Decide(&in).Actions {
			if a.Kind == ActIdentify {
				if err := a.Txn.Validate(); err != nil {
					t.Error(err)
				}
				return
			}
		}
		t.Error("the empty store is not refilled")
	})
}
