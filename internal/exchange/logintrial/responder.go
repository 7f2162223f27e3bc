// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logintrial

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// trialTime is how long a login is repeated. Access that was restored a moment ago takes seconds to apply.
const trialTime = 15 * time.Second

// passwordWithholder is an engine that stops sending a password after a server has rejected it.
type passwordWithholder interface{ RetryPasswords() }

// Responder answers the requests to one member.
type Responder struct {
	Store   dcs.Store
	Cluster string
	Member  ha.MemberID
	Engine  ha.SourceFinder
	Status  func() (ha.ClusterStatus, bool) // see [ha.Node.Cluster]
	// Account returns the replication user, and the passwords that the member knows.
	Account func() (user string, passwords []string)
}

// Run returns when ctx is done or the store is closed.
func (r Responder) Run(ctx context.Context) {
	k := keysOf(r.Cluster, r.Member)
	updates := r.Store.Watch(ctx, string(k))
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var seen dcs.Update
	var last storedAnswer
	for open := true; open; {
		select {
		case seen, open = <-updates:
		case <-tick.C:
		}
		instance := r.instance()
		if !open || seen.Err != nil || instance == "" {
			continue
		}
		last.Instance = instance
		if q := decode[storedRequest](seen.Snapshot, k.request()); q.Instance == instance && q.ID != last.ID {
			last.ID, last.Answer = q.ID, r.answer(ctx, q.Request)
		}
		if stored := decode[storedAnswer](seen.Snapshot, k.answer()); stored.Instance != last.Instance || stored.ID != last.ID {
			_, _ = exchange.Put(ctx, r.Store, k.answer(), 0, last) // the next tick repeats it, and the node reports an unavailable store
		}
	}
}

// instance returns "" while the member is not in the store, so that a store that has lost its data stays empty.
func (r Responder) instance() string {
	c, _ := r.Status()
	if i := slices.IndexFunc(c.Members, func(m ha.MemberReport) bool { return m.Name == r.Member && m.Alive }); i >= 0 {
		return c.Members[i].Status.Instance
	}
	return ""
}

func (r Responder) answer(ctx context.Context, q Request) (a Answer) {
	withholder, locks := r.Engine.(passwordWithholder)
	a.Locks = locks
	if q.Address == "" {
		a.Fingerprints = r.fingerprints(q.Salt)
		return a
	}
	if locks {
		withholder.RetryPasswords() // once, so a wrong password costs one failed login
	}
	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	for {
		peers, _ := r.Engine.FindSource(ctx, []string{q.Address}) // the engine logs a rejected login
		a.Admitted = len(peers) > 0
		if a.Admitted || !wait.For(ctx, 2*time.Second) {
			return a
		}
	}
}

func (r Responder) fingerprints(salt string) (list []string) {
	const rounds, size = 100_000, 8 // slows down guessing by a reader of the store
	user, passwords := r.Account()
	for _, password := range passwords {
		sum, err := pbkdf2.Key(sha256.New, password, []byte("gausskit login of "+user+" "+salt), rounds, sha256.Size)
		if err == nil && password != "" {
			list = append(list, hex.EncodeToString(sum[:size]))
		}
	}
	return list
}
