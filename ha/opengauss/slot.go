// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// Slot is a replication slot. A server retains all WAL after the slot's Restart position for the
// slot's consumer, even if that consumer is gone. Drop the slot of a permanently removed member
// ([Client.DropSlot]), or WAL accumulates up to max_size_for_xlog_prune.
//
// On its upstream, a standby uses the slot named after its application_name.
type Slot struct {
	Name              string
	Plugin            string // the output plugin of a logical slot
	Kind              string // "physical" or "logical"
	DatabaseID        int64  // set for a logical slot
	Database          string
	Active            bool  // currently in use
	Xmin, CatalogXmin int64 // oldest transaction whose rows are kept; 0 for none
	Restart           ha.LSN
	Dummy             bool   // belongs to a standby that has WAL but no data
	Confirmed         ha.LSN // position confirmed by a logical slot's consumer; 0 for other slots
	Extra             Row
}

func slotColumns() []column[Slot] {
	return []column[Slot]{
		textColumn("slot_name", func(s *Slot) *string { return &s.Name }),
		textColumn("plugin", func(s *Slot) *string { return &s.Plugin }),
		textColumn("slot_type", func(s *Slot) *string { return &s.Kind }),
		intColumn("datoid", func(s *Slot) *int64 { return &s.DatabaseID }),
		textColumn("database", func(s *Slot) *string { return &s.Database }),
		boolColumn("active", "t", "f", func(s *Slot) *bool { return &s.Active }),
		orNull(intColumn("xmin", func(s *Slot) *int64 { return &s.Xmin })),
		orNull(intColumn("catalog_xmin", func(s *Slot) *int64 { return &s.CatalogXmin })),
		orNull(lsnColumn("restart_lsn", func(s *Slot) *ha.LSN { return &s.Restart })),
		boolColumn("dummy_standby", "t", "f", func(s *Slot) *bool { return &s.Dummy }),
		orNull(lsnColumn("confirmed_flush", func(s *Slot) *ha.LSN { return &s.Confirmed })),
	}
}

// orNull adapts a column that uses NULL instead of zero.
func orNull[T any](c column[T]) column[T] {
	get := c.get
	c.get = func(v *T) string {
		if text := get(v); text != "0" && text != "0/0" {
			return text
		}
		return ""
	}
	return c
}

// Row returns the slot as a row of pg_replication_slots.
func (s Slot) Row() Row { return rowOf(slotColumns(), &s, s.Extra) }

// ReadSlot reads a row of pg_replication_slots or pg_get_replication_slots().
func ReadSlot(row Row) (s Slot, err error) {
	// pg_get_replication_slots() does not return the database name, and releases before 3.1.0 have no
	// confirmed_flush.
	row = slices.Clone(row)
	for _, name := range []string{"database", "confirmed_flush"} {
		if !slices.ContainsFunc(row, func(f Field) bool { return f.Name == name }) {
			row = append(row, Field{Name: name})
		}
	}
	err = readRow("replication slot", slotColumns(), row, &s, &s.Extra)
	return s, err
}

// Slots queries the server's replication slots.
func (c *Client) Slots(ctx context.Context) ([]Slot, error) {
	return readAll(ctx, c, "SELECT * FROM pg_replication_slots", ReadSlot)
}

// readAll runs a query and reads each of its rows.
func readAll[T any](ctx context.Context, c *Client, sql string, read func(Row) (T, error)) ([]T, error) {
	all, err := c.rows(ctx, sql)
	if err != nil {
		return nil, err
	}
	var found []T
	for _, row := range slices.Concat(all...) {
		v, err := read(row)
		if err != nil {
			return nil, err
		}
		found = append(found, v)
	}
	return found, nil
}

// DropSlot removes a slot and so releases the WAL that the slot retained. It refuses to drop a slot
// that is in use. The server makes that check only for logical slots, and would drop an active
// standby's slot with just a warning (slot.cpp: ReplicationSlotAcquire). A returning standby gets a
// new slot, but needs a copy if the WAL that it requires is gone.
func (c *Client) DropSlot(ctx context.Context, name string) error {
	// The names that the server accepts (slot.cpp: ReplicationSlotValidateName).
	if name == "" || len(name) > 63 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_?.-") != "" {
		return fmt.Errorf("opengauss: cannot drop slot %q: the name must have at most 63 characters from a-z, 0-9, _, ?, . and -", name)
	}
	fail := func(err error) error { return fmt.Errorf("opengauss: cannot drop slot %s: %w", name, err) }
	slots, err := c.Slots(ctx)
	if err != nil {
		return fail(err)
	}
	if slices.ContainsFunc(slots, func(s Slot) bool { return s.Name == name && s.Active }) {
		return fail(errors.New("the slot is in use"))
	}
	if _, err := c.rows(ctx, "SELECT pg_drop_replication_slot('"+name+"')"); err != nil {
		return fail(err)
	}
	return nil
}
