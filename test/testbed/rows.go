// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"

	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

// The row writer is shared with the tests of the other modules. These names let the examples use it.
type (
	// Writer inserts numbered rows with To, and records each acknowledgement in Ledger.
	Writer = rowtest.Writer
	// Inserter writes one row with Insert, and closes its connection with Close.
	Inserter = rowtest.Inserter
	// Ledger records the acknowledged rows, and compares them with those of a server.
	Ledger = rowtest.Ledger
	// Ack is the acknowledged row N, with its Member, that server's Run, and When it was written.
	Ack = rowtest.Ack
	// Interval is a time range, with From and To measured from the start of the test run.
	Interval = rowtest.Interval
	// Histogram has the Counts of the gaps between acknowledgements by length, and the Longest gap.
	Histogram = rowtest.Histogram
)

// Forever is the end of an interval that is still open.
const Forever = rowtest.Forever

// NewLedger returns an empty ledger.
func NewLedger() *Ledger { return rowtest.NewLedger() }

// BehindBacks returns the rows that an old primary acknowledged after its successor had definitely
// acknowledged a row.
func BehindBacks(acks []Ack) []Ack { return rowtest.BehindBacks(acks) }

// Client reads and writes the database.
type Client interface {
	Inserter
	// Rows returns the sorted numbers of all rows on the primary. It uses its own connection, so
	// any goroutine may call it.
	Rows(ctx context.Context) ([]int64, error)
}
