// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logintrial

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
)

// ErrUnsupported means that the member's manager runs no [Responder], as in earlier releases.
var ErrUnsupported = errors.New("the manager cannot try logins")

// Request is a question to one member.
type Request struct {
	// Salt is part of the fingerprints. Answers to requests with the same salt are comparable.
	Salt string `json:"salt"`
	// Address is the server to log in to, or empty for none.
	Address string `json:"address,omitempty"`
}

// Answer is a member's result.
type Answer struct {
	// Fingerprints identify the replication user with each password that the member knows.
	Fingerprints []string `json:"fingerprints,omitempty"`
	// Locks is true if the member's kind of server locks an account after several wrong passwords.
	Locks    bool `json:"locks,omitempty"`
	Admitted bool `json:"admitted,omitempty"`
}

// Differs reports whether two members are known to have no user and password in common.
func (a Answer) Differs(b Answer) bool {
	shared := slices.ContainsFunc(a.Fingerprints, func(f string) bool { return slices.Contains(b.Fingerprints, f) })
	return len(a.Fingerprints) > 0 && len(b.Fingerprints) > 0 && !shared
}

type storedRequest struct {
	Request
	ID       string `json:"id"`
	Instance string `json:"instance"` // the run of the manager that is to answer
}

// storedAnswer has no ID until the first request. It then only announces the responder.
type storedAnswer struct {
	Answer
	ID       string `json:"id,omitempty"`
	Instance string `json:"instance"`
}

// keys is the prefix of a member's two keys.
type keys string

func keysOf(cluster string, member ha.MemberID) keys {
	return keys(cluster + "/login/" + string(member) + "/")
}

func (k keys) request() string { return string(k) + "request" }
func (k keys) answer() string  { return string(k) + "answer" }

// decode returns the zero value if the key is missing or unreadable.
func decode[T any](s dcs.Snapshot, key string) T {
	var value, zero T
	if entry, _ := s.Get(key); json.Unmarshal(entry.Value, &value) != nil {
		return zero
	}
	return value
}

// Ask sends a request to a running member, and waits for its answer.
func Ask(ctx context.Context, store dcs.Store, cluster string, m *ha.MemberReport, r Request) (Answer, error) {
	const timeout = trialTime + 15*time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("its manager did not answer within %v", timeout))
	defer cancel()
	k := keysOf(cluster, m.Name)
	now, err := store.Load(ctx, string(k))
	if err != nil {
		return Answer{}, err
	}
	if decode[storedAnswer](now, k.answer()).Instance != m.Status.Instance {
		return Answer{}, ErrUnsupported
	}
	request := storedRequest{Request: r, ID: rand.Text(), Instance: m.Status.Instance}
	written, err := exchange.Put(ctx, store, k.request(), 0, request) // the next request replaces it
	if err != nil {
		return Answer{}, err
	}
	var stored storedAnswer
	err = exchange.Await(ctx, store.Watch(ctx, string(k)), written, func(s dcs.Snapshot) (bool, error) {
		stored = decode[storedAnswer](s, k.answer())
		return stored.ID == request.ID, nil
	})
	if err != nil {
		return Answer{}, err
	}
	return stored.Answer, nil
}
