// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/network/hostcache"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// peerClient connects to other members' servers, logging in as the replication role.
type peerClient struct {
	cfg      *Config
	passFile *pgconf.PassFile
	programs *programs
	hosts    *hostcache.Cache
	timeouts atomic.Int32 // rejoins in a row that have timed out
}

// connectTimeout is the timeout for connecting to another member's server.
const connectTimeout = 2 * time.Second

// loginTimeout is the timeout for the logins of a rejoin. After a failover they queue behind those of all clients,
// and an attempt that gives up loses its place.
func (pc *peerClient) loginTimeout() time.Duration {
	const doublings = 2
	return connectTimeout << min(pc.timeouts.Load(), doublings)
}

// adaptLoginTimeout records how a rejoin has ended.
func (pc *peerClient) adaptLoginTimeout(timedOut bool) {
	if timedOut {
		pc.timeouts.Add(1)
	} else {
		pc.timeouts.Store(0)
	}
}

// setLoginTimeout sets the timeout for a connection. A longer one than connectTimeout does not apply to a host that
// is unreachable, because an election may be waiting for this member.
func setLoginTimeout(cfg *pgx.ConnConfig, timeout time.Duration) {
	cfg.ConnectTimeout = timeout
	if timeout <= connectTimeout {
		return
	}
	dial := cfg.DialFunc
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		return dial(ctx, network, address)
	}
}

// config returns the configuration for connecting to another member's server as the
// replication role.
func (pc *peerClient) config(up ha.Upstream, database, application string) (*pgx.ConnConfig, error) {
	password, err := pc.passFile.Password(false)
	if err != nil {
		return nil, err
	}
	host, port, err := splitAddress(up.Address)
	if err != nil {
		return nil, fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	params := []param{{"host", host}, {"port", strconv.Itoa(int(port))}, {"user", pc.cfg.Replication.User}, {"dbname", database}}
	for k, v := range pc.cfg.Replication.loginParams() {
		params = append(params, param{k, v})
	}
	cfg, err := parseConfig(params)
	if err != nil {
		return nil, fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	cfg.LookupFunc = pc.hosts.Lookup
	cfg.Password, cfg.ConnectTimeout = pgconf.Normalize(password), connectTimeout    // pgx would normalize it differently
	cfg.RuntimeParams = sessionSettings(application, pc.programs.bin().Major, false) // replication requires equal major versions
	return cfg, nil
}

// open opens a session on another member's server, in database postgres or, if that is missing, in
// template1.
func (pc *peerClient) open(ctx context.Context, up ha.Upstream, application string,
	connect func(context.Context, *pgx.ConnConfig) (*pgx.Conn, error)) (*pgx.Conn, error) {
	var first error
	for _, database := range []string{defaultDatabase, fallbackDatabase} {
		cfg, err := pc.config(up, database, application)
		if err != nil {
			return nil, err
		}
		var conn *pgx.Conn
		err = pc.login(cfg, func() (err error) {
			conn, err = connect(ctx, cfg.Copy())
			return err
		})
		if err == nil {
			return conn, nil
		}
		if first == nil {
			first = err
		}
		if !sqlstate.Is(err, codeNoDatabase, codeNotInState) {
			break
		}
	}
	return nil, first
}

// login calls connect, and calls it again with a changed cfg while that may help. Another password is
// also written to the password file, for the server and its tools.
func (pc *peerClient) login(cfg *pgx.ConnConfig, connect func() error) error {
	err := connect()
	choose := pc.cfg.Replication.ChoosePassword
	for tried := []string{cfg.Password}; choose != nil && sqlstate.Is(err, codeWrongPassword); tried = append(tried, cfg.Password) {
		if inUse := choose(""); pgconf.Normalize(string(inUse)) == cfg.Password {
			choose(inUse)
		}
		next, fileErr := pc.passFile.Password(false)
		if next = pgconf.Normalize(next); fileErr != nil || slices.Contains(tried, next) {
			return cmp.Or(fileErr, err)
		}
		cfg.Password = next
		err = connect()
	}
	if sqlstate.Is(err, codeUndefinedObject) {
		dropNewerSettings(cfg)
		err = connect()
	}
	return err
}

// dropNewerSettings removes the settings that some versions lack. Until the engine has selected
// binaries that match the remote server, that server may be older than the local binaries.
func dropNewerSettings(cfg *pgx.ConnConfig) {
	for _, o := range engineSettings {
		if o.since > 0 {
			delete(cfg.RuntimeParams, o.name)
		}
	}
}

// connect opens a session that never uses a second connection. By default, pgx would open one
// to cancel an unanswered query.
func (pc *peerClient) connect(ctx context.Context, up ha.Upstream) (*pgx.Conn, error) {
	return pc.open(ctx, up, askerName, func(ctx context.Context, cfg *pgx.ConnConfig) (*pgx.Conn, error) {
		cfg.ConnectTimeout = 0 // ctx sets the timeout
		return connectOnce(ctx, cfg)
	})
}

// replicate opens a replication connection to another member's server. The last argument is a
// timeout; if it is 0, only the deadline of ctx applies.
func (pc *peerClient) replicate(ctx context.Context, up ha.Upstream, within time.Duration) (*pgconn.PgConn, error) {
	cfg, err := pc.config(up, defaultDatabase, applicationName) // physical replication ignores the database
	if err != nil {
		return nil, err
	}
	setLoginTimeout(cfg, within)
	cfg.RuntimeParams["replication"] = "true"
	var conn *pgconn.PgConn
	err = pc.login(cfg, func() (err error) {
		conn, err = pgconn.ConnectConfig(ctx, &cfg.Config)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("upstream %s at %s: %w", up.Member, up.Address, pc.addRoleAdvice(err))
	}
	return conn, nil
}

// addRoleAdvice adds a hint to err if the upstream rejected the replication role. The hint explains
// how to create the role manually.
func (pc *peerClient) addRoleAdvice(err error) error {
	if !sqlstate.Is(err, codeNotAuthorized, codeWrongPassword) {
		return err
	}
	user := pc.cfg.Replication.User
	return fmt.Errorf("%w; the replication role must exist with this member's password, and pg_hba.conf must allow it to connect: "+
		"CREATE ROLE %s LOGIN REPLICATION PASSWORD '...'; in database postgres %s", err, user, strings.Join(grants(user), " "))
}

// conninfo returns the connection string with which this member's server and tools reach an
// upstream. The password is in the password file.
func (pc *peerClient) conninfo(up ha.Upstream, application string) (string, error) {
	host, port, err := splitAddress(up.Address)
	if err != nil {
		return "", fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	// libpq needs the name too, once for each address, to verify the server's certificate.
	known := pc.hosts.Fallback(context.Background(), host) // has its own timeout
	host = strings.Join(slices.Repeat([]string{host}, max(len(known), 1)), ",")
	params := []param{
		{"host", host}, {"hostaddr", strings.Join(known, ",")}, {"port", strconv.Itoa(int(port))}, {"user", pc.cfg.Replication.User},
		{"passfile", pc.cfg.Replication.PassFile}, {"application_name", application},
		{"connect_timeout", "2"}, // the minimum that libpq honors
	}
	params = slices.DeleteFunc(params, func(p param) bool { return p.value == "" })
	login := pc.cfg.Replication.loginParams()
	if pc.programs.bin().Major < requireAuthSince {
		delete(login, requireAuth)
	}
	for _, k := range slices.Sorted(maps.Keys(login)) {
		params = append(params, param{k, login[k]})
	}
	return formatConninfo(params), nil
}

// toolConninfo returns the connection string that a PostgreSQL tool uses to reach another member's
// server. It includes the engine's session settings and any extra settings that the caller passes.
func (pc *peerClient) toolConninfo(up ha.Upstream, others map[string]string) (string, error) {
	info, err := pc.conninfo(up, applicationName)
	if err != nil {
		return "", err
	}
	settings := sessionSettings(applicationName, pc.programs.bin().Major, false)
	delete(settings, "application_name")
	maps.Copy(settings, others)
	return info + " " + formatConninfo([]param{{"options", formatOptions(settings)}}), nil
}

// knownAs returns the name under which this server connects to an upstream. If the upstream belongs
// to another cluster, the name contains a slash, so it cannot be mistaken for a member name.
func (pc *peerClient) knownAs(up ha.Upstream) string {
	const limit = 63 // NAMEDATALEN
	return postmaster.StandbyName(cmp.Or(up.As, string(pc.cfg.Member)), limit)
}

// runCommand sends a replication command and returns its first row.
func runCommand(ctx context.Context, conn *pgconn.PgConn, command string) ([]string, error) {
	results, err := conn.Exec(ctx, command).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, r := range results {
		if len(r.Rows) == 0 {
			continue
		}
		fields := make([]string, len(r.Rows[0]))
		for i, f := range r.Rows[0] {
			fields[i] = string(f)
		}
		return fields, nil
	}
	return nil, nil
}

// readWAL queries an upstream's system identifier, WAL position and timeline history.
func (pc *peerClient) readWAL(ctx context.Context, up ha.Upstream) (pgdata.UpstreamWAL, error) {
	conn, err := pc.replicate(ctx, up, pc.loginTimeout())
	if err != nil {
		return pgdata.UpstreamWAL{}, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	return identify(ctx, conn, up)
}

// identify is like readWAL for an open replication connection.
func identify(ctx context.Context, conn *pgconn.PgConn, up ha.Upstream) (pgdata.UpstreamWAL, error) {
	fail := func(err error) (pgdata.UpstreamWAL, error) {
		return pgdata.UpstreamWAL{}, fmt.Errorf("upstream %s at %s: %w", up.Member, up.Address, err)
	}
	row, err := runCommand(ctx, conn, "IDENTIFY_SYSTEM")
	if err != nil {
		return fail(err)
	}
	if len(row) < 3 {
		return fail(errors.New("IDENTIFY_SYSTEM: empty result"))
	}
	tli, err := strconv.ParseUint(row[1], 10, 32)
	if err != nil {
		return fail(fmt.Errorf("IDENTIFY_SYSTEM: invalid timeline %q", row[1]))
	}
	lsn, err := ha.ParseLSN(row[2])
	if err != nil {
		return fail(err)
	}
	log := pgdata.UpstreamWAL{SystemID: row[0], Position: pgdata.Position{TLI: uint32(tli), LSN: lsn}}
	log.Major, _ = pgdata.LeadingInt(conn.ParameterStatus("server_version")) // 0 means unknown, which is harmless
	if tli == 1 {
		return log, nil // the first timeline has no history file
	}
	row, err = runCommand(ctx, conn, fmt.Sprintf("TIMELINE_HISTORY %d", tli))
	if err != nil {
		return fail(err)
	}
	if len(row) < 2 {
		return fail(errors.New("TIMELINE_HISTORY: empty result"))
	}
	log.Text = row[1]
	if log.History, err = pgformat.ParseHistory(log.Text); err != nil {
		return fail(err)
	}
	return log, nil
}

// tryReadWAL asks the upstream for its timeline, provided that an upstream is set and responds
// quickly.
func (pc *peerClient) tryReadWAL(ctx context.Context, up ha.Upstream) (pgdata.UpstreamWAL, bool) {
	if up.Address == "" {
		return pgdata.UpstreamWAL{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	log, err := pc.readWAL(ctx, up)
	return log, err == nil
}

// tablespaces queries the locations of an upstream's tablespaces.
func (pc *peerClient) tablespaces(ctx context.Context, up ha.Upstream) ([]string, error) {
	conn, err := pc.open(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return nil, err
	}
	defer closeSession(conn)
	rows, err := conn.Query(ctx, "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE pg_tablespace_location(oid) LIKE '/%' ORDER BY 1")
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
