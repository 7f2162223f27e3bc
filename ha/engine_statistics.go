// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// This file has the statistics that a member publishes for operators. No decision depends on them.

// ServerUsage describes a server's WAL archiving, replication slots and connections.
type ServerUsage struct {
	// Known is false until the engine has inspected the running server.
	Known bool `json:"known,omitempty"`
	// Archiving is true if the server archives WAL in its current role.
	Archiving bool `json:"archiving,omitempty"`
	// Slots is the number of replication slots that reserve WAL.
	Slots int `json:"slots,omitempty"`
	// InactiveSlots is the number of slots that reserve WAL and have no consumer connected.
	InactiveSlots int `json:"inactiveSlots,omitempty"`
	// OldestSlot is the name of the slot that holds the most WAL. It is empty if no slot holds any.
	OldestSlot string `json:"oldestSlot,omitempty"`
	// Connections is the number of client sessions.
	Connections int `json:"connections,omitempty"`
	// MaxConnections is the number of sessions that ordinary users can open. It is 0 if the engine
	// does not count sessions.
	MaxConnections int `json:"maxConnections,omitempty"`
	// LongTransactions names the transactions on a primary that are older than [DefaultDrainTimeout].
	LongTransactions string `json:"longTransactions,omitempty"`
}

// CopyProgress is the progress of copying the data directory from another member. The zero value
// means that no copy is being measured.
type CopyProgress struct {
	Done      Bytes    `json:"done"`                // data received so far
	Total     Bytes    `json:"total"`               // estimated size of the copy; at least Done
	Remaining Duration `json:"remaining,omitempty"` // estimated time left; 0 if unknown
}

// String returns a text such as "25% (256 of 1024 MiB), about 1m30s left".
func (p CopyProgress) String() string {
	return display.Progress(p.Done, p.Total, time.Duration(p.Remaining))
}

// statisticsInterval is the minimum time between status writes when only the statistics have
// changed.
const statisticsInterval = 3 * time.Second
