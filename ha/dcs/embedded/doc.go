// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package embedded runs etcd's server inside the members of a cluster, so that they need
// no separate etcd. Each host runs one node, as a child process of the same program: a
// panic in etcd cannot take down the manager, and the node outlives a manager's restart.
//
//	func main() {
//		guardHelper, storeHelper := guard.Helper(), embedded.Helper() // first of all
//		err := member.RunFileWith(ctx, path, member.Helpers{Guard: guardHelper, Store: storeHelper})
//	}
//
// Without package member, call [Command.Launch] and connect with a [control.Client].
//
// # Guarantees
//
//   - A store is created only when every configured peer answers that it has no data and
//     lists the same peers. The peer with the lowest name creates it.
//   - Every other node joins as a learner with a new ID, and is promoted when it has caught
//     up, up to [control.MaxVoters] voters.
//   - A node rejoins with a new ID if its directory is empty or damaged, or is older than the state
//     that the other nodes last saw. Its old data is set aside only after the leader has accepted
//     the node.
//   - A clone of a node neither votes nor joins in its original's place. Clones with their own
//     addresses become a separate store through [control.Client.Recover].
//   - A node does not stop on request while the majority depends on it.
//   - All three ports require a client certificate.
//
// The nodes compact and defragment the store and write periodic snapshots.
//
// # Limits
//
// A restored directory is detected only if another node is reachable when the node starts,
// and if the copy is at least half a minute old. Anyone who has the secret, or a certificate signed
// by the CA, has full access. Nodes run on Linux.
//
// A clone with a new address counts as a moved node if, at its first start, its original is
// unreachable and no other member runs twice. A clone whose host resolves the original's name to
// itself is detected only as a restored directory. A clone's manager can still connect as a client to
// the peers in its configuration, where it has a duplicate name.
package embedded
