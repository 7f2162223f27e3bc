// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// overtakenStore lets another client write a key just before the first transaction.
type overtakenStore struct {
	dcs.Store
	key    string
	result error // of that transaction
}

func (s *overtakenStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if _, s.result = s.Store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: s.key, Value: []byte("{}")}}}); s.result == nil {
		_, s.result = s.Store.Commit(ctx, txn)
	}
	return 0, io.EOF // prevents a retry
}

// TestDirectWritesConflictWithOtherClients covers the transactions that no decision or plan builds.
func TestDirectWritesConflictWithOtherClients(t *testing.T) {
	k, ctx := KeysOf("c"), t.Context()
	records := dcs.Txn{Then: []dcs.Op{
		{Key: k.identity(), Value: encode(Identity{SystemID: "db"})},
		{Key: k.member("m1"), Value: encode(MemberStatus{Saves: true})},
		{Key: k.following(), Value: encode(Following{})},
		{Key: k.takeOver(), Value: encode(TakeOver{ID: "r"})},
	}}
	for name, c := range map[string]struct {
		keys  []string
		write func(*Admin) error
	}{
		"forget":              {[]string{k.grant(), k.reign(), k.session("m1"), k.forgotten()}, func(a *Admin) error { return a.Forget(ctx, "c") }},
		"refuse a switchover": {[]string{k.following(), k.request()}, func(a *Admin) error { return a.RefuseHandOver(ctx, 5) }},
		"accept an alarm":     {[]string{k.accepted()}, func(a *Admin) error { return a.editAcceptances(ctx, func(*Cluster) error { return nil }) }},
		"withdraw a take-over": {[]string{k.takeOver(), k.reign()}, func(a *Admin) error {
			_, err := a.withdraw(ctx, "r", context.Canceled)
			return err
		}},
		"restore the history": {[]string{k.term(1)}, func(a *Admin) error {
			n := Node{cfg: Config{Store: a.store}, keys: k}
			recovered := &Cluster{RecoveryRev: 1, Settings: Settings{StoreLimit: time.Minute}}
			return n.exchangeHistory(&savedFile{Records: recovered, History: []TermEntry{{Reign: Reign{Term: 1}}}})
		}},
	} {
		for _, key := range c.keys {
			store := overtakenStore{Store: memory.New(), key: key}
			if _, err := store.Store.Commit(ctx, records); err != nil {
				t.Fatal(err)
			}
			if err := c.write(NewAdmin(&store, "c", "test")); !errors.Is(store.result, dcs.ErrConflict) {
				t.Errorf("%s: after a write of %s, the transaction returned %v and the call %v; want a conflict", name, key, store.result, err)
			}
		}
	}
}
