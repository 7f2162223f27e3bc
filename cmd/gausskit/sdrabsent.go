// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// openSite opens one site's store. An unavailable store is not an error, because the other site can
// still be shown and some tasks can run without this one. The result "away" says why the store is
// unavailable.
func (p *sdrCommands) openSite(ctx context.Context, cfg etcd.Config) (s store, away, err error) {
	s, err = p.open(ctx, cfg)
	switch {
	case errors.Is(err, dcs.ErrInvalid):
		return nil, nil, usage(err)
	case errors.Is(err, dcs.ErrUnavailable) && ctx.Err() == nil:
		return absentStore{err}, err, nil
	}
	return s, nil, err
}

// absentStore stands for a store that was unavailable when the command started. Every call returns
// the error from opening the store.
type absentStore struct{ why error }

func (s absentStore) Load(context.Context, string) (dcs.Snapshot, error) {
	return dcs.Snapshot{}, s.why
}
func (s absentStore) Commit(context.Context, dcs.Txn) (dcs.Revision, error)     { return 0, s.why }
func (s absentStore) Grant(context.Context, time.Duration) (dcs.LeaseID, error) { return 0, s.why }
func (s absentStore) KeepAlive(context.Context, dcs.LeaseID) error              { return s.why }
func (s absentStore) Revoke(context.Context, dcs.LeaseID) error                 { return s.why }
func (s absentStore) Close() error                                              { return nil }

func (s absentStore) Watch(ctx context.Context, _ string) <-chan dcs.Update {
	out := make(chan dcs.Update, 1)
	out <- dcs.Update{Err: s.why}
	go func() {
		<-ctx.Done()
		close(out)
	}()
	return out
}
