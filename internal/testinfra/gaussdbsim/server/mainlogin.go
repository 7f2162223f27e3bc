// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/hadrkey"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/table"
)

// A main standby logs in with the credentials in its own database: hadr_user_info in
// gs_global_config, encrypted with the installation's keys. If that row is missing, the simulator
// skips the credential check, whereas a real server would fail.

const (
	globalConfig = "gs_global_config"
	userInfo     = "hadr_user_info"
)

// configured returns a value of gs_global_config.
func (s *Server) configured(name string) (string, bool) {
	row, ok := s.db.Find(globalConfig, []any{name})
	if !ok || row == nil {
		return "", false
	}
	value, ok := row.Values[1].(string)
	return value, ok
}

// login returns user and password for the other cluster.
func (s *Server) login() (user, password string, err error) {
	value, ok := s.configured(userInfo)
	if !ok {
		return "", "", nil
	}
	if err := s.reachesItself(); err != nil {
		return "", "", err
	}
	var files [2][]byte
	for i, name := range []string{hadrkey.CipherFile, hadrkey.RandFile} {
		if files[i], err = os.ReadFile(filepath.Join(s.bin, name)); err != nil {
			return "", "", fmt.Errorf("no key file %s", name)
		}
	}
	text, err := hadrkey.Decrypt(files[0], files[1], value)
	if err != nil {
		return "", "", err
	}
	user, password, ok = strings.Cut(text, "|")
	if !ok {
		return "", "", errors.New("hadr_user_info has no |")
	}
	return user, password, nil
}

// reachesItself tests the connection over which a main standby reads hadr_user_info from its own
// database. The connection uses local_bind_address, whether or not the server listens there.
func (s *Server) reachesItself() error {
	const patience = 5 * time.Second
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(s.cfg.text("local_bind_address"), s.cfg.text("port")), patience)
	if err != nil {
		return fmt.Errorf("hadr walreceiver connect to local database fail: %w", err)
	}
	return conn.Close()
}

// mainMethod returns the authentication method for all connections from the other cluster. The
// method comes from the first host line in pg_hba.conf that contains the word "replication",
// regardless of its user and address. Without such a line there is no authentication (hba.cpp:
// check_hba_replication).
func (s *Server) mainMethod() string {
	h, err := conf.OpenHBA(s.dir.Path("pg_hba.conf"))
	if err != nil {
		return "reject"
	}
	for _, r := range h.Rules() {
		if r.Type != "local" && slices.ContainsFunc(r.Databases, func(t conf.HBAToken) bool { return t.Text == "replication" && !t.Quoted }) {
			return r.Method
		}
	}
	return "trust"
}

// refuseMain returns the reason why a main standby is rejected.
func (s *Server) refuseMain(h Hello) error {
	if _, ok := s.configured(userInfo); !ok && h.User == "" {
		return nil
	}
	method := s.mainMethod()
	s.out.printf("walsender current auth_method is : %s", method)
	switch method {
	case "trust":
		return nil
	case "reject":
		return sql.Errorf("28000", "pg_hba.conf rejects replication connection for user %q", h.User)
	}
	role, known := s.db.Role(h.User)
	v, err := parseVerifier(role.Password)
	right := known && err == nil && v.isOf(h.Password)
	if known && s.countLogin(h.User, right) {
		return sql.Errorf("28000", "The account has been locked.")
	}
	if !right {
		return sql.Errorf("28P01", "Invalid username/password,login denied.")
	}
	return nil
}

// isOf reports whether the password matches.
func (v verifier) isOf(password string) bool {
	if v.salt == "" {
		return false
	}
	salt, err := hex.DecodeString(v.salt)
	if err != nil {
		return false
	}
	_, stored, err := keysOf(password, salt, v.iterations)
	return err == nil && same(hex.EncodeToString(stored), v.stored)
}

// configure implements ALTER and DROP GLOBAL CONFIGURATION.
func (c *session) configure(st sql.GlobalConfig) (tag string, ops []table.Op, err error) {
	if !c.sysadmin {
		return "", nil, sql.Errorf("42501", "permission denied to change the global configuration")
	}
	if _, ok := c.s.db.Columns(globalConfig); !ok {
		ops = append(ops, table.Op{Kind: "create", Name: globalConfig, Cols: []table.Column{
			{Name: "name", Type: table.Text, Key: true, NotNull: true}, {Name: "value", Type: table.Text}}})
	}
	row, exists := c.s.db.Find(globalConfig, []any{st.Name})
	exists = exists && row != nil
	if exists {
		ops = append(ops, table.Op{Kind: "delete", Name: globalConfig, ID: row.ID})
	}
	if st.Value == nil {
		if !exists {
			return "", nil, sql.Errorf(sql.CodeNoObject, "global configuration %q does not exist", st.Name)
		}
		return "DROP GLOBAL CONFIGURATION", ops, nil
	}
	ops = append(ops, table.Op{Kind: "insert", Name: globalConfig, ID: c.s.db.NextID(globalConfig), Vals: []*string{&st.Name, st.Value}})
	return "ALTER GLOBAL CONFIGURATION", ops, nil
}
