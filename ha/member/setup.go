// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/engine"
)

func (s *Setup) isZero() bool { return len(s.Roles)+len(s.Databases)+len(s.Program.Run) == 0 }

// databaseSetup creates what the setup section lists in a new database.
type databaseSetup struct {
	roles     []Role
	databases []Database
	program   Program
	variables []string // those that every program gets
	origin    *origin
}

func (c *Config) databaseSetup() databaseSetup {
	return databaseSetup{roles: c.Setup.Roles, databases: c.Setup.Databases, program: c.Setup.Program, variables: c.about(), origin: c.origin}
}

// runPostgres creates the roles and databases of a new PostgreSQL cluster, and runs setup.program.
func (n databaseSetup) runPostgres(ctx context.Context, connString string) error {
	server, err := engine.ParseConfig(connString, false)
	if err != nil {
		return err
	}
	var statements []string
	for i, r := range n.roles {
		s, err := r.create()
		if err != nil {
			return n.origin.problem(fmt.Sprintf("setup.roles[%d].password", i), "%v", err)
		}
		statements = append(statements, s)
	}
	statements = append(statements, n.grants()...)
	for _, d := range n.databases {
		statements = append(statements, d.create())
	}
	if err := execute(ctx, server, statements); err != nil {
		return err
	}
	for _, d := range n.databases {
		var extensions []string
		for _, e := range d.Extensions {
			extensions = append(extensions, "CREATE EXTENSION IF NOT EXISTS "+quoted(e)+" CASCADE")
		}
		in := server.Copy()
		in.Database = d.Name
		if err := execute(ctx, in, extensions); err != nil {
			return err
		}
	}
	if p := &n.program; len(p.Run) > 0 {
		login := []string{"PGHOST=" + server.Host, "PGPORT=" + strconv.Itoa(int(server.Port)), "PGUSER=" + server.User, "PGDATABASE=" + server.Database}
		return p.run(ctx, DefaultSetupLimit, nil, slices.Concat(n.variables, login)...)
	}
	return nil
}

func execute(ctx context.Context, cfg *pgx.ConnConfig, statements []string) error {
	if len(statements) == 0 {
		return nil
	}
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	for _, s := range statements {
		if _, err := conn.Exec(ctx, s); err != nil {
			s, _, _ = strings.Cut(s, " PASSWORD ")
			return fmt.Errorf("%s: %w", s, err)
		}
	}
	return nil
}

// gaussScripts returns the SQL that creates the roles and databases of a new openGauss cluster. As
// in PostgreSQL, a database's owner may create tables in it.
func (n databaseSetup) gaussScripts(context.Context) ([]opengauss.Script, error) {
	first := opengauss.Script{}
	add := func(s *opengauss.Script, text string) { s.Statements = append(s.Statements, opengauss.Secret(text)) }
	for i, r := range n.roles {
		password, err := r.Password.Read()
		if err != nil {
			return nil, n.origin.problem(fmt.Sprintf("setup.roles[%d].password", i), "%v", err)
		}
		text := r.head("SYSADMIN") + " PASSWORD DISABLE"
		if password != "" {
			text = strings.TrimSuffix(text, "DISABLE") + "'" + strings.ReplaceAll(password, "'", "''") + "'"
		}
		add(&first, text)
	}
	for _, g := range n.grants() {
		add(&first, g)
	}
	scripts := []opengauss.Script{first}
	for _, d := range n.databases {
		add(&scripts[0], d.create())
		s := opengauss.Script{Database: d.Name}
		if d.Owner != "" {
			add(&s, "GRANT ALL ON SCHEMA public TO "+quoted(d.Owner))
		}
		for _, e := range d.Extensions {
			add(&s, "CREATE EXTENSION IF NOT EXISTS "+quoted(e))
		}
		if len(s.Statements) > 0 {
			scripts = append(scripts, s)
		}
	}
	return scripts, nil
}

// head returns the CREATE ROLE statement without the password. The superuser argument is the
// keyword that grants superuser rights on this kind of server.
func (r *Role) head(superuser string) string {
	options := []string{"LOGIN"}
	if len(r.Options) > 0 {
		options = nil
	}
	for _, o := range r.Options {
		options = append(options, strings.Replace(strings.ToUpper(o), "SUPERUSER", superuser, 1))
	}
	return "CREATE ROLE " + quoted(r.Name) + " " + strings.Join(options, " ")
}

// grants returns the statements for role memberships, which run after all roles exist.
func (n databaseSetup) grants() []string {
	var out []string
	for _, r := range n.roles {
		for _, group := range r.MemberOf {
			out = append(out, "GRANT "+quoted(group)+" TO "+quoted(r.Name))
		}
	}
	return out
}

func (d *Database) create() string {
	text := "CREATE DATABASE " + quoted(d.Name)
	if d.Owner != "" {
		text += " OWNER " + quoted(d.Owner)
	}
	if d.Compatibility != "" {
		text += " DBCOMPATIBILITY '" + strings.ToUpper(d.Compatibility) + "'" // validated against the compatibilities list
	}
	return text
}

func (r *Role) create() (string, error) {
	create := r.head("SUPERUSER")
	password, err := r.Password.Read()
	if err != nil {
		return "", err
	}
	if password != "" {
		verifier, err := postgres.PasswordVerifier(postgres.Secret(password))
		if err != nil {
			return "", err
		}
		create += " PASSWORD '" + verifier + "'" // the verifier needs no escaping: it consists of base64 and digits
	}
	return create, nil
}

func quoted(name string) string { return pgx.Identifier{name}.Sanitize() }
