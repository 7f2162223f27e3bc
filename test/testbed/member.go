// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"

	"github.com/gausskit/gausskit/ha"
)

// Member is one database member: a server, and a manager with an ha.Node. Only one goroutine at a
// time may control its processes.
type Member interface {
	// Name is the member's name.
	Name() ha.MemberID
	// Start starts the manager, which starts the server.
	Start(ctx context.Context) error
	// Stop shuts the manager and its server down gracefully, and waits for them.
	Stop(ctx context.Context) error
	// KillServer sends SIGKILL to the server. The manager keeps running.
	KillServer() error
	// Crash sends SIGKILL to the manager and the server, to imitate a machine failure.
	Crash() error
	// FreezeManager suspends the manager as SIGSTOP does. thaw resumes it.
	FreezeManager() (thaw func() error, err error)
	// Freeze suspends the manager and the server. thaw resumes both.
	Freeze() (thaw func() error, err error)
	// Destroy terminates all processes of the member, in any state.
	Destroy() error

	// Probe queries the server directly, not its manager. Only one goroutine may call it.
	Probe(ctx context.Context) (Probe, error)
	// Local returns the manager's own status, which is empty before its first report.
	Local() *Latest[ha.LocalStatus]
	// Rows returns the sorted numbers of all rows on this member. The server must be running.
	Rows(ctx context.Context) ([]int64, error)
}
