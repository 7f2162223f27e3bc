// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package roles

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Role is a role that must exist.
type Role struct {
	Name     string
	Password string   // empty leaves the password alone
	Options  []string // such as "createdb" and "nologin"; none means login
	MemberOf []string
	// NotMemberOf lists the memberships to revoke.
	NotMemberOf []string
}

// Database is a database that must exist.
type Database struct {
	Name       string
	Owner      string // empty leaves the owner alone
	Create     string // the statement that creates it, without an owner
	Extensions []string
}

// attribute is a role option and its column in pg_authid.
type attribute struct{ option, keyword, column string }

func attributes(gauss bool) []attribute {
	list := []attribute{
		{"login", "LOGIN", "rolcanlogin"}, {"inherit", "INHERIT", "rolinherit"}, {"createdb", "CREATEDB", "rolcreatedb"},
		{"createrole", "CREATEROLE", "rolcreaterole"}, {"replication", "REPLICATION", "rolreplication"},
	}
	if gauss {
		return append(list, attribute{"superuser", "SYSADMIN", "rolsystemadmin"})
	}
	return append(list, attribute{"superuser", "SUPERUSER", "rolsuper"}, attribute{"bypassrls", "BYPASSRLS", "rolbypassrls"})
}

// wants reports whether CREATE ROLE with the role's options would set an attribute.
func (r *Role) wants(option string) bool {
	for _, o := range r.Options {
		if name, negated := strings.CutPrefix(strings.ToLower(o), "no"); name == option {
			return !negated
		}
	}
	return option == "inherit" || (option == "login" && len(r.Options) == 0)
}

// storedRole is a row of pg_authid.
type storedRole struct {
	verifier string
	has      map[string]bool // by option
	memberOf []string
}

// catalog is the state of a server.
type catalog struct {
	gauss  bool
	self   string // the session's user
	roles  map[string]*storedRole
	owners map[string]string // by database
}

func (s *session) catalog(ctx context.Context) (catalog, error) {
	c := catalog{gauss: s.gauss, self: s.Config().User, roles: map[string]*storedRole{}, owners: map[string]string{}}
	columns := "oid, rolname, rolpassword"
	for _, a := range attributes(s.gauss) {
		columns += ", " + a.column
	}
	roles, rerr := s.rows(ctx, "SELECT "+columns+" FROM pg_catalog.pg_authid")
	members, merr := s.rows(ctx, "SELECT member, roleid FROM pg_catalog.pg_auth_members")
	databases, derr := s.rows(ctx, "SELECT datname, datdba FROM pg_catalog.pg_database")
	names := map[string]string{} // by OID
	for _, row := range roles {
		r := &storedRole{verifier: row[2], has: map[string]bool{}}
		for i, a := range attributes(s.gauss) {
			r.has[a.option] = row[3+i] == "t"
		}
		names[row[0]], c.roles[row[1]] = row[1], r
	}
	for _, row := range members {
		if r := c.roles[names[row[0]]]; r != nil {
			r.memberOf = append(r.memberOf, names[row[1]])
		}
	}
	for _, row := range databases {
		c.owners[row[0]] = names[row[1]]
	}
	return c, errors.Join(rerr, merr, derr)
}

// roleChanges returns the statements that create or correct one role.
func (c *catalog) roleChanges(r Role) (list []statement) {
	stored, words := c.roles[r.Name], ""
	for _, a := range attributes(c.gauss) {
		if want := r.wants(a.option); stored == nil || stored.has[a.option] != want {
			words += map[bool]string{true: " ", false: " NO"}[want] + a.keyword
		}
	}
	if stored == nil {
		if c.gauss && r.Password == "" {
			words += " PASSWORD DISABLE"
		}
		return []statement{{text: "CREATE ROLE " + quoted(r.Name) + words, password: r.Password}}
	}
	alter := "ALTER ROLE " + quoted(r.Name)
	if words != "" && r.Name != c.self { // the manager must not lock itself out
		list = append(list, statement{text: alter + words})
	}
	outdated := !c.gauss && strings.HasPrefix(stored.verifier, "md5") // a scram-sha-256 rule would reject it
	if r.Password != "" && (outdated || !Matches(stored.verifier, r.Name, r.Password)) {
		list = append(list, statement{text: alter, password: r.Password})
	}
	return list
}

// changes returns the statements for the roles and their memberships.
func (c *catalog) changes(roles []Role) (list []statement) {
	for _, r := range roles {
		list = append(list, c.roleChanges(r)...)
	}
	for _, r := range roles {
		for _, group := range r.NotMemberOf {
			if stored := c.roles[r.Name]; stored != nil && slices.Contains(stored.memberOf, group) {
				list = append(list, statement{text: "REVOKE " + quoted(group) + " FROM " + quoted(r.Name)})
			}
		}
		for _, group := range r.MemberOf {
			if stored := c.roles[r.Name]; stored == nil || !slices.Contains(stored.memberOf, group) {
				list = append(list, statement{text: "GRANT " + quoted(group) + " TO " + quoted(r.Name)})
			}
		}
	}
	return list
}

// Reconcile creates and corrects the given roles and databases. It drops no object, revokes only the
// memberships in NotMemberOf, and writes nothing if all match. One failure does not keep it from the
// other objects. It passes each change that succeeded to report, without the password.
func (s Server) Reconcile(ctx context.Context, roles []Role, databases []Database, report func(change string)) error {
	var errs []error
	apply := func(in *session, st statement) bool {
		err := in.execute(ctx, st)
		errs = append(errs, err)
		if err == nil && st.password != "" {
			report(st.text + " PASSWORD ***")
		} else if err == nil {
			report(st.text)
		}
		return err == nil
	}
	newOwner := map[string]bool{} // on openGauss, where the change needs a session in the database
	err := s.with(ctx, "", func(in *session) error {
		c, err := in.catalog(ctx)
		if err != nil {
			return err
		}
		for _, st := range c.changes(roles) {
			apply(in, st)
		}
		for _, d := range databases {
			switch owner, exists := c.owners[d.Name]; {
			case !exists && d.Owner != "" && !s.Gauss:
				apply(in, statement{text: d.Create + " OWNER " + quoted(d.Owner)})
			case !exists:
				newOwner[d.Name] = apply(in, statement{text: d.Create}) && d.Owner != ""
			case d.Owner == "", d.Owner == owner:
			case s.Gauss:
				newOwner[d.Name] = true
			default:
				apply(in, d.setOwner())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, d := range databases {
		if !newOwner[d.Name] && len(d.Extensions) == 0 {
			continue
		}
		err := s.with(ctx, d.Name, func(in *session) error {
			if newOwner[d.Name] {
				steps, err := in.ownerChange(ctx, d)
				errs = append(errs, err)
				for _, st := range steps {
					if !apply(in, st) {
						break
					}
				}
			}
			missing, err := in.missingExtensions(ctx, d.Extensions)
			for _, st := range missing {
				apply(in, st)
			}
			return err
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("database %s: %w", d.Name, err))
		}
	}
	return errors.Join(errs...)
}

func (d *Database) setOwner() statement {
	return statement{text: "ALTER DATABASE " + quoted(d.Name) + " OWNER TO " + quoted(d.Owner)}
}

// ownerChange returns the statements that give the session's database on openGauss to its owner. As in PostgreSQL, the
// owner may then create tables. The owner is set last, because the next attempt recognizes unfinished work only by it.
func (s *session) ownerChange(ctx context.Context, d Database) (list []statement, err error) {
	public, err := s.rows(ctx, "SELECT 1 FROM pg_catalog.pg_namespace WHERE nspname = 'public'")
	if err != nil {
		return nil, err
	}
	if len(public) > 0 {
		list = append(list, statement{text: "GRANT ALL ON SCHEMA public TO " + quoted(d.Owner)})
	}
	return append(list, d.setOwner()), nil
}

func (s *session) missingExtensions(ctx context.Context, wanted []string) (list []statement, err error) {
	installed, err := s.rows(ctx, "SELECT extname FROM pg_catalog.pg_extension")
	if err != nil {
		return nil, err
	}
	// The session's search_path is pg_catalog, where the extension would be created too.
	prefix, suffix := "SET search_path = public; CREATE EXTENSION IF NOT EXISTS ", " CASCADE"
	if s.gauss {
		suffix = ""
	}
	for _, name := range wanted {
		if !slices.ContainsFunc(installed, func(row []string) bool { return row[0] == name }) {
			list = append(list, statement{text: prefix + quoted(name) + suffix})
		}
	}
	return list, nil
}
