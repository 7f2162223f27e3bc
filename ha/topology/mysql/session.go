// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"crypto/tls"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	client "github.com/go-sql-driver/mysql"

	"github.com/gausskit/gausskit/ha/topology"
)

// Error numbers of the server.
const (
	codeTooManyConnections = 1040
	codeDatabaseDenied     = 1044
	codeAccessDenied       = 1045
	codeNoSuchThread       = 1094
	codeTableDenied        = 1142
	codeLockWaitTimeout    = 1205
	codeNeedsPrivilege     = 1227
	codeServerShutdown     = 1053
	codeNoPlugin           = 1524
	codeKilled             = 1927 // MariaDB
	codeInsecureLogin      = 2061
	codeNoSupervisor       = 3707
	codeIdleTimeout        = 4031 // MySQL
)

// loginErrors lists the error numbers with which a server rejects a login: wrong password, host not
// allowed, no password, password expired (two codes), account locked (two codes), TLS required.
var loginErrors = []uint16{codeAccessDenied, 1130, 1698, 1820, 1862, 3118, 4151, 3159}

// code returns the server's error number, or 0 if err did not come from a server.
func code(err error) uint16 {
	if e, ok := errors.AsType[*client.MySQLError](err); ok {
		return e.Number
	}
	return 0
}

func isDenied(err error) bool {
	return slices.Contains([]uint16{codeDatabaseDenied, codeAccessDenied, codeTableDenied, codeNeedsPrivilege}, code(err))
}

// conn is the part of the client library that a session uses.
type conn interface {
	driver.QueryerContext
	io.Closer
}

// session is one connection, together with the server properties that stay constant while it is open.
type session struct {
	conn
	release
	address string
	account string // quoted for GRANT
	thread  string // CONNECTION_ID()
	started time.Time
	opened  time.Time
	denied  bool // a statement failed because of a missing privilege
	broken  bool
}

func (d *Driver) connect(ctx context.Context, address string) (*session, error) {
	login, err := d.login()
	if err != nil {
		return nil, &topology.ProbeError{Failure: topology.Denied, Err: err}
	}
	config := client.NewConfig()
	config.Net = "tcp"
	config.Addr = address
	config.User = login.user
	config.Passwd = login.password
	config.Logger, config.ConnectionAttributes = &client.NopLogger{}, "program_name:gausskit"
	config.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) { return topology.Dial(ctx, address) }
	config.TLS, config.AllowFallbackToPlaintext = login.tls, !login.tlsRequired
	c, err := open(ctx, config)
	if isTLSFailure(err) && !login.tlsRequired {
		config.TLS = nil // old releases offer only TLS versions that Go rejects
		c, err = open(ctx, config)
	}
	if err != nil {
		return nil, classify(err)
	}
	s := &session{conn: c, address: address, opened: time.Now()}
	if err := s.begin(ctx); err != nil {
		s.close()
		return nil, classify(err)
	}
	return s, nil
}

func open(ctx context.Context, config *client.Config) (conn, error) {
	connector, err := client.NewConnector(config)
	if err != nil {
		return nil, err
	}
	c, err := connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	usable, ok := c.(conn)
	if !ok {
		return nil, errors.Join(errors.New("the client library cannot run queries"), c.Close())
	}
	return usable, nil
}

func isTLSFailure(err error) bool {
	_, certificate := errors.AsType[*tls.CertificateVerificationError](err)
	// Most TLS handshake errors have no dedicated type, so match the message.
	return certificate || (err != nil && strings.Contains(err.Error(), "tls: "))
}

// classify wraps an error with its failure type if the error proves that the server is alive.
func classify(err error) error {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	switch {
	case code(err) == codeNoPlugin:
		return &topology.ProbeError{Failure: topology.Denied, Err: fmt.Errorf("the account does not exist, or its authentication plugin is off: %w", err)}
	case slices.Contains(loginErrors, code(err)), isTLSFailure(err),
		is(client.ErrNoTLS, client.ErrCleartextPassword, client.ErrOldPassword, client.ErrUnknownPlugin):
		return &topology.ProbeError{Failure: topology.Denied, Err: err}
	case code(err) != 0:
		return &topology.ProbeError{Failure: topology.Unavailable, Err: err}
	case is(client.ErrMalformPkt, client.ErrOldProtocol, client.ErrPktSync):
		return &topology.ProbeError{Failure: topology.Foreign, Err: fmt.Errorf("not a MySQL server: %w", err)}
	case is(client.ErrInvalidConn, driver.ErrBadConn):
		return errors.New("the connection was lost")
	}
	return err
}

func (s *session) begin(ctx context.Context) error {
	// Reset sql_mode because the quote function depends on it. Set a lock timeout because a waiting
	// SET read_only blocks all writers, and must not keep waiting after its caller has given up.
	if err := s.exec(ctx, "SET SESSION sql_mode = '', autocommit = 1, lock_wait_timeout = 5"); err != nil {
		return err
	}
	r, err := s.row(ctx, "SELECT @@version AS version, CURRENT_USER() AS account, CONNECTION_ID() AS id")
	if err != nil {
		return err
	}
	s.release = parseRelease(r["version"])
	s.thread = r["id"]
	s.account = quote(r["account"])
	if i := strings.LastIndex(r["account"], "@"); i >= 0 {
		s.account = quote(r["account"][:i]) + "@" + quote(r["account"][i+1:])
	}
	// Both operands of the subtraction use the start time of the statement, so every session gets the
	// same result.
	r, err = s.row(ctx, "SELECT UNIX_TIMESTAMP() - variable_value AS started FROM "+s.statusSchema()+".global_status WHERE variable_name = 'Uptime'")
	if err != nil && s.broken {
		return err
	}
	if seconds, err := strconv.ParseFloat(r["started"], 64); err == nil {
		s.started = time.Unix(int64(seconds), 0).UTC()
	}
	return nil
}

func (s *session) close() {
	_ = s.conn.Close() // the server may be gone
}

// row maps canonical column names to values. NULL is "".
type row map[string]string

func (r row) number(name string) uint64 {
	n, _ := strconv.ParseUint(r[name], 10, 64) // 0 if the column is NULL or does not exist in this version
	return n
}

func (r row) seconds(name string) time.Duration {
	seconds, _ := strconv.ParseFloat(r[name], 64) // an invalid value yields 0, as in row.number
	return time.Duration(seconds * float64(time.Second))
}

// on reports whether a boolean variable is enabled. It tests for the disabled values, because
// read_only has several enabled values in MariaDB 12.
func (r row) on(name string) bool { return r[name] != "" && r[name] != "OFF" && r[name] != "0" }

// query runs a statement and returns all its rows.
func (s *session) query(ctx context.Context, statement string) (result []row, err error) {
	defer func() {
		if err != nil && slices.Contains([]uint16{0, codeServerShutdown, codeKilled, codeIdleTimeout}, code(err)) {
			s.broken = true
			return
		}
		s.denied = s.denied || isDenied(err)
		if answered, ok := ctx.Value(answeredKey{}).(*atomic.Pointer[time.Time]); ok {
			answered.Store(new(time.Now()))
		}
	}()
	rows, err := s.QueryContext(ctx, statement, nil)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	names := rows.Columns()
	values := make([]driver.Value, len(names))
	for len(names) > 0 {
		if err := rows.Next(values); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		r := make(row, len(names))
		for i, value := range values {
			switch value := value.(type) {
			case nil:
			case []byte:
				r[canonical(names[i])] = string(value)
			default:
				r[canonical(names[i])] = fmt.Sprint(value)
			}
		}
		result = append(result, r)
	}
	return result, nil
}

// row returns the first row of a query, or nil.
func (s *session) row(ctx context.Context, statement string) (row, error) {
	rows, err := s.query(ctx, statement)
	if len(rows) == 0 {
		return nil, err
	}
	return rows[0], nil
}

// pairs returns the result of SHOW VARIABLES or SHOW STATUS as one row.
func (s *session) pairs(ctx context.Context, statement string) (row, error) {
	rows, err := s.query(ctx, statement)
	return pairs(rows), err
}

func pairs(rows []row) row {
	all := make(row, len(rows))
	for _, r := range rows {
		all[canonical(r["variable_name"])] = r["value"]
		if strings.HasPrefix(r["variable_name"], "rpl_semi_sync_") {
			all[spelling+canonical(r["variable_name"])] = r["variable_name"]
		}
	}
	return all
}

// spelling is the prefix of the keys under which session.pairs stores the server's own names for
// the semi-sync variables. Those names depend on the loaded plugin, not on the release.
const spelling = "name of "

// exec runs statements that contain no secret.
func (s *session) exec(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := s.query(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// execSecret runs a statement that contains a password. Some of the server's messages quote the
// statement or the value, so those messages are replaced to hide the password.
func (s *session) execSecret(ctx context.Context, what, statement string) error {
	_, err := s.query(ctx, statement)
	const syntax, tooLong = 1064, 1470
	if n := code(err); n == syntax || n == tooLong {
		err = &client.MySQLError{Number: n, Message: "the server rejected a value; the password may be too long"}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}
