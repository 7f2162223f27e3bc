// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// setUp runs Config.Setup on a database that Init has created. The server listens only on the
// private Unix socket and exits with this process.
func (iz *initializer) setUp(ctx context.Context) error {
	if iz.cfg.Setup == nil {
		return nil
	}
	run, kill := context.WithCancel(ctx)
	defer kill()
	ended := make(chan error, 1)
	args := append(iz.setupOptions(), "-c", "listen_addresses=", "-c", "logging_collector=off")
	go func() {
		_, err := iz.programs.run(run, "postgres", nil, args...)
		ended <- err
	}()
	err := poll(ctx, "the temporary server for the initial setup", func() (bool, error) {
		select {
		case err := <-ended:
			ended <- nil
			return false, errors.Join(errors.New("the temporary server for the initial setup has exited"), err)
		default:
		}
		conn, err := iz.local.connect(ctx)
		if err != nil {
			return false, nil
		}
		closeSession(conn)
		return true, nil
	})
	if err == nil {
		if err = iz.cfg.Setup(ctx, iz.connString(defaultDatabase)); err != nil {
			err = fmt.Errorf("Config.Setup: %w", err)
		}
	}
	file, ferr := iz.dir.ReadPidFile()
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

// setupOptions returns the options of a server that prepares a new database. The configuration already has the
// user's parameters, whose limits are meant for applications. There is no standby to wait for.
func (iz *initializer) setupOptions() []string {
	args := []string{"-D", iz.cfg.DataDir, "-c", "synchronous_standby_names=", "-c", "default_transaction_read_only=off"}
	for name, value := range withoutTimeouts(iz.programs.bin().Major) {
		args = append(args, "-c", name+"="+value)
	}
	return args
}

// rewindFunctions lists the functions that a non-superuser role needs to run pg_rewind, according to
// the pg_rewind documentation.
var rewindFunctions = [...]string{ // read-only
	"pg_ls_dir(text, boolean, boolean)", "pg_stat_file(text, boolean)",
	"pg_read_binary_file(text)", "pg_read_binary_file(text, bigint, bigint, boolean)",
}

// grants returns the statements that give a role the privileges that members need.
func grants(user string) []string {
	var list []string
	for _, f := range rewindFunctions {
		list = append(list, fmt.Sprintf("GRANT EXECUTE ON FUNCTION pg_catalog.%s TO %s;", f, user))
	}
	return list
}

// roleCheck holds the result of the last check of the replication role.
type roleCheck struct {
	sync.Mutex
	pid   int       // the postmaster whose database was checked
	at    time.Time // time of the check
	valid bool      // the role exists
	busy  bool
}

// due reports whether it is time to check the replication role. If so, the caller must run the
// check and then call w.done. The duration is the interval between checks; 0 means that checks
// repeat only until one succeeds.
func (w *roleCheck) due(pid int, every time.Duration) (first, due bool) {
	w.Lock()
	defer w.Unlock()
	if w.pid != pid {
		w.pid = pid
		w.at = time.Time{}
		w.valid = false
		w.busy = false
	}
	if w.busy || time.Since(w.at) < every || every == 0 && w.valid {
		return false, false
	}
	w.at, w.busy = time.Now(), true
	return !w.valid, true
}

func (w *roleCheck) done(pid int, well bool) {
	w.Lock()
	defer w.Unlock()
	if w.pid == pid {
		w.busy, w.valid = false, w.valid || well
	}
}

// serves reports whether this engine has set up the given postmaster as a primary.
func (w *roleCheck) serves(pid int) bool {
	w.Lock()
	defer w.Unlock()
	return w.pid == pid
}

// ensureRole creates the replication role if it is missing, as in an adopted database, and grants
// any missing privileges. It runs once per server, in the background.
func (lg *logins) ensureRole(srv server) { lg.ensureRoleEvery(srv, 0) }

func (lg *logins) ensureRoleEvery(srv server, every time.Duration) {
	first, due := lg.roleCheck.due(srv.pid, every)
	if !due {
		return
	}
	lg.tasks.run(func(ctx context.Context) {
		const limit = time.Minute
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		err := lg.createOrRepairRole(ctx, first)
		if err != nil {
			lg.log.Warn("cannot check the replication role", zap.String("role", lg.cfg.Replication.User), zap.Error(err))
		}
		lg.roleCheck.done(srv.pid, err == nil)
	})
}

// recheckRole rechecks the replication role while the server is primary. If the role is locked, has
// expired or lacks a privilege, no standby can reconnect.
func (lg *logins) recheckRole(srv server, o *ha.Observation) {
	const interval, missing = time.Minute, 5 * time.Second
	if !o.Writable || !lg.roleCheck.serves(srv.pid) {
		return // another manager is responsible for this server
	}
	every := interval
	for _, m := range o.Sync.Members {
		if !slices.ContainsFunc(o.Receivers, func(r ha.Receiver) bool { return r.Member == m && r.Streaming }) {
			every = missing
		}
	}
	lg.ensureRoleEvery(srv, every)
}

// preparePrimary prepares a new primary to serve the other members.
func (pr *promoter) preparePrimary() {
	if srv, err := pr.procs.running(); err == nil {
		pr.managed.applied(srv)
		pr.logins.ensureRole(srv)
	}
	pr.slots.limitRetention(pr.programs)
}

// memberRoleQuery queries the attributes and privileges of the replication role.
const memberRoleQuery = `SELECT rolcanlogin AND (rolreplication OR rolsuper) AND coalesce(rolvaliduntil, 'infinity') = 'infinity' AND rolconnlimit < 0, coalesce(rolpassword, ''),
	(SELECT bool_and(has_function_privilege(rolname, f::regprocedure, 'EXECUTE')) FROM unnest($2::text[]) f)
	FROM pg_authid WHERE rolname = $1`

// createOrRepairRole creates or repairs the replication role. Problems that it cannot repair are
// logged only if the argument named first is true.
func (lg *logins) createOrRepairRole(ctx context.Context, first bool) error {
	password, err := lg.passFile.Password(true)
	if err != nil {
		return err
	}
	user := lg.cfg.Replication.User
	err = lg.local.withSession(ctx, func(conn *pgx.Conn) error {
		if standby, err := inRecovery(ctx, conn); standby || err != nil {
			return err
		}
		if why := knownDefect(conn.PgConn().ParameterStatus("server_version")); first && why != "" {
			lg.log.Warn(why)
		}
		var replicates, reads bool
		var stored string
		err := conn.QueryRow(ctx, memberRoleQuery, user, rewindFunctions[:]).Scan(&replicates, &stored, &reads)
		var statements []string
		switch {
		case errors.Is(err, pgx.ErrNoRows):
			verifier, err := pgconf.NewVerifier(password)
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
			case strings.HasPrefix(stored, "md5") && stored == pgconf.MD5Verifier(user, password):
				// The MD5 hash predates PostgreSQL 14 or was preserved by an upgrade. The members'
				// rule in pg_hba.conf does not accept it.
				verifier, err := pgconf.NewVerifier(password)
				if err != nil {
					return err
				}
				statements = append(statements, fmt.Sprintf("ALTER ROLE %s PASSWORD '%s'", user, verifier))
			case first && lg.cfg.Replication.ChoosePassword == nil && !pgconf.Verifies(stored, password):
				lg.log.Warn("the replication role's password in the database differs from the configured one; run ALTER ROLE "+
					user+" PASSWORD '...', or correct replication.password", zap.String("role", user))
			}
		}
		for _, s := range statements {
			if _, err := conn.Exec(ctx, s); err != nil && !sqlstate.Is(err, codeDuplicateObject) {
				return err
			}
		}
		if len(statements) > 0 {
			lg.log.Info("granted the required privileges to the replication role", zap.String("role", user))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return lg.grantElsewhere(ctx)
}

// grantElsewhere grants the replication role its privileges in template1, which pg_rewind uses when
// the postgres database has been dropped. A separate grant is needed because function privileges
// apply to one database only.
func (lg *logins) grantElsewhere(ctx context.Context) error {
	cfg, err := lg.local.config(route{database: fallbackDatabase}, applicationName)
	if err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil // members cannot connect to this database either
	}
	defer closeSession(conn)
	var replicates, reads, standby bool
	var stored string
	if standby, err = inRecovery(ctx, conn); standby || err != nil {
		return err
	}
	user := lg.cfg.Replication.User
	if err = conn.QueryRow(ctx, memberRoleQuery, user, rewindFunctions[:]).Scan(&replicates, &stored, &reads); err != nil {
		return err
	}
	var missing []string
	if !reads {
		missing = grants(user)
	}
	var temporary bool // before version 14, pg_rewind created tables on its source
	err = conn.QueryRow(ctx, "SELECT has_database_privilege($1, current_database(), 'TEMPORARY')", user).Scan(&temporary)
	if err == nil && !temporary && !lg.programs.caps().rewindStandby {
		missing = append(missing, fmt.Sprintf("GRANT TEMPORARY ON DATABASE %s TO %s;", fallbackDatabase, user))
	}
	if len(missing) > 0 && err == nil {
		_, err = conn.Exec(ctx, strings.Join(missing, " "))
	}
	return err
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
		if err := pgconf.CheckRule(rule); err != nil {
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
	state, err := e.dir.State()
	if err != nil {
		return err
	}
	if state != ha.DataPresent || slices.Equal(e.conf.Access(), next) {
		e.conf.SwapAccess(next) // the file is written when the data is created
		return nil
	}
	srv, err := e.procs.find()
	if err != nil {
		return err
	}
	if srv.displaced {
		return errDisplaced
	}
	before, err := e.dir.ReadFile(e.dir.Path(file))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if srv.pid == 0 { // a running server checks the rules itself, below
		if err := e.trial.checkStart(ctx, e.conf.Parameters(), next); err != nil {
			return err
		}
	}
	old := e.conf.SwapAccess(next)
	undo := func(err error) error {
		e.conf.SwapAccess(old)
		return errors.Join(err, e.dir.Write(file, string(before)))
	}
	if err := e.conf.WriteRules(); err != nil {
		return undo(err)
	}
	if srv.pid == 0 {
		return nil
	}
	// The view parses the current file, whereas the server uses the rules that it last loaded.
	wrong, err := e.local.value(ctx,
		"SELECT coalesce(string_agg('line ' || line_number || ': ' || error, '; '), '') FROM pg_hba_file_rules WHERE error IS NOT NULL")
	if notAcceptingConnections(err) {
		return e.local.reloadAll(ctx, srv)
	}
	if err == nil && wrong != "" {
		err = fmt.Errorf("the server cannot read %s: %s", file, wrong)
	}
	if err != nil {
		return undo(err)
	}
	e.log.Info("changed pg_hba.conf", zap.Int("rules", len(next)))
	return e.local.reloadAll(ctx, srv)
}

// stopRoleRepairs leaves the replication role alone until the next call of ensureRole.
func (lg *logins) stopRoleRepairs() {
	lg.roleCheck.Lock()
	defer lg.roleCheck.Unlock()
	lg.roleCheck.pid = 0
}
