// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// RefusedError reports that the server rejected the session for a reason specific to openGauss, and
// gives advice. It wraps the server's error, which determines whether pgx tries the next host.
// Rejections that are not specific to openGauss are returned as pgx reports them.
type RefusedError struct {
	Advice string
	Err    *pgconn.PgError // the server's error
}

// Error returns the server's message followed by the advice.
func (e *RefusedError) Error() string { return "gausspgx: " + e.Err.Error() + ": " + e.Advice }

// Unwrap returns the server's error.
func (e *RefusedError) Unwrap() error { return e.Err }

// rejections maps openGauss's messages to advice. The messages are from the sources of release 7.0
// (ProcessStartupPacket in postmaster.cpp, ClientAuthentication in auth.cpp, and hba.cpp).
var rejections = [...]struct{ text, advice string }{ // read-only
	{"the local listen ip and port is not for the gsql client", "this is the port for replication and tools; the client port is one below it"},
	{"Normal user is not allowed to use HA channel", "this is the port for replication and tools; the client port is one below it"},
	{"Forbid remote connection with initial user", "the initial user can connect only from the server's machine: create another user (CREATE USER)"},
	{"Forbid remote connection with trust method", "pg_hba.conf says trust for this address, which openGauss does not allow for clients: use sha256 there and reload"},
	{"The account has been locked", "too many wrong passwords were tried (failed_login_attempts): run ALTER USER ... ACCOUNT UNLOCK, and find the client that uses the wrong password"},
	{"can not accept connection in pending mode", "the server is waiting to be assigned a role by its cluster manager or gs_ctl notify"},
	{"can not accept connection in standby mode", "this standby serves no reads: connect to the primary (target_session_attrs=primary)"},
	{"can not accept connection if hot standby off", "this standby serves no reads because hot_standby is off: connect to the primary (target_session_attrs=primary)"},
	{"unsupported frontend protocol", "openGauss speaks protocol 3.51: is a proxy changing the startup message?"},
}

// rejection adds advice to a server's error. It returns nil if there is no advice.
func rejection(err *pgconn.PgError) error {
	for _, r := range rejections {
		if strings.Contains(err.Message, r.text) {
			return &RefusedError{Advice: r.advice, Err: err}
		}
	}
	return nil
}
