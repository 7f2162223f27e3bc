// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bufio"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// Special protocol version numbers in the first packet.
const (
	codeSSL    = 80877103
	codeCancel = 80877102
)

// authTimeout is how long a client may take to log in.
const authTimeout = 60 * time.Second

// client is a connection that is logging in.
type client struct {
	s     *Server
	conn  net.Conn
	rd    *bufio.Reader
	isHA  bool // connected to the port for replication and tools
	local bool // Unix socket
	tls   bool
	minor int
	args  map[string]string
}

// errGone ends a connection that needs no further response.
var errGone = errors.New("connection ended")

func (s *Server) serve(conn net.Conn, isHA bool) {
	_, local := conn.(*net.UnixConn)
	c := &client{s: s, conn: conn, isHA: isHA, local: local}
	if conn.SetDeadline(time.Now().Add(authTimeout)) != nil {
		return
	}
	err := c.start()
	unnamed := c.replicates() && c.args["user"] == "" // simulated servers do not authenticate to each other
	if err == nil && unnamed && !c.isInternal() {
		err = sql.Errorf("28000", "no pg_hba.conf entry for replication connection from host %q", c.peer())
	}
	if err == nil && unnamed {
		if c.conn.SetDeadline(time.Time{}) == nil {
			s.replicate(readerConn{c.conn, c.rd})
		}
		return
	}
	var sess *session
	if err == nil {
		sess, err = c.login()
	}
	if err != nil {
		c.fail(err)
		return
	}
	if c.conn.SetDeadline(time.Time{}) == nil {
		sess.run()
	}
}

func (c *client) replicates() bool {
	return c.args["replication"] != "" && c.args["replication"] != "false"
}

// readerConn is a connection with buffered input.
type readerConn struct {
	net.Conn
	rd *bufio.Reader
}

func (c readerConn) Read(b []byte) (int, error) { return c.rd.Read(b) }

func (c *client) fail(err error) {
	if errors.Is(err, errGone) || errors.Is(err, io.EOF) {
		return
	}
	b, eerr := errorMessage("FATAL", err).Encode(nil)
	if eerr == nil {
		_, _ = c.conn.Write(b) // the client may have disconnected
	}
}

func (c *client) packet() ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(c.rd, head[:]); err != nil {
		return nil, errGone
	}
	n := binary.BigEndian.Uint32(head[:])
	if n < 8 || n > 10000 {
		return nil, sql.Errorf("08P01", "invalid length of startup packet")
	}
	b := make([]byte, n-4)
	if _, err := io.ReadFull(c.rd, b); err != nil {
		return nil, errGone
	}
	return b, nil
}

// start reads the client's first packets: a TLS request, a cancel request or the startup message.
func (c *client) start() error {
	c.rd = bufio.NewReader(c.conn)
	b, err := c.packet()
	if err != nil {
		return err
	}
	if binary.BigEndian.Uint32(b) == codeSSL {
		if err := c.startTLS(); err != nil {
			return err
		}
		if b, err = c.packet(); err != nil {
			return err
		}
	}
	version := binary.BigEndian.Uint32(b)
	if version == codeCancel && len(b) == 12 {
		c.s.cancelRequest(binary.BigEndian.Uint32(b[4:]), binary.BigEndian.Uint32(b[8:]))
		return errGone
	}
	if !slices.Contains([]uint32{0x20000, 0x30000, 0x30032, 0x30033}, version) {
		return sql.Errorf("0A000", "unsupported frontend protocol %d.%d: server supports 1.0 to 3.51", version>>16, version&0xffff)
	}
	c.minor = int(version & 0xffff)
	c.args = map[string]string{}
	fields := strings.Split(string(b[4:]), "\x00")
	for i := 0; i+1 < len(fields) && fields[i] != ""; i += 2 {
		c.args[fields[i]] = fields[i+1]
	}
	return nil
}

func (c *client) startTLS() error {
	cfg := c.s.cfg
	if !cfg.bool("ssl") || c.local {
		_, err := c.conn.Write([]byte("N"))
		return err
	}
	cert, err := tls.LoadX509KeyPair(c.s.file(cfg.text("ssl_cert_file")), c.s.file(cfg.text("ssl_key_file")))
	if err != nil {
		return sql.Errorf("F0000", "could not load server certificate: %v", err)
	}
	if _, err := c.conn.Write([]byte("S")); err != nil {
		return errGone
	}
	c.conn = tls.Server(c.conn, &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12})
	c.rd, c.tls = bufio.NewReader(c.conn), true
	return nil
}

// login checks the server's state, the user name and the password, and creates the session.
func (c *client) login() (*session, error) {
	s := c.s
	if err := s.dms.serves(s.ctx); err != nil {
		return nil, err
	}
	user := c.args["user"]
	tool := c.isTool()
	if user == "" && !tool {
		return nil, sql.Errorf("28000", "no openGauss user name specified in startup packet")
	}
	if c.isHA && !c.local && !tool && !c.replicates() {
		return nil, sql.Errorf("0A000", "the local listen ip and port is not for the gsql client")
	}
	s.mu.Lock()
	mode, ph := s.mu.mode, s.mu.phase
	s.mu.Unlock()
	switch {
	case tool:
	case ph == starting:
		return nil, sql.Errorf("57P03", "the database system is starting up")
	case ph == demoting || s.ctx.Err() != nil:
		return nil, sql.Errorf("57P03", "the database system is shutting down")
	case mode == opengauss.ModePending:
		return nil, sql.Errorf("57P03", "can not accept connection in pending mode.")
	case (mode == opengauss.ModeStandby || mode == opengauss.ModeCascade) && !s.cfg.bool("hot_standby"):
		return nil, sql.Errorf("57P03", "the database system is starting up")
	}
	if err := c.authenticate(user, tool); err != nil {
		return nil, err
	}
	if db := c.args["database"]; db != "" && db != "postgres" && !c.s.db.HasDatabase(db) && !c.replicates() {
		return nil, sql.Errorf("3D000", "database %q does not exist", db)
	}
	return c.newSession(user, tool)
}

func (c *client) authenticate(user string, tool bool) error {
	s := c.s
	role, known := s.db.Role(user)
	method, err := c.admit(user, known && role.IsInitial, tool)
	if err != nil {
		return err
	}
	if method == "trust" {
		return c.write(&pgproto3.AuthenticationOk{})
	}
	denied := sql.Errorf("28P01", "Invalid username/password,login denied.")
	v := s.stranger(user)
	if known {
		if v, err = parseVerifier(role.Password); err != nil {
			v = s.stranger(user)
		}
	}
	body, check, err := v.challenge(method, user, c.minor)
	if err != nil {
		return err
	}
	if _, err := c.conn.Write(append(binary.BigEndian.AppendUint32([]byte{'R'}, uint32(len(body)+4)), body...)); err != nil {
		return errGone
	}
	answer, err := c.password()
	if err != nil {
		return err
	}
	right := check(answer)
	if known && !role.IsInitial && s.countLogin(user, right) {
		return sql.Errorf("28000", "The account has been locked.")
	}
	if !right {
		return denied
	}
	return c.write(&pgproto3.AuthenticationOk{})
}

// countLogin records a login attempt and reports whether the account is locked because of too many
// consecutive wrong passwords (auth.cpp: ClientAuthentication; user.cpp: TryLockAccount). The
// initial user is never locked.
func (s *Server) countLogin(user string, right bool) bool {
	limit := s.cfg.int("failed_login_attempts")
	s.mu.Lock()
	defer s.mu.Unlock()
	locked := limit > 0 && s.mu.failedLogins[user] >= limit
	switch {
	case !right:
		s.mu.failedLogins[user]++
	case !locked:
		delete(s.mu.failedLogins, user)
	}
	return locked
}

func (c *client) password() (string, error) {
	var head [5]byte
	if _, err := io.ReadFull(c.rd, head[:]); err != nil {
		return "", errGone
	}
	n := binary.BigEndian.Uint32(head[1:])
	if head[0] != 'p' || n < 5 || n > 16384 {
		return "", sql.Errorf("08P01", "expected password response, got message type %d", head[0])
	}
	b := make([]byte, n-4)
	if _, err := io.ReadFull(c.rd, b); err != nil {
		return "", errGone
	}
	return strings.TrimSuffix(string(b), "\x00"), nil
}

func (c *client) write(m pgproto3.BackendMessage) error {
	b, err := m.Encode(nil)
	if err == nil {
		_, err = c.conn.Write(b)
	}
	if err != nil {
		return errGone
	}
	return nil
}

func (c *client) newSession(user string, tool bool) (*session, error) {
	s := c.s
	sess := newSession(s, c.conn, c.rd)
	sess.database = c.args["database"]
	sess.id = s.newID()
	sess.user = user
	sess.tool = tool
	role, _ := s.db.Role(user)
	sess.sysadmin = role.SysAdmin || role.IsInitial || tool
	for name, value := range c.args {
		switch name {
		case "user", "database", "options", "replication", "backend_version", "enable_full_encryption", "connect_timeout":
			continue
		}
		if _, ok := s.cfg.get(name); !ok {
			return nil, sql.Errorf(sql.CodeNoObject, "unrecognized configuration parameter %q", name)
		}
		sess.settings[strings.ToLower(name)] = value
	}
	if err := sess.options(c.args["options"]); err != nil {
		return nil, err
	}
	var key [4]byte
	if _, err := rand.Read(key[:]); err != nil {
		return nil, err
	}
	sess.key = binary.BigEndian.Uint32(key[:])
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.closing || s.mu.draining {
		return nil, sql.Errorf("57P03", "the database system is shutting down")
	}
	s.mu.sessions[sess.id] = sess
	return sess, nil
}

func (s *Server) newID() uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.nextID++
	return s.mu.nextID
}

func (s *Server) cancelRequest(id, key uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sess := s.mu.sessions[id]; sess != nil && sess.key == key {
		sess.cancelQuery()
	}
}
