// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
)

// This file forwards commands from other processes to the active instance. A request and its answer
// are attached to the caller's lease, so both are deleted soon after the call ends.

// commandTimeout is the timeout for a command. An operation that the command starts may run longer.
const commandTimeout = 20 * time.Second

// answer is the result or error of a forwarded command, as written to the store.
type answer struct {
	Result result `json:"result"`
	Error  string `json:"error,omitempty"`
	Is     string `json:"is,omitempty"` // the code of the sentinel that the error matches
}

// sentinel is an error and its code in an answer. Instances of different releases exchange the codes,
// so they must never change.
type sentinel struct {
	code string
	err  error
}

func sentinels() []sentinel {
	return []sentinel{
		{"not found", ErrNotFound}, {"invalid request", ErrInvalid}, {"refused", ErrRefused},
		{"the plan has changed", ErrStale}, {"no monitor is active", ErrNotActive},
	}
}

// remoteError is an error that the active instance returned for a forwarded command.
type remoteError struct{ text, sentinel string }

func (e *remoteError) Error() string { return e.text }

func (e *remoteError) Unwrap() error {
	if i := slices.IndexFunc(sentinels(), func(s sentinel) bool { return s.code == e.sentinel }); i >= 0 {
		return sentinels()[i].err
	}
	return nil
}

func forward(ctx context.Context, store dcs.Store, cmd command) (result, error) {
	if _, err := activeInstance(ctx, store); err != nil {
		return result{}, err
	}
	var stored []byte
	err := exchange.Within(ctx, store, commandTimeout, func(ctx context.Context, lease dcs.LeaseID) error {
		id := rand.Text()
		written, err := exchange.Put(ctx, store, keyRequests+id, lease, cmd)
		if err != nil {
			return err
		}
		err = exchange.Await(ctx, store.Watch(ctx, keyAnswers+id), written, func(s dcs.Snapshot) (bool, error) {
			e, found := s.Get(keyAnswers + id)
			stored = e.Value
			return found, nil
		})
		if err != nil {
			return fmt.Errorf("the active monitor has not answered, but may have executed the request: %w", err)
		}
		return nil
	})
	if err != nil {
		return result{}, err
	}
	var a answer
	if err := json.Unmarshal(stored, &a); err != nil {
		return result{}, fmt.Errorf("cannot read the answer of the active monitor: %w", err)
	}
	if a.Error != "" {
		return a.Result, &remoteError{a.Error, a.Is}
	}
	return a.Result, nil
}

// serveRequests executes the commands of other processes until the term ends.
func (m *Monitor) serveRequests(t *term) {
	for update := range t.store.Watch(t.ctx, keyRequests) {
		if errors.Is(update.Err, dcs.ErrWentBack) {
			t.end(update.Err)
		}
		for _, e := range update.Snapshot.Entries {
			// Deleting a request first ensures that it runs at most once.
			_, err := t.store.Commit(t.ctx, dcs.Txn{
				If:   []dcs.Cond{{Key: keyActive, Modified: t.revision}, {Key: e.Key, Modified: e.Modified}},
				Then: []dcs.Op{{Key: e.Key, Delete: true}},
			})
			if err == nil {
				t.spawn(func() { m.answer(t, e) })
			}
		}
	}
}

func (m *Monitor) answer(t *term, request dcs.Entry) {
	ctx, cancel := context.WithTimeout(t.ctx, commandTimeout)
	defer cancel()
	var cmd command
	var a answer
	err := json.Unmarshal(request.Value, &cmd)
	if err == nil {
		err = cmd.validate()
	}
	if err == nil {
		a.Result, err = m.execute(ctx, t, cmd)
	}
	if err != nil {
		a.Error = err.Error()
		if i := slices.IndexFunc(sentinels(), func(s sentinel) bool { return errors.Is(err, s.err) }); i >= 0 {
			a.Is = sentinels()[i].code
		}
	}
	value, err := json.Marshal(a)
	if err == nil {
		err = t.commit(dcs.Op{Key: keyAnswers + strings.TrimPrefix(request.Key, keyRequests), Value: value, Lease: request.Lease})
	}
	if err != nil && !errors.Is(err, dcs.ErrLeaseNotFound) {
		m.log.Warn("cannot answer a request", zap.String("command", cmd.Kind), zap.Error(err))
	}
}
