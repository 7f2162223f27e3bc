// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gausskit/gausskit/internal/engine/commitmode"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Connect opens a new superuser session in a database. The check sets the session's parameters and
// closes it.
type Connect func(ctx context.Context, database string) (*pgx.Conn, error)

const (
	connectTimeout = 15 * time.Second
	sampleTimeout  = 10 * time.Second // for one statement of the quick check
	// patientLocks is the number of locks for which a session waits a full second. After that it waits
	// only briefly, so that a transaction that locks thousands of tables does not stall the check.
	patientLocks = 3
)

// commonSettings override the user's settings that would interrupt the check, hide damage, or change
// the text form of a value.
const commonSettings = `SET search_path = pg_catalog, pg_temp; SET application_name = 'gausskit:verify';
SET standard_conforming_strings = on; SET zero_damaged_pages = off; SET client_min_messages = warning;
SET default_transaction_isolation = 'read committed';
SET DateStyle = ISO; SET IntervalStyle = postgres; SET TimeZone = 'UTC'; SET extra_float_digits = 3;
SET bytea_output = hex; SET lc_monetary = 'C';`

// postgresSettings also make the planner read only the requested blocks, in one process.
const postgresSettings = `SET default_transaction_read_only = on; SET lock_timeout = '1s';
SET ignore_checksum_failure = off; SET row_security = off; SET quote_all_identifiers = off; SET jit = off;
SET max_parallel_workers_per_gather = 0; SET enable_seqscan = off; SET enable_bitmapscan = off;
SET idle_in_transaction_session_timeout = 0; SET enable_tidscan = on; SET enable_indexscan = on;
SET plan_cache_mode = force_generic_plan; SET pg_stat_statements.track = 'none';` + quietSettings

// quietSettings keep the check out of the usage statistics, and keep the planner from evaluating constraints.
const quietSettings = "SET track_counts = off; SET constraint_exclusion = off;"

// session is a connection to one database. It reconnects after the connection is lost, and is not
// safe for concurrent use.
type session struct {
	connect  Connect
	database string
	timeout  time.Duration // for one statement; 0 for none
	yields   bool          // statements are canceled if they block other processes; see [worker.guard]
	plans    bool          // the session may plan queries on users' tables; see [session.chooseAccess]
	simple   bool          // the connection supports only the simple protocol
	defines  bool          // on a primary, each connection defines the temporary functions
	doubt    doubt
	// temporary is the schema with the temporary functions, and dataDir is the data directory if this
	// process can read it. Both may be empty.
	temporary, dataDir string

	pid       atomic.Uint32 // of the backend; read by the guard
	conn      *pgconn.PgConn
	lockWaits int
	prepared  map[string]bool // names of the connection's prepared statements
	buffer    []byte          // for the pages of a scan
	refused   bool            // the server has refused to run its checker
	notes     []string        // why temporary functions could not be defined
	reached   limits          // as last read on this connection

	// Properties of the server, read when the connection is opened.
	gauss         bool
	standby       bool
	shared        bool // openGauss on shared storage
	citus         bool // the database has the catalogs of Citus
	checksums     bool
	version       int64 // server_version_num
	blockSize     int64
	segmentBlocks int64
	tools         amcheck
}

// open connects unless the session is already connected.
func (s *session) open(ctx context.Context) error {
	if s.conn != nil && !s.conn.IsClosed() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn, err := s.connect(ctx, s.database)
	if err != nil {
		return err
	}
	s.conn = conn.PgConn()
	s.lockWaits = 0
	s.prepared = map[string]bool{}
	s.reached = limits{}
	s.pid.Store(s.conn.PID())
	s.simple = conn.Config().RuntimeParams["replication"] != ""
	if err = s.configure(ctx); err != nil {
		s.close()
	}
	return err
}

func (s *session) configure(ctx context.Context) error {
	s.gauss = strings.HasPrefix(s.conn.ParameterStatus("server_version"), "9.2")
	settings := commonSettings + postgresSettings
	if s.gauss {
		settings = commonSettings + "SET lockwait_timeout = '1s';"
	}
	// The server cannot convert names in these encodings, so they are passed through unchanged.
	encoding := s.conn.ParameterStatus("server_encoding")
	if encoding != "SQL_ASCII" && encoding != "MULE_INTERNAL" {
		encoding = "UTF8"
	}
	rows, err := s.send(ctx, settings+fmt.Sprintf(`SET client_encoding = '%s'; SET statement_timeout = %d;
SELECT pg_is_in_recovery(), current_setting('server_version_num'), current_setting('block_size')`, encoding, s.timeout.Milliseconds()))
	if err != nil {
		return err
	}
	if err := commitmode.Lower(ctx, s.conn, commitmode.Local); err != nil {
		return err
	}
	if len(rows) != 1 || rows[0].int(2) <= 0 {
		return errors.New("the server does not report its block size")
	}
	s.standby = rows[0].bool(0)
	s.version = rows[0].int(1)
	s.blockSize = rows[0].int(2)
	if s.gauss {
		s.configureGauss(ctx)
		return nil
	}
	rows, err = s.send(ctx, `SELECT current_setting('data_checksums') = 'on', setting, to_regclass('pg_catalog.pg_dist_partition') IS NOT NULL
FROM pg_settings WHERE name = 'segment_size'`)
	if err != nil {
		return err
	}
	s.checksums = rows[0].bool(0)
	s.segmentBlocks = rows[0].int(1)
	s.citus = rows[0].bool(2)
	if err := s.findAmcheck(ctx); err != nil || !s.defines || s.standby {
		return err
	}
	return s.defineFunctions(ctx)
}

func (s *session) close() {
	if s.conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = s.conn.Close(ctx) // the server also ends the session when the socket closes
	s.conn = nil
}

// row is a result row in text form. NULL is the empty string.
type row []string

func (r row) bool(i int) bool { return r[i] == "t" }

func (r row) int(i int) int64 {
	n, _ := strconv.ParseInt(r[i], 10, 64) // NULL is 0
	return n
}

// query runs statements in one transaction, and returns the rows of all of them.
func (s *session) query(ctx context.Context, format string, args ...any) ([]row, error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	rows, err := s.send(ctx, fmt.Sprintf(format, args...))
	if sqlstate.Is(err, codeNoFunction, codeNoSchema) && !s.gauss && s.conn.TxStatus() == 'I' {
		_ = s.findAmcheck(ctx) // its functions may be gone; after a failure, the session has none
	}
	if sqlstate.Is(err, codeLocked) && !s.gauss {
		s.lockWaits++
		if s.lockWaits == patientLocks {
			_, _ = s.send(ctx, "SET lock_timeout = '10ms'") // a failure only keeps the longer timeout
		}
	}
	return rows, err
}

// queryCatalog runs a query whose only parameter is an OID. It prepares the query once, because
// planning a join of catalogs takes longer than checking a small relation.
func (s *session) queryCatalog(ctx context.Context, name, sql string, oid int64) ([]row, error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	if s.gauss || s.simple {
		return s.query(ctx, "%s", strings.ReplaceAll(sql, "$1", fmt.Sprintf("'%d'::oid", oid)))
	}
	if !s.prepared[name] {
		ctx, cancel := s.bounded(ctx)
		defer cancel()
		if _, err := s.conn.Prepare(ctx, name, sql, []uint32{pgtype.OIDOID}); err != nil {
			return nil, err
		}
		s.prepared[name] = true
	}
	return s.query(ctx, "EXECUTE %s ('%d')", name, oid)
}

// bounded limits the wait for a server that does not even enforce its statement timeout.
func (s *session) bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.timeout == 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, 3*s.timeout)
}

// queryRow runs a query that returns exactly one row.
func (s *session) queryRow(ctx context.Context, format string, args ...any) (row, error) {
	rows, err := s.query(ctx, format, args...)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 {
		return nil, fmt.Errorf("the server returned %d rows instead of one", len(rows))
	}
	return rows[0], nil
}

func (s *session) send(ctx context.Context, sql string) ([]row, error) {
	results, err := s.conn.Exec(ctx, sql).ReadAll()
	if err != nil {
		return nil, err
	}
	var rows []row
	for _, result := range results {
		for _, values := range result.Rows {
			r := make(row, len(values))
			for i, v := range values {
				r[i] = string(v)
			}
			rows = append(rows, r)
		}
	}
	return rows, nil
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }

// arrayOf formats numbers as an SQL array.
func arrayOf(numbers []int64) string {
	texts := make([]string, len(numbers))
	for i, n := range numbers {
		texts[i] = itoa(n)
	}
	return "'{" + strings.Join(texts, ",") + "}'::int8[]"
}
