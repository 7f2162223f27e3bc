// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
)

// Publisher is a server outside the cluster, to which the database subscribes.
type Publisher struct{ Server }

// NewPublisher starts a publisher that listens on an address of the test's own host, which the
// members must be able to reach. It stops when the test ends.
func NewPublisher(t testing.TB, address string) *Publisher {
	t.Helper()
	// The timeout frees the slot soon after the subscriber's host has failed.
	server := pgtest.New(t, "wal_level = logical", "wal_sender_timeout = 8s", "synchronous_commit = on",
		"listen_addresses = '127.0.0.1,"+address+"'").Primary
	rules := "host all all 127.0.0.1/32 scram-sha-256\nhost all feed samenet scram-sha-256\n"
	if err := os.WriteFile(filepath.Join(server.DataDir, "pg_hba.conf"), []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	server.SQL("SELECT pg_reload_conf()", "CREATE ROLE feed LOGIN SUPERUSER PASSWORD 'feed'", "CREATE SCHEMA untidy", feedTable,
		"CREATE PUBLICATION feed FOR TABLE untidy.feed")
	return &Publisher{Server{"publisher",
		fmt.Sprintf("host=%s port=%d user=feed password=feed dbname=postgres sslmode=disable connect_timeout=5", address, server.Port)}}
}

// UsePublisher makes a publisher of a running server with wal_level = logical. The members must be able
// to reach it with the same DSN.
func UsePublisher(ctx context.Context, s Server) (*Publisher, error) {
	_, err := s.Query(ctx, "CREATE SCHEMA untidy", feedTable, "CREATE PUBLICATION feed FOR TABLE untidy.feed")
	return &Publisher{s}, err
}

// Resubscribe replaces the subscription "feed" with a new one, which copies the publisher's table
// again. A database needs that after it has gone back in time. It can be repeated after an error.
func (d *Database) Resubscribe(ctx context.Context, primary Server) error {
	p := d.cfg.Publisher
	if p == nil {
		return nil
	}
	if err := d.Unsubscribe(ctx, primary); err != nil {
		return err
	}
	_, err := primary.Query(ctx, "TRUNCATE untidy.feed", fmt.Sprintf("CREATE SUBSCRIPTION feed CONNECTION %s PUBLICATION feed WITH (slot_name = feed_%d, %s)",
		literal(p.DSN), d.nextID.Add(1), d.cfg.SubscriptionOptions))
	if err != nil {
		return fmt.Errorf("untidy: cannot subscribe: %w", err)
	}
	return await(ctx, "the copy of the publisher's table", func() error {
		return primary.expect(ctx, "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel", "t")
	})
}

// Unsubscribe drops the subscription, if it exists, and its slot on the publisher.
func (d *Database) Unsubscribe(ctx context.Context, primary Server) error {
	exists, err := primary.Query(ctx, "SELECT count(*) FROM pg_subscription WHERE subname = 'feed'")
	if err == nil && exists != "0" {
		_, err = primary.Query(ctx, "ALTER SUBSCRIPTION feed DISABLE", "ALTER SUBSCRIPTION feed SET (slot_name = NONE)", "DROP SUBSCRIPTION feed")
	}
	if err == nil && d.cfg.Publisher != nil {
		// A slot that is still active is dropped by the next call.
		_, err = d.cfg.Publisher.Query(ctx, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active")
	}
	if err != nil {
		return fmt.Errorf("untidy: cannot drop the subscription: %w", err)
	}
	return nil
}

// AwaitFeed waits until a row that the publisher commits now has arrived on the server. Rows arrive
// in commit order, so earlier rows that are still missing then are lost.
func (d *Database) AwaitFeed(ctx context.Context, s Server) error {
	p := d.cfg.Publisher
	if p == nil {
		return nil
	}
	conn, err := p.connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	id, err := d.publish(ctx, conn, p.Server)
	if err != nil {
		return err
	}
	return await(ctx, "the subscription on "+s.Name, func() error {
		return s.expect(ctx, fmt.Sprint("SELECT count(*) FROM untidy.feed WHERE id = ", id), "1")
	})
}
