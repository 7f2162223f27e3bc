// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"context"
	"fmt"
)

// The publisher's server also acts as a subscriber of the cluster's publication. It calls that subscription "mirror".

const (
	mirrorTables = "CREATE TABLE untidy.orders (id bigint PRIMARY KEY, name text, serial bigint, account int); " +
		"CREATE TABLE " + linesTable + " (id bigint PRIMARY KEY, body text)"
	publishedRows = "SELECT count(*) || ' orders, ' || coalesce(md5(string_agg(concat_ws(' ', id, name, serial, account, body), ',' ORDER BY id)), '') " +
		"FROM untidy.orders FULL JOIN " + linesTable + " USING (id)"
)

// Mirror subscribes the server outside the cluster to the primary's publication, and waits for the initial copy.
func (d *Database) Mirror(ctx context.Context, primary Server) error {
	outside := d.cfg.Publisher
	if _, err := outside.Query(ctx, mirrorTables, "CREATE SUBSCRIPTION mirror CONNECTION "+literal(primary.DSN)+" PUBLICATION untidy"); err != nil {
		return fmt.Errorf("untidy: cannot subscribe to the cluster: %w", err)
	}
	return await(ctx, "the copy of the published tables", func() error {
		return outside.expect(ctx, "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel", "t")
	})
}

// SuspendMirror stops the writes to the published tables, waits for the subscriber, disables it and drops its slot.
// The writes continue when resume is called, which is necessary after an error too.
func (d *Database) SuspendMirror(ctx context.Context, primary Server) (resume func(), err error) {
	resume = d.orders.close()
	if err := d.awaitMirror(ctx, primary); err != nil {
		return resume, err
	}
	if _, err := d.cfg.Publisher.Query(ctx, "ALTER SUBSCRIPTION mirror DISABLE"); err != nil {
		return resume, err
	}
	return resume, await(ctx, "the removal of the subscriber's slot", func() error {
		return primary.expect(ctx, "SELECT pg_drop_replication_slot('mirror')", "")
	})
}

// ResumeMirror creates the subscriber's slot again, and enables the subscriber.
func (d *Database) ResumeMirror(ctx context.Context, primary Server) error {
	if _, err := primary.Query(ctx, "SELECT pg_create_logical_replication_slot('mirror', 'pgoutput')"); err != nil {
		return err
	}
	_, err := d.cfg.Publisher.Query(ctx, "ALTER SUBSCRIPTION mirror CONNECTION "+literal(primary.DSN), "ALTER SUBSCRIPTION mirror ENABLE")
	return err
}

// EndMirror waits until the subscriber's tables equal the primary's, and drops them with the subscription.
func (d *Database) EndMirror(ctx context.Context, primary Server) error {
	defer d.orders.close()()
	if err := d.awaitMirror(ctx, primary); err != nil {
		return err
	}
	_, err := d.cfg.Publisher.Query(ctx, "DROP SUBSCRIPTION mirror", "DROP TABLE untidy.orders, "+linesTable)
	return err
}

func (d *Database) awaitMirror(ctx context.Context, primary Server) error {
	return await(ctx, "the published rows on the subscriber", func() error {
		want, err := primary.Query(ctx, publishedRows)
		if err != nil {
			return err
		}
		return d.cfg.Publisher.expect(ctx, publishedRows, want)
	})
}
