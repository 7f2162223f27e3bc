// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"github.com/gausskit/gausskit/plan"
)

// Driver reads the servers of one database product, or of several products that share a protocol.
// It is safe for concurrent use. It may keep connections between probes, and opens them with
// [Dial].
type Driver interface {
	// Kinds lists the products that the driver supports.
	Kinds() []Kind
	// Probe reads the server at address (host:port) and changes nothing. It returns early if ctx is
	// done. A missing privilege is not an error; see [Member].MissingRights. If the probe fails
	// although the server answered, the error is a [*ProbeError].
	Probe(ctx context.Context, address string) (Member, error)
	// Close closes all connections.
	Close() error
}

// ProbeError is a failed probe with its reason.
type ProbeError struct {
	Failure Failure
	Err     error
}

// Error returns the text of the cause.
func (e *ProbeError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *ProbeError) Unwrap() error { return e.Err }

// FailureOf classifies the error of a probe.
func FailureOf(err error) Failure {
	if err == nil {
		return ""
	}
	if probe, ok := errors.AsType[*ProbeError](err); ok {
		return probe.Failure
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return Unresolved
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return Refused
	}
	return Unreachable
}

// Credentials holds a database login. A driver fills in empty fields from the database's usual
// sources, such as PGUSER, .pgpass and .my.cnf.
type Credentials struct {
	User     string
	Password string `json:"-"`
}

// String returns the user name, so that formatting never prints the password.
func (c Credentials) String() string { return c.User }

type allowedKey struct{}

var (
	errNotAllowed = errors.New("the address is outside the allowed networks")
	errMoved      = errors.New("this member's previous address now belongs to another member")
)

// Dial opens a TCP connection. While a topology snapshot is being collected, Dial connects only to
// the allowed networks. The check applies to the resolved address, so a DNS answer cannot bypass
// it.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	var dialer net.Dialer
	if allowed, ok := ctx.Value(allowedKey{}).(func(netip.Addr) bool); ok {
		dialer.Control = func(_, resolved string, _ syscall.RawConn) error {
			if to, err := netip.ParseAddrPort(resolved); err != nil || !allowed(to.Addr().Unmap().WithZone("")) {
				return &ProbeError{NotAllowed, errNotAllowed}
			}
			return nil
		}
	}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return awaitGreeting(ctx, conn)
}

// Operation names a method of [Operator], [Lifecycle] or [Guard].
type Operation string

// The operations.
const (
	OpDetach      Operation = "detach"
	OpWaitApplied Operation = "wait-applied"
	OpPromote     Operation = "promote"
	OpFollow      Operation = "follow"
	OpSetReadOnly Operation = "set-read-only"
	OpFence       Operation = "fence"
	OpStart       Operation = "start"
	OpStop        Operation = "stop"
	OpRejoin      Operation = "rejoin"
	OpRebuild     Operation = "rebuild"
	OpGuard       Operation = "guard"
)

// Operator is a driver that can change replication. Every method is idempotent, so that an
// interrupted recovery can be resumed, and checks its result before it returns. The Member arguments
// come from the snapshot. An unsupported operation returns [errors.ErrUnsupported].
type Operator interface {
	Driver
	// Supports reports whether an operation is available for a member with the driver's configuration.
	// It does no I/O.
	Supports(op Operation, m Member) bool
	// Detach stops a replica from receiving and acknowledging changes until Follow or Promote is
	// called. The replica continues to apply the changes that it has already received. Detach
	// returns the position of the last change received.
	Detach(ctx context.Context, m Member) (Position, error)
	// WaitApplied waits until a replica has applied everything up to p.
	WaitApplied(ctx context.Context, m Member, p Position) error
	// Promote applies all changes that a replica has received, and then turns the replica into a
	// primary. The server may stay read-only until SetReadOnly is called to allow writes.
	Promote(ctx context.Context, m Member, p Promotion) error
	// Follow points a replica at parent and waits until it streams. It discards no transaction.
	Follow(ctx context.Context, m, parent Member) error
	// SetReadOnly rejects or allows new writes on a primary. Its replicas continue to stream.
	// Allowing writes also undoes Fence.
	SetReadOnly(ctx context.Context, m Member, readOnly bool) error
	// Fence ensures that a primary acknowledges no more commits, not even commits that are already
	// waiting.
	Fence(ctx context.Context, m Member) error
}

// Promotion describes the cluster that a new primary will serve.
type Promotion struct {
	Sync     Sync     // the former primary's synchronous settings, which the new primary inherits
	Replicas []Member // the members that will follow the new primary directly
	Former   Member   // the former primary
}

// Lifecycle is an operator that can also start, stop and copy servers. Most of these operations
// need [Hosts].
type Lifecycle interface {
	Operator
	// Start starts a stopped server in its last known role.
	Start(ctx context.Context, m Member) error
	// Stop shuts a server down. A primary first sends its remaining log to the connected replicas.
	Stop(ctx context.Context, m Member) error
	// Rejoin turns a former primary or a diverged replica, running or stopped, into a replica of
	// parent without a full copy. If a full copy is unavoidable, Rejoin returns [ErrNeedsRebuild].
	Rejoin(ctx context.Context, m, parent Member) error
	// Rebuild replaces a member's data with a copy of the parent's data, and makes the member
	// replicate from that parent.
	Rebuild(ctx context.Context, m, parent Member) error
}

// Switcher is an operator whose database has its own lossless switchover.
type Switcher interface {
	// Switchover exchanges the roles of a primary and one of its direct replicas.
	Switchover(ctx context.Context, primary, target Member) error
}

// Reconnector is implemented by drivers for databases whose replicas are slow to notice that their
// upstream has stopped responding.
type Reconnector interface {
	// Reconnect makes a streaming replica open a new connection to its upstream, and waits briefly
	// for the connection to be established. The next probe shows the result. The replica keeps what
	// it has received.
	Reconnect(ctx context.Context, m Member) error
}

// Guard is implemented by drivers for databases whose primary forgets, at a restart, to wait for its
// replicas.
type Guard interface {
	// Guard makes a running primary start read-only from now on. It does not affect current writes.
	Guard(ctx context.Context, m Member) error
}

// Salvager is implemented by drivers for databases whose replicas pass on only what they have
// applied. Both methods need a detached replica, and leave its settings as the snapshot has them.
type Salvager interface {
	// ApplyReceived makes a replica apply everything that it has received, without any configured
	// delay. If the replica's clients block that with a lock, or leave no connection for other
	// replicas, it disconnects them.
	ApplyReceived(ctx context.Context, m Member) error
	// DiscardReceived drops the changes that a replica has received but not applied.
	DiscardReceived(ctx context.Context, m Member) error
}

// ErrNeedsRebuild means that a member cannot follow a parent without a full copy.
var ErrNeedsRebuild = errors.New("topology: the member needs a rebuild")

// Hosts tells a driver how to run programs on the database hosts.
type Hosts struct {
	// Executor runs programs as the database's operating system user. The host is taken from the
	// member's address. If Executor is nil, operations that need a program are unsupported.
	Executor plan.Executor
	// BinDir is the directory that contains the database's programs. If it is empty, the driver
	// tries the directory from which the server was last started, and then PATH.
	BinDir string
	Env    []string // environment of the programs, as NAME=value
}
