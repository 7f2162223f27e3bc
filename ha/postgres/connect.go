// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// applicationName is the application_name of the engine's sessions. It is not a valid member name.
const applicationName = "gausskit:manager"

// ownSettings are set in each of the engine's sessions. Otherwise the user's file, role and
// database settings could change the meaning of the engine's statements or interrupt them.
var ownSettings = [...]struct { // read-only
	name, value string
	since       int // the first major version with the setting; 0 for all
	super       bool
}{
	// Otherwise a user who can create functions in another schema could make the engine call them
	// as superuser.
	{name: "search_path", value: "pg_catalog"},
	{name: "role", value: "none"},
	{name: "event_triggers", value: "off", since: 17, super: true}, // disables login triggers
	{name: "client_encoding", value: "UTF8"},
	{name: "standard_conforming_strings", value: "on"},
	{name: "statement_timeout", value: "0"}, // contexts set the timeouts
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
	for _, o := range ownSettings {
		if o.since <= major && (super || !o.super) {
			s[o.name] = o.value
		}
	}
	return s
}

// parseConfig builds a connection configuration from params alone.
func parseConfig(params []param) (*pgx.ConnConfig, error) {
	verifies := slices.ContainsFunc(params, func(p param) bool { return p.key == "sslmode" && strings.HasPrefix(p.value, "verify-") })
	cfg, err := engine.ParseConfig(formatConninfo(params), verifies)
	if err != nil {
		return nil, err
	}
	cfg.AfterNetConnect = hearRefusal
	return cfg, nil
}

// door is one way to connect to the local server. The usual way can fail even if the server is
// healthy.
type door struct {
	database string
	// sender selects a WAL sender connection. These have their own connection slots
	// (max_wal_senders) and accept SQL.
	sender bool
}

// The databases that the engine connects to. The first is optional, and administrators sometimes
// drop it. Sessions must not stay open in the second, because it is the template for new databases.
const (
	usualDatabase = "postgres"
	lastDatabase  = "template1"
)

// usualDoor is the only door whose session is kept open.
var usualDoor = door{database: usualDatabase} // read-only

// localConfig returns the configuration for a superuser connection to the local server.
func (e *Engine) localConfig(d door, application string) (*pgx.ConnConfig, error) {
	cfg, err := parseConfig(e.localParams(d.database))
	if err != nil {
		return nil, err
	}
	cfg.Password, cfg.Fallbacks, cfg.ConnectTimeout = "", nil, 0
	cfg.RuntimeParams = sessionSettings(application, e.dataMajor(), true)
	delete(cfg.RuntimeParams, "default_transaction_read_only")
	cfg.AfterConnect = allowWrites
	if d.sender {
		cfg.RuntimeParams["replication"] = "database"
		cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // WAL senders support no other protocol
	}
	return cfg, nil
}

// connect opens a session on the local server. A newly forked backend sees all settings that the
// postmaster has loaded.
func (e *Engine) connect(ctx context.Context) (*pgx.Conn, error) {
	conn, _, err := e.enter(ctx, applicationName, pgx.ConnectConfig)
	return conn, err
}

// detour records the door that a session used and why the usual door failed.
type detour struct {
	door
	why error
}

// enter opens a session through the first door that works.
func (e *Engine) enter(ctx context.Context, application string, connect func(context.Context, *pgx.ConnConfig) (*pgx.Conn, error)) (*pgx.Conn, detour, error) {
	way := detour{door: usualDoor}
	for {
		cfg, err := e.localConfig(way.door, application)
		if err != nil {
			return nil, way, err
		}
		conn, err := connect(ctx, cfg)
		if err == nil {
			return conn, way, nil
		}
		next, ok := way.next(err)
		if way.why == nil {
			way.why = err
		}
		if !ok {
			return nil, way, way.why
		}
		way.door = next
	}
}

// next returns the door to try after the server has rejected this one.
func (d door) next(err error) (door, bool) {
	switch {
	case hasCode(err, codeNoDatabase, codeNotInState) && d.database == usualDatabase:
		d.database = lastDatabase
	case hasCode(err, codeTooMany) && !d.sender:
		d.sender = true
	default:
		return d, false
	}
	return d, true
}

// connectLimit is the timeout for connecting to another member's server.
const connectLimit = 2 * time.Second

// remoteConfig returns the configuration for connecting to another member's server as the
// replication role.
func (e *Engine) remoteConfig(up ha.Upstream, database, application string) (*pgx.ConnConfig, error) {
	password, err := e.password(false)
	if err != nil {
		return nil, err
	}
	host, port, err := splitAddress(up.Address)
	if err != nil {
		return nil, fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	params := []param{{"host", host}, {"port", strconv.Itoa(int(port))}, {"user", e.cfg.Replication.User}, {"dbname", database}}
	for k, v := range e.cfg.Replication.Params {
		params = append(params, param{k, v})
	}
	cfg, err := parseConfig(params)
	if err != nil {
		return nil, fmt.Errorf("upstream %s: %w", up.Member, err)
	}
	cfg.Password, cfg.ConnectTimeout = prepared(password), connectLimit    // pgx would normalize it differently
	cfg.RuntimeParams = sessionSettings(application, e.bin().Major, false) // replication requires equal major versions
	return cfg, nil
}

// visit opens a session on another member's server, in database postgres or, if that is missing, in
// template1.
func (e *Engine) visit(ctx context.Context, up ha.Upstream, application string, connect func(context.Context, *pgx.ConnConfig) (*pgx.Conn, error)) (*pgx.Conn, error) {
	var first error
	for _, database := range []string{usualDatabase, lastDatabase} {
		cfg, err := e.remoteConfig(up, database, application)
		if err != nil {
			return nil, err
		}
		conn, err := connect(ctx, cfg)
		if hasCode(err, codeUndefinedObject) {
			forElders(cfg)
			conn, err = connect(ctx, cfg)
		}
		if err == nil {
			return conn, nil
		}
		if first == nil {
			first = err
		}
		if !hasCode(err, codeNoDatabase, codeNotInState) {
			break
		}
	}
	return nil, first
}

// forElders removes the settings that some versions lack. Until the engine has selected binaries
// that match the remote server, that server may be older than they are.
func forElders(cfg *pgx.ConnConfig) {
	for _, o := range ownSettings {
		if o.since > 0 {
			delete(cfg.RuntimeParams, o.name)
		}
	}
}

// toolInfo returns the connection string that a PostgreSQL tool uses to reach another member's
// server. It includes the engine's session settings and those in others.
func (e *Engine) toolInfo(up ha.Upstream, others map[string]string) (string, error) {
	info, err := e.conninfo(up, applicationName)
	if err != nil {
		return "", err
	}
	settings := sessionSettings(applicationName, e.bin().Major, false)
	delete(settings, "application_name")
	maps.Copy(settings, others)
	return info + " " + formatConninfo([]param{{"options", formatOptions(settings)}}), nil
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
