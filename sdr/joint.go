// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/plan"
)

// jointStore saves the progress of a task at both sites, so that it survives the loss of either. The
// newest record wins. An unreachable site is skipped, which is safe because the record only avoids
// repeated work: each step checks its preconditions against the sites themselves.
type jointStore struct {
	stores []siteStore // sorted by name, so that competing processes lock in the same order
	only   *plan.Plan  // if set, saved progress is discarded unless it belongs to this plan

	mu   sync.Mutex
	held []siteStore // the stores that are reachable and were locked
}

type siteStore struct {
	site  string
	store plan.Store
}

func joined(sites ...Site) *jointStore {
	j := new(jointStore)
	for _, s := range sites {
		if store := s.Progress(); store != nil {
			j.stores = append(j.stores, siteStore{s.Name(), store})
		}
	}
	slices.SortFunc(j.stores, func(a, b siteStore) int { return strings.Compare(a.site, b.site) })
	return j
}

// Lock implements [plan.Store].
func (j *jointStore) Lock(ctx context.Context) (func() error, error) {
	var held []siteStore
	var unlocks []func() error
	unlock := func() error {
		var errs []error
		for _, u := range slices.Backward(unlocks) {
			errs = append(errs, u())
		}
		j.mu.Lock()
		defer j.mu.Unlock()
		j.held = nil
		return errors.Join(errs...)
	}
	var lost []error
	for _, p := range j.stores {
		u, err := p.store.Lock(ctx)
		switch {
		case err == nil:
			held, unlocks = append(held, p), append(unlocks, u)
		case errors.Is(err, plan.ErrBusy) || ctx.Err() != nil:
			return nil, errors.Join(fmt.Errorf("sdr: cannot lock %s: %w", p.site, err), unlock())
		default:
			lost = append(lost, fmt.Errorf("sdr: cannot lock %s: %w", p.site, err))
		}
	}
	if len(held) == 0 {
		return nil, errors.Join(append(lost, errors.New("sdr: neither site can store the progress"))...)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.held = held
	return unlock, nil
}

// Load implements [plan.Store]. It ignores the saved progress of a task that has finished or was
// undone.
func (j *jointStore) Load(ctx context.Context) (plan.Progress, error) {
	return j.load(ctx, j.open())
}

func (j *jointStore) load(ctx context.Context, places []siteStore) (newest plan.Progress, err error) {
	var errs []error
	for _, p := range places {
		one, err := p.store.Load(ctx)
		if err != nil {
			errs = append(errs, fmt.Errorf("sdr: %s: %w", p.site, err))
		} else if one.Saved >= newest.Saved {
			newest = one
		}
	}
	if len(errs) == len(places) {
		return plan.Progress{}, errors.Join(errs...)
	}
	if newest.Ended || len(newest.Steps) == 0 || j.only != nil && !newest.BelongsTo(*j.only) {
		newest = plan.Progress{Saved: newest.Saved}
	}
	return newest, nil
}

// newest returns the newest saved progress, without locking.
func (j *jointStore) newest(ctx context.Context) (plan.Progress, error) { return j.load(ctx, j.stores) }

// Save implements [plan.Store].
func (j *jointStore) Save(ctx context.Context, p plan.Progress) error {
	var errs []error
	held := j.open()
	for _, place := range held {
		if err := place.store.Save(ctx, p); err != nil {
			err = fmt.Errorf("sdr: %s: %w", place.site, err)
			if errors.Is(err, plan.ErrBusy) {
				return err // another process holds the lock now
			}
			errs = append(errs, err)
		}
	}
	if len(errs) == len(held) {
		return errors.Join(append(errs, errors.New("sdr: the progress could not be saved on either site"))...)
	}
	return nil
}

func (j *jointStore) open() []siteStore {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.held
}
