// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// DetailReporter is an optional interface for an [Engine] that can describe its server to
// monitoring tools. No decision depends on the result.
type DetailReporter interface {
	// Details queries the running server. It may be called concurrently with any other method.
	Details(ctx context.Context) (ServerDetails, error)
}

// ServerDetails holds information that a running server reports about itself.
type ServerDetails struct {
	Started      time.Time // when the server process started
	Version      int       // server_version_num, such as 150004
	LastReplayed time.Time // commit time of the last replayed transaction; zero if there is none
	ReplayPaused bool
	Senders      []SenderDetails // the replication connections to this server
}

// SenderDetails holds columns of one row of pg_stat_replication.
type SenderDetails struct {
	User         string  `json:"usename"`
	Application  string  `json:"application_name"`
	Address      *string `json:"client_addr"` // nil for a Unix socket
	State        string  `json:"state"`
	SyncState    string  `json:"sync_state"`
	SyncPriority int     `json:"sync_priority"`
}

// ServerDetails queries the member's server. The error matches [errors.ErrUnsupported] if the
// engine is not a [DetailReporter].
func (n *Node) ServerDetails(ctx context.Context) (ServerDetails, error) {
	if e, ok := n.cfg.Engine.(DetailReporter); ok {
		return e.Details(ctx)
	}
	return ServerDetails{}, fmt.Errorf("ha: cannot read the server details of %s: %w", n.cfg.Name, errors.ErrUnsupported)
}
