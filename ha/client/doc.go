// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package client provides pgx pools that follow the primary and the standbys of a gausskit cluster,
// and transactions that survive a failover. It works with PostgreSQL and openGauss.
//
//	db, err := client.Open("postgres://app@db1,db2,db3/orders", client.Options{})
//	...
//	defer db.Close()
//	err = db.InTx(ctx, func(tx pgx.Tx) error {
//		_, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance - 10 WHERE id = 1")
//		return err
//	})
//
// The application must be able to reach the managers' HTTP ports. It needs no access to the store.
// docs/sdk/client.md is the manual.
//
// # Interrupted commits
//
// [Cluster.InTx] inserts a unique token into a table as the last statement of each transaction, in
// the same round trip as COMMIT. If the response is missing or does not prove the outcome, InTx
// inserts the token again on the current primary. That statement waits for the first transaction if it
// has written the token, prevents its commit if it has not, and fails with a conflict only if it has
// committed. In each case InTx then makes another commit, so that the outcome has reached the
// synchronous standbys before it is reported. Transaction IDs cannot replace the token, because
// servers reuse them after a crash or a failover.
//
// The token needs a round trip of its own on openGauss, and on a connection where a function has made its
// transaction read-only or switched to a role that cannot write the token. The first such commit leaves a
// harmless error in PostgreSQL's log.
package client
