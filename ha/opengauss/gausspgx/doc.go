// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gausspgx lets jackc/pgx v5 log in to openGauss without requiring a fork of pgx or changes
// to the rest of the program:
//
//	conn, err := gausspgx.Connect(ctx,
//		"postgres://app@db1,db2,db3:5432/orders?target_session_attrs=primary")
//
// By default, an openGauss server stores passwords as SHA256 and requests them with an
// authentication code that PostgreSQL uses for SASL. Plain pgx treats the request as SASL and
// fails, which is why many installations set password_encryption_type back to MD5. With this
// package, the server can keep its default.
//
// [Connect], [ParseConfig], [NewPool] and [OpenDB] (for database/sql) correspond to pgx's
// functions. A program that builds its configuration with pgx adds one line:
//
//	cfg, err := pgxpool.ParseConfig(connString)
//	...
//	err = gausspgx.Configure(&cfg.ConnConfig.Config, gausspgx.Options{})
//
// pgx handles everything after the login: pools, prepared statements, batches, COPY, cancel
// requests, tracing, and all TLS modes. The same configuration also logs in to PostgreSQL 11 and
// later, with SCRAM and channel binding as usual. [RegisterTypes] adds openGauss's own types.
//
// # Promised
//
// The password is used only with a method listed in [Options].Methods. MD5 and clear text are
// rejected for every server unless they are listed there. The client answers only one
// authentication request per connection. It also enforces a lower and an upper limit on the hash
// iteration count that the server requests. The lower limit makes it expensive to guess the
// password from the client's response.
//
// Errors distinguish a wrong password ([ErrWrongPassword], also for PostgreSQL's SCRAM), a server
// that does not prove its identity ([ErrServerProof]), a method that is not allowed
// ([ErrDowngrade]) and a lost connection ([ErrCut]). Retry only after [ErrCut], because openGauss
// locks accounts after repeated failures. A [RefusedError] explains how to fix a rejection that is
// specific to openGauss, for example when the client connects to the replication port, the initial
// user logs in remotely, or the server has no role yet. No error or other output contains a
// password or anything derived from one. Contexts, timeouts (connect_timeout) and host order work
// as in pgx.
//
// # Not promised
//
// openGauss's exchange proves to the server that the client knows the password, but not the
// reverse: in protocol 3.51, any peer can pose as the server. Verify the server with TLS
// (sslmode=verify-full). If that is impossible, [Options].ServerProof uses protocol 3.0, in which
// the server first proves that it knows the password. Anyone who can observe an unencrypted login
// can test password guesses against it.
//
// openGauss rejects LISTEN, NOTIFY and UNLISTEN (utility.cpp) with any driver.
//
// Servers behind a pooler that supports only protocol 3.0 need plain pgx. MD5_SHA256 is rejected
// with an error that says what to do; openGauss's own client cannot use that method either.
//
// # Integration with pgx
//
// [Configure] sets two functions. AfterNetConnect, which pgx calls once TLS is established, runs
// the startup exchange up to the first message that pgx must handle. BuildFrontend, which pgx calls
// next, passes the remaining messages to pgx and drops the startup message that pgx writes itself.
// Cancel requests have no startup exchange, so pgx handles them without this package.
//
// The formats and algorithms are those of openGauss 2.1 to 7.0: src/common/backend/libpq/auth.cpp
// (sendAuthRequest), crypt.cpp and sha2.cpp, and src/common/interfaces/libpq/fe-auth.cpp. The tests
// replay exchanges with a server of release 7.0.
package gausspgx
