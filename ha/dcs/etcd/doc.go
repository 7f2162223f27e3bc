// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package etcd stores cluster state in etcd 3.4 or later.
//
// [Dial] is for database managers. It connects in the background, so a manager started while etcd
// is unreachable still supervises its server. [Open] is for operator tools. It waits for a
// response, so mistakes show up immediately. Both take a [Config] and own their connection. [New]
// uses an existing client, so that many clusters can share one. Each cluster then has its own store
// and prefix, and closing a store does not close the client.
//
//	store, err := etcd.Dial(etcd.Config{Endpoints: []string{"http://10.0.0.1:2379"}, Prefix: "/gausskit"})
//
// # Why not etcd's own helpers
//
// The adapter manages leases and transactions itself. The helpers in client/v3/concurrency
// (Session, Election, Mutex) are not safe for fencing:
//
//   - issue 19597: Campaign keeps waiting after its session has ended, and may
//     then report success although its key is not in the store;
//   - issue 22123: Resign forgets its leadership even if its request fails, and
//     the next Resign reports success while the key still exists;
//   - issue 22082: a repeated Unlock deletes the lock of a later holder;
//   - issue 17623: a Campaign that waits longer than the auth token's lifetime
//     fails when the token expires;
//   - Session.Done measures the lease from the arrival of the response and checks
//     it once per second, so it may fire after the store has deleted the key.
//
// A lease holder must compute the expiry time on the monotonic clock, counting from just before the
// last successful call of Grant or KeepAlive.
//
// # Uncertain outcomes
//
// A request may be executed although no response arrives. [dcs.Uncertain] is true if the request
// was passed to a connection, and the response was either lost or leaves open whether etcd executed
// the request. It is false for a request that found no connection, and for explicit rejections by
// etcd (no leader, too many requests). "No space" is uncertain, because etcd may apply the write
// that crosses its quota and still report that error. etcd's client resends a transaction when a
// server reports an exceeded deadline. This package never does, because the second attempt could
// report a conflict with the first.
//
// # Cost
//
// KeepAlive uses a persistent stream, so a renewal costs one small message in each direction. In
// contrast, etcd's KeepAliveOnce opens a stream for each renewal, and also authenticates each time
// if a user and password are set. Each watch uses one stream, on which the store sends one small
// message after three seconds of silence. An idle member with one five-second lease makes 0.93
// requests per second.
//
// With [Dial] and [Open], a store runs one login at a time, with its own timeout and exponential
// backoff, and requests wait for that login. With [New], the client handles logins itself.
//
// # Several endpoints
//
// With [Dial] and [Open], a store uses one endpoint at a time, preferably one on its own host. When
// a request fails or has no response for 100 ms, the store probes all endpoints. If another one
// responds at least 100 ms sooner, all requests and watches move there. Reads and renewals are
// retried. A transaction in progress gets another 200 ms, and then fails with an uncertain outcome.
//
// # Not promised
//
// With [New], the client uses its endpoints in turn. A request to a machine that has disappeared then
// waits until its context is done, and a watch moves to another member after five seconds of silence.
// The caller must give each KeepAlive a context that leaves time for another attempt.
//
// Use etcd 3.4.42, 3.5.28, 3.6.9 or later. In earlier versions, linearizable reads could be stale
// (issue 20418), renewals of revoked leases were confirmed (pull request 20615), a watch could miss
// a deletion (19249), and leases could expire early when a leader was stuck (issue 15247). [Dial]
// and [Open] log a warning to [Config].Logger for an older server, such as the one in Debian 12.
// The server extends a lease that is shorter than its minimum (1.5 times the election timeout,
// rounded up to seconds; 2 s by default).
package etcd
