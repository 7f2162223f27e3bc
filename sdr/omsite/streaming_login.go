// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"strings"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

const loginQuery = "select 'gk', value from gs_global_config where name='" + gssdr.UserInfo + "';"

// storedLogin returns the encrypted login for main standbys from the database, or nil if there is
// none.
func (s streaming) storedLogin(ctx context.Context, n *Node) (*string, error) {
	rows, err := s.sql(ctx, n, loginQuery)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return &rows[0][0], nil
}

// login returns the step that stores the login for main standbys in the database.
func (s streaming) login() plan.Step {
	return plan.Step{Name: "login", Why: "main standbys of the other site log in with these credentials",
		Before: []plan.Check{check("the user has the REPLICATION attribute", s.mayReplicate)},
		Do:     []plan.Op{do("gsql: ALTER GLOBAL CONFIGURATION with(hadr_user_info='<user and password, encrypted>')", s.storeLogin)},
		After:  []plan.Check{check("the credentials are stored in the database", s.hasLogin)},
		Undo:   []plan.Op{do("gsql: restore the previous hadr_user_info", s.restoreLogin)},
	}
}

// mayReplicate checks that the user has the REPLICATION attribute and can log in. Nothing else would
// detect a wrong password before the other site's data is replaced, because a build needs none.
func (s streaming) mayReplicate(ctx context.Context) (string, error) {
	l, err := s.loginFor(ctx)
	if err != nil {
		return "", err
	}
	n, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	rows, err := s.sql(ctx, n, "select 'gk', usename, userepl from pg_user;")
	for _, row := range rows {
		if row[0] == l.Name && strings.HasPrefix(row[len(row)-1], "t") {
			return s.loginRefusal(ctx, n, l)
		}
	}
	return fmt.Sprintf("on %s: CREATE USER %s WITH REPLICATION PASSWORD ..., or ALTER USER %s WITH REPLICATION", n.Name, l.Name, l.Name), err
}

// loginRefusal logs in once, and returns the reason if the server rejects the account. It ignores other
// refusals, because a replication user needs no access to a database or to the Unix socket.
func (s streaming) loginRefusal(ctx context.Context, n *Node, l gssdr.Login) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	r, err := s.run(ctx, n, []byte(l.Password()+"\n"), append(s.sqlArgs(n), "-U", l.Name, "--pipeline", "-c", "select 1")...)
	message := sqlError(string(r.Stderr))
	for _, refusal := range []string{"Invalid username/password", "account has been locked", "period of validity"} {
		if strings.Contains(message, refusal) {
			return fmt.Sprintf("cannot log in as %s on %s: %s", l.Name, n.Name, message), nil
		}
	}
	return "", err
}

func (s streaming) hasLogin(ctx context.Context) (string, error) {
	n, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	value, err := s.storedLogin(ctx, n)
	if err != nil || value == nil {
		return "no login is stored", err
	}
	k, err := s.keys(ctx)
	if err != nil {
		return "", err
	}
	want, err := s.loginFor(ctx)
	if err != nil {
		return "", err
	}
	if has, err := k.Open(*value); err != nil || has != want {
		return "a different login is stored", nil
	}
	return "", nil
}

func (s streaming) storeLogin(ctx context.Context) error {
	n, err := s.primary(ctx)
	if err != nil {
		return err
	}
	old, err := s.storedLogin(ctx, n)
	if err != nil {
		return err
	}
	k, err := s.keys(ctx)
	if err != nil {
		return err
	}
	l, err := s.loginFor(ctx)
	if err != nil {
		return err
	}
	value, err := k.Seal(l, rand.Reader)
	if err != nil {
		return err
	}
	if err := s.updateRecord(ctx, func(r *record) error {
		if r.Login == nil {
			r.Login = &oldLogin{old}
		}
		return nil
	}); err != nil {
		return err
	}
	return s.setLogin(ctx, n, &value)
}

// setLogin sets or removes the login for main standbys in the database.
func (s streaming) setLogin(ctx context.Context, n *Node, value *string) error {
	text := "DROP GLOBAL CONFIGURATION " + gssdr.UserInfo + ";"
	if value != nil {
		text = "ALTER GLOBAL CONFIGURATION with(" + gssdr.UserInfo + "='" + *value + "');"
	}
	_, err := s.sql(ctx, n, text)
	return err
}

// restoreLogin restores the database's previous login.
func (s streaming) restoreLogin(ctx context.Context) error {
	r, err := s.load(ctx)
	if err != nil {
		return err
	}
	n, err := s.primary(ctx)
	if err != nil {
		return err
	}
	has, err := s.storedLogin(ctx, n)
	if err != nil {
		return err
	}
	var old *string
	if r.Login != nil {
		old = r.Login.Value
	}
	if !same(has, old) {
		if err := s.setLogin(ctx, n, old); err != nil {
			return err
		}
	}
	return s.updateRecord(ctx, func(r *record) error { r.Login = nil; return nil })
}

// reachesItself checks that each server can connect to itself, and names those that cannot. A main
// standby reads the login from its own database over a connection to local_bind_address; if that
// fails, it stays in "Connecting..." forever.
func (s streaming) reachesItself(ctx context.Context) (string, error) {
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		text, err := s.configuration(ctx, n)
		if err != nil {
			return "", err
		}
		bound, listens := "0.0.0.0", "localhost" // the server's defaults
		if v := settingIn(text, "local_bind_address"); v != nil {
			bound = *v
		}
		if v := settingIn(text, "listen_addresses"); v != nil {
			listens = *v
		}
		if covers(listens, bound) {
			return "", nil
		}
		return fmt.Sprintf("local_bind_address is '%s', but the server does not listen there: listen_addresses is '%s'", bound, listens), nil
	})
}

// covers reports whether a server with the given listen_addresses is reachable at address. Names
// other than localhost are assumed to match.
func covers(listens, address string) bool {
	at, err := netip.ParseAddr(address)
	for name := range strings.SplitSeq(listens, ",") {
		name = strings.TrimSpace(name)
		a, aerr := netip.ParseAddr(name)
		switch {
		case name == "":
		case err != nil, name == "*", aerr == nil && (a.IsUnspecified() || a == at):
			return true
		case name == "localhost", aerr == nil && a.IsLoopback():
			if at.IsUnspecified() || name == "localhost" && at.IsLoopback() {
				return true
			}
		case aerr != nil:
			return true
		}
	}
	return false
}
