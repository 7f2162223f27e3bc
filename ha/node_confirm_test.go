// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"testing"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// TestEmptyStoreConfirmsNoGrant reads the leader lock from a store that has replaced the known one,
// before the watch has reported that.
func TestEmptyStoreConfirmsNoGrant(t *testing.T) {
	store := memory.New()
	defer store.Close()
	revision, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "other", Value: []byte("1")}}})
	if err != nil {
		t.Fatal(err)
	}
	n := &Node{keys: KeysOf("c1")}
	for _, was := range []dcs.Revision{revision - 1, revision, revision + 1} {
		known := &Cluster{Revision: was, Identity: Identity{SystemID: "7"}}
		if o := n.act(t.Context(), Action{Kind: ActConfirm}, 1, known, runResources{store: store}).outcome; o.Result == ResultDone {
			t.Errorf("known revision %d, empty store at revision %d: the confirmation succeeded, want a failure", was, revision)
		}
	}
}
