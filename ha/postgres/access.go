// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"crypto/fips140"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// This file controls access: members connect as the replication role, clients connect under the
// rules in Config.Access, and Config.Setup creates further roles and databases.

// accessKinds lists the connection types that can start a pg_hba.conf rule.
var accessKinds = [...]string{"local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"} // read-only

// checkAccess rejects a malformed rule. With such a rule a server fails to start, and a running
// server keeps its old rules.
func checkAccess(rule string) error {
	fields := strings.Fields(rule)
	least := 5
	if len(fields) > 0 && fields[0] == "local" {
		least = 4
	}
	switch {
	case strings.ContainsAny(rule, "\x00\n\r"):
		return fmt.Errorf("%q: holds a line end or zero byte", rule)
	case len(fields) == 0 || !contains(accessKinds[:], fields[0]):
		return fmt.Errorf("%q: want a rule of pg_hba.conf that begins with %s", rule, strings.Join(accessKinds[:], ", "))
	case len(fields) < least:
		return fmt.Errorf("%q: want type, database, user, address (not after local) and method", rule)
	}
	return nil
}

func contains(list []string, s string) bool {
	for _, l := range list {
		if l == s {
			return true
		}
	}
	return false
}

// setUp runs Config.Setup on a database that Init has created. The server listens only on the
// private Unix socket and exits with this process.
func (e *Engine) setUp(ctx context.Context) error {
	if e.cfg.Setup == nil {
		return nil
	}
	run, kill := context.WithCancel(ctx)
	defer kill()
	ended := make(chan error, 1)
	go func() {
		_, err := e.tool(run, "postgres", nil, "-D", e.cfg.DataDir, "-c", "listen_addresses=", "-c", "synchronous_standby_names=", "-c", "logging_collector=off")
		ended <- err
	}()
	err := poll(ctx, "the server for Config.Setup", func() (bool, error) {
		select {
		case err := <-ended:
			ended <- nil
			return false, errors.Join(errors.New("the server for Config.Setup has ended"), err)
		default:
		}
		conn, err := e.connect(ctx)
		if err != nil {
			return false, nil
		}
		hangUp(conn)
		return true, nil
	})
	if err == nil {
		if err = e.cfg.Setup(ctx, e.ConnString(usualDatabase)); err != nil {
			err = fmt.Errorf("Config.Setup: %w", err)
		}
	}
	file, ferr := e.readPidFile()
	if err != nil || ferr != nil {
		kill()
		<-ended
		return errors.Join(err, ferr)
	}
	if err := postmaster.Signal(file.PID, syscall.SIGINT); err != nil {
		return err
	}
	return <-ended
}

// memberRights lists the functions that a non-superuser role needs to run pg_rewind, according to
// the pg_rewind documentation.
var memberRights = [...]string{ // read-only
	"pg_ls_dir(text, boolean, boolean)", "pg_stat_file(text, boolean)",
	"pg_read_binary_file(text)", "pg_read_binary_file(text, bigint, bigint, boolean)",
}

// grants returns the statements that give a role the privileges that members need.
func grants(user string) []string {
	var list []string
	for _, f := range memberRights {
		list = append(list, fmt.Sprintf("GRANT EXECUTE ON FUNCTION pg_catalog.%s TO %s;", f, user))
	}
	return list
}

// adviceFor adds instructions for creating the replication role manually if err shows that the
// upstream rejected the role.
func (e *Engine) adviceFor(err error) error {
	if !hasCode(err, codeNoRight, codeWrongPassword) {
		return err
	}
	user := e.cfg.Replication.User
	return fmt.Errorf("%w; the role of the members has to be there with the password that this member has, and pg_hba.conf has to let it in: "+
		"CREATE ROLE %s LOGIN REPLICATION PASSWORD '...'; in database postgres %s", err, user, strings.Join(grants(user), " "))
}

// welcomed holds the result of the last check of the replication role.
type welcomed struct {
	sync.Mutex
	pid  int       // the postmaster whose database was checked
	at   time.Time // time of the check
	well bool      // the role exists
	busy bool
}

// due reports whether the caller must run a check now and then call done. Checks repeat at the
// interval every or, if every is 0, until one succeeds.
func (w *welcomed) due(pid int, every time.Duration) (first, due bool) {
	w.Lock()
	defer w.Unlock()
	if w.pid != pid {
		w.pid, w.at, w.well, w.busy = pid, time.Time{}, false, false
	}
	if w.busy || time.Since(w.at) < every || every == 0 && w.well {
		return false, false
	}
	w.at, w.busy = time.Now(), true
	return !w.well, true
}

func (w *welcomed) done(pid int, well bool) {
	w.Lock()
	defer w.Unlock()
	if w.pid == pid {
		w.busy, w.well = false, w.well || well
	}
}

// serves reports whether this engine has set up the given postmaster as a primary.
func (w *welcomed) serves(pid int) bool {
	w.Lock()
	defer w.Unlock()
	return w.pid == pid
}

// welcome creates the replication role if it is missing, as in an adopted database, and grants any
// missing privileges. It runs once per server, in the background.
func (e *Engine) welcome(srv server) { e.welcomeEvery(srv, 0) }

func (e *Engine) welcomeEvery(srv server, every time.Duration) {
	first, due := e.welcomed.due(srv.pid, every)
	if !due {
		return
	}
	e.run(func(ctx context.Context) {
		const most = time.Minute
		ctx, cancel := context.WithTimeout(ctx, most)
		defer cancel()
		err := e.makeRole(ctx, first)
		if err != nil {
			e.log.Warn("cannot check the replication role", zap.String("role", e.cfg.Replication.User), zap.Error(err))
		}
		e.welcomed.done(srv.pid, err == nil)
	})
}

// stayOpen rechecks the replication role while the server is primary. If the role is locked, has
// expired or lacks a privilege, no standby can reconnect.
func (e *Engine) stayOpen(srv server, o *ha.Observation) {
	const rarely, missing = time.Minute, 5 * time.Second
	if !o.Writable || !e.welcomed.serves(srv.pid) {
		return // another manager is responsible for this server
	}
	every := rarely
	for _, m := range o.Sync.Members {
		if !slices.ContainsFunc(o.Receivers, func(r ha.Receiver) bool { return r.Member == m && r.Streaming }) {
			every = missing
		}
	}
	e.welcomeEvery(srv, every)
}

// serving prepares a new primary to serve the other members.
func (e *Engine) serving() {
	if srv, err := e.running(); err == nil {
		e.applied(srv)
		e.welcome(srv)
	}
	if !e.caps().keepSize {
		e.watchSlots()
	}
}

// memberRole queries the attributes and privileges of the replication role.
const memberRole = `SELECT rolcanlogin AND (rolreplication OR rolsuper) AND coalesce(rolvaliduntil, 'infinity') = 'infinity' AND rolconnlimit < 0, coalesce(rolpassword, ''),
	(SELECT bool_and(has_function_privilege(rolname, f::regprocedure, 'EXECUTE')) FROM unnest($2::text[]) f)
	FROM pg_authid WHERE rolname = $1`

// makeRole creates or repairs the replication role. Problems that it cannot repair are logged only
// if first is set.
func (e *Engine) makeRole(ctx context.Context, first bool) error {
	password, err := e.password(true)
	if err != nil {
		return err
	}
	user := e.cfg.Replication.User
	err = e.with(ctx, func(conn *pgx.Conn) error {
		if standby, err := recoveryOf(ctx, conn); standby || err != nil {
			return err
		}
		if why := unsound(conn.PgConn().ParameterStatus("server_version")); first && why != "" {
			e.log.Warn(why)
		}
		var replicates, reads bool
		var stored string
		err := conn.QueryRow(ctx, memberRole, user, memberRights[:]).Scan(&replicates, &stored, &reads)
		var statements []string
		switch {
		case errors.Is(err, pgx.ErrNoRows):
			verifier, err := newVerifier(password)
			if err != nil {
				return err
			}
			statements = strings.Split(strings.TrimSpace(roleStatements(user, verifier)), "\n")
		case err != nil:
			return err
		default:
			if !replicates {
				statements = append(statements, fmt.Sprintf("ALTER ROLE %s LOGIN REPLICATION VALID UNTIL 'infinity' CONNECTION LIMIT -1", user))
			}
			if !reads {
				statements = append(statements, grants(user)...)
			}
			switch {
			case strings.HasPrefix(stored, "md5") && stored == md5Verifier(user, password):
				// The MD5 hash predates PostgreSQL 14 or was preserved by an upgrade. The members'
				// rule in pg_hba.conf does not accept it.
				verifier, err := newVerifier(password)
				if err != nil {
					return err
				}
				statements = append(statements, fmt.Sprintf("ALTER ROLE %s PASSWORD '%s'", user, verifier))
			case first && !verifies(stored, password):
				e.log.Warn("the replication role's password in the database differs from the configured one; run ALTER ROLE "+user+" PASSWORD '...', or correct replication.password", zap.String("role", user))
			}
		}
		for _, s := range statements {
			if _, err := conn.Exec(ctx, s); err != nil && !hasCode(err, codeDuplicateObject) {
				return err
			}
		}
		if len(statements) > 0 {
			e.log.Info("granted the required privileges to the replication role", zap.String("role", user))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return e.grantElsewhere(ctx)
}

// grantElsewhere grants the privileges in the database that pg_rewind uses if the postgres database
// was dropped. Function privileges are per database.
func (e *Engine) grantElsewhere(ctx context.Context) error {
	cfg, err := e.localConfig(door{database: lastDatabase}, applicationName)
	if err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil // members cannot connect to this database either
	}
	defer hangUp(conn)
	var replicates, reads, standby bool
	var stored string
	if standby, err = recoveryOf(ctx, conn); standby || err != nil {
		return err
	}
	user := e.cfg.Replication.User
	if err = conn.QueryRow(ctx, memberRole, user, memberRights[:]).Scan(&replicates, &stored, &reads); err != nil {
		return err
	}
	var missing []string
	if !reads {
		missing = grants(user)
	}
	var temporary bool // before version 14, pg_rewind created tables on its source
	err = conn.QueryRow(ctx, "SELECT has_database_privilege($1, current_database(), 'TEMPORARY')", user).Scan(&temporary)
	if err == nil && !temporary && !e.caps().rewindStandby {
		missing = append(missing, fmt.Sprintf("GRANT TEMPORARY ON DATABASE %s TO %s;", lastDatabase, user))
	}
	if len(missing) > 0 && err == nil {
		_, err = conn.Exec(ctx, strings.Join(missing, " "))
	}
	return err
}

// newVerifier calls scramVerifier with a random salt.
func newVerifier(password Secret) (string, error) {
	salt := make([]byte, 16)
	if _, err := rand.Read(salt); err != nil {
		return "", err
	}
	return scramVerifier(password, salt, scramIterations)
}

// md5Verifier returns the password hash that servers stored by default before PostgreSQL 14.
func md5Verifier(user string, password Secret) string {
	var sum [md5.Size]byte
	fips140.WithoutEnforcement(func() { sum = md5.Sum([]byte(string(password) + user)) })
	return "md5" + hex.EncodeToString(sum[:])
}

// verifies reports whether the stored verifier is known to match password.
func verifies(stored string, password Secret) bool {
	rest, ours := strings.CutPrefix(stored, "SCRAM-SHA-256$")
	if !ours {
		return false
	}
	head, _, _ := strings.Cut(rest, "$")
	count, salt, _ := strings.Cut(head, ":")
	n, err := strconv.Atoi(count)
	raw, serr := base64.StdEncoding.DecodeString(salt)
	if err != nil || serr != nil {
		return true
	}
	want, err := scramVerifier(password, raw, n)
	return err != nil || want == stored
}

// SetAccess replaces all rules of [Config].Access without a restart. When it returns, the rules
// apply to new sessions. If the server cannot parse them, SetAccess returns an error and changes
// nothing. A stopped server gets the rules at its next start.
//
// The change lasts only as long as this engine. After a restart, the program must pass the rules in
// its Config.
func (e *Engine) SetAccess(ctx context.Context, rules []string) error {
	v := &problems{}
	for _, rule := range rules {
		if err := checkAccess(rule); err != nil {
			v.add("Access", "%w", err)
		}
	}
	if err := errors.Join(v.list...); err != nil {
		return err
	}
	return e.do(ctx, "set access", func(ctx context.Context) error { return e.setAccess(ctx, slices.Clone(rules)) })
}

func (e *Engine) setAccess(ctx context.Context, next []string) error {
	const file = "pg_hba.conf"
	state, err := e.dataState()
	if err != nil {
		return err
	}
	if state != ha.DataPresent || slices.Equal(*e.access.Load(), next) {
		e.access.Store(&next) // the file is written when the data is created
		return nil
	}
	srv, err := e.find()
	if err != nil {
		return err
	}
	if srv.astray {
		return errAstray
	}
	before, err := e.readFile(e.path(file))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	old := e.access.Swap(&next)
	undo := func(err error) error {
		e.access.Store(old)
		return errors.Join(err, e.write(file, string(before)))
	}
	if err := e.editFile(file, func(t string) string { return withBlock(t, e.hbaLines()) }); err != nil {
		return undo(err)
	}
	if srv.pid == 0 {
		return nil
	}
	// The view parses the current file, whereas the server uses the rules that it last loaded.
	wrong, err := e.value(ctx, "SELECT coalesce(string_agg('line ' || line_number || ': ' || error, '; '), '') FROM pg_hba_file_rules WHERE error IS NOT NULL")
	if letsNobodyIn(err) {
		return e.reloadAll(ctx, srv)
	}
	if err == nil && wrong != "" {
		err = fmt.Errorf("the server cannot read %s: %s", file, wrong)
	}
	if err != nil {
		return undo(err)
	}
	e.log.Info("changed pg_hba.conf", zap.Int("rules", len(next)))
	return e.reloadAll(ctx, srv)
}
