// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// applicationName is the application_name of the engine's sessions. It is not a valid member name.
const applicationName = "gausskit:manager"

// engineSettings are set in each of the engine's sessions. Otherwise settings that the user made in
// a file, or for a role or database, could change the meaning of the engine's statements or
// interrupt them.
var engineSettings = [...]struct { // read-only
	name, value string
	since       int // the first major version with the setting; 0 for all
	super       bool
}{
	// Pin search_path. Otherwise a user could create functions in another schema and make the
	// engine call them as superuser.
	{name: "search_path", value: "pg_catalog"},
	{name: "role", value: "none"},
	{name: "event_triggers", value: "off", since: 17, super: true}, // disables login triggers
	{name: "client_encoding", value: "UTF8"},
	{name: "standard_conforming_strings", value: "on"},
	{name: "statement_timeout", value: "0"}, // the engine uses Go contexts for timeouts instead
	{name: "lock_timeout", value: "0"},
	{name: "idle_in_transaction_session_timeout", value: "0"},
	{name: "idle_session_timeout", value: "0", since: 14},
	{name: "transaction_timeout", value: "0", since: 17},
	{name: "default_transaction_isolation", value: "read committed"}, // a standby rejects serializable transactions
	{name: "default_transaction_read_only", value: "off"},
	{name: "default_transaction_deferrable", value: "off"},
	{name: "synchronous_commit", value: "local"}, // the engine's writes need no standby acknowledgement
}

// sessionSettings returns the startup parameters for a session on the given major version.
func sessionSettings(application string, major int, super bool) map[string]string {
	s := map[string]string{"application_name": application}
	for _, o := range engineSettings {
		if o.since <= major && (super || !o.super) {
			s[o.name] = o.value
		}
	}
	return s
}

// withoutTimeouts returns the session settings that disable timeouts. They suit a program that needs its own
// encoding and search path.
func withoutTimeouts(major int) map[string]string {
	s := sessionSettings(applicationName, major, false)
	maps.DeleteFunc(s, func(name, _ string) bool { return !strings.HasSuffix(name, "_timeout") })
	return s
}

// parseConfig builds a connection configuration from params alone.
func parseConfig(params []param) (*pgx.ConnConfig, error) {
	verifies := slices.ContainsFunc(params, func(p param) bool { return p.key == "sslmode" && strings.HasPrefix(p.value, "verify-") })
	cfg, err := engine.ParseConfig(formatConninfo(params), verifies)
	if err != nil {
		return nil, err
	}
	cfg.AfterNetConnect = detectForkFailure
	return cfg, nil
}

// route is one way to connect to the local server. There are several, because the default route can
// fail even if the server is healthy.
type route struct {
	database string
	// sender selects a WAL sender connection. These have their own connection slots
	// (max_wal_senders) and accept SQL.
	sender bool
}

// The databases that the engine connects to. The default database may be missing, because
// administrators sometimes drop it. Sessions must not stay open in template1, because it is the
// template for new databases.
const (
	defaultDatabase  = "postgres"
	fallbackDatabase = "template1"
)

// defaultRoute is the only route whose session is kept open.
var defaultRoute = route{database: defaultDatabase} // read-only

// config returns the configuration for a superuser connection to the local server.
func (s *localServer) config(d route, application string) (*pgx.ConnConfig, error) {
	if s.dir.Converting() {
		return nil, errNotUp
	}
	cfg, err := parseConfig(s.params(d.database))
	if err != nil {
		return nil, err
	}
	cfg.Password = ""
	cfg.Fallbacks = nil
	cfg.ConnectTimeout = 0
	cfg.RuntimeParams = sessionSettings(application, s.programs.dataMajor(), true)
	delete(cfg.RuntimeParams, "default_transaction_read_only")
	cfg.AfterConnect, cfg.DialFunc = allowWrites, s.socket.Dial
	if d.sender {
		cfg.RuntimeParams["replication"] = "database"
		cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // WAL senders support no other protocol
	}
	return cfg, nil
}

// connect opens a session on the local server. A newly forked backend sees all settings that the
// postmaster has loaded.
func (s *localServer) connect(ctx context.Context) (*pgx.Conn, error) {
	conn, _, err := s.open(ctx, applicationName, pgx.ConnectConfig)
	return conn, err
}

// usedRoute records the route that a session used and why the default route failed.
type usedRoute struct {
	route
	defaultErr error
}

// open opens a session through the first route that works.
func (s *localServer) open(ctx context.Context, application string, connect func(context.Context,
	*pgx.ConnConfig) (*pgx.Conn, error)) (*pgx.Conn, usedRoute, error) {
	used := usedRoute{route: defaultRoute}
	for {
		cfg, err := s.config(used.route, application)
		if err != nil {
			return nil, used, err
		}
		conn, err := connect(ctx, cfg)
		if err == nil {
			return conn, used, nil
		}
		next, ok := used.fallback(err)
		if used.defaultErr == nil {
			used.defaultErr = err
		}
		if !ok {
			return nil, used, used.defaultErr
		}
		used.route = next
	}
}

// fallback returns the route to try after the server has rejected this one.
func (d route) fallback(err error) (route, bool) {
	switch {
	case sqlstate.Is(err, codeNoDatabase, codeNotInState) && d.database == defaultDatabase:
		d.database = fallbackDatabase
	case sqlstate.Is(err, codeTooMany) && !d.sender:
		d.sender = true
	default:
		return d, false
	}
	return d, true
}

// formatOptions formats settings for the options connection parameter: words are separated by
// spaces, and a space within a word is escaped (pg_split_opts in postinit.c).
func formatOptions(settings map[string]string) string {
	escape := strings.NewReplacer(`\`, `\\`, ` `, `\ `)
	words := make([]string, 0, len(settings))
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		words = append(words, "-c "+name+"="+escape.Replace(settings[name]))
	}
	return strings.Join(words, " ")
}

// params returns the connection parameters for the running server. A server set up by another
// program has its socket elsewhere until this engine restarts it.
func (s *localServer) params(database string) []param {
	if file, err := s.dir.ReadPidFile(); err == nil && filepath.IsAbs(file.Socket) && file.Port != 0 {
		return s.socketParams(file.Socket, file.Port, database)
	}
	return s.socketParams(s.cfg.RunDir, s.cfg.Port, database)
}

func (s *localServer) socketParams(dir string, port int, database string) []param {
	return []param{
		{"host", dir}, {"port", strconv.Itoa(port)},
		{"user", s.cfg.Superuser}, {"dbname", database}, {"sslmode", "disable"},
	}
}
