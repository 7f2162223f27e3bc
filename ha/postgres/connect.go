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

// applicationName is what our sessions call themselves. It is no member's name.
const applicationName = "gausskit:manager"

// ownSettings are what each session of ours says for itself. Otherwise files,
// roles and databases of the user decide what our statements mean, and whether
// they come to an end.
var ownSettings = [...]struct { // read-only
	name, value string
	since       int // the release that brought it; 0 when all have it
	super       bool
}{
	// Whoever may create functions in another schema could have our statements
	// call them, as superuser.
	{name: "search_path", value: "pg_catalog"},
	{name: "role", value: "none"},
	{name: "event_triggers", value: "off", since: 17, super: true}, // those of a login
	{name: "client_encoding", value: "UTF8"},
	{name: "standard_conforming_strings", value: "on"},
	{name: "statement_timeout", value: "0"}, // contexts bound our statements
	{name: "lock_timeout", value: "0"},
	{name: "idle_in_transaction_session_timeout", value: "0"},
	{name: "idle_session_timeout", value: "0", since: 14},
	{name: "transaction_timeout", value: "0", since: 17},
	{name: "default_transaction_isolation", value: "read committed"}, // a standby refuses to be asked serializably
	{name: "default_transaction_read_only", value: "off"},
	{name: "default_transaction_deferrable", value: "off"},
	{name: "synchronous_commit", value: "local"}, // we write nothing that standbys would have to confirm
}

// sessionSettings are the settings that a session begins with, on a server of
// that release.
func sessionSettings(application string, major int, super bool) map[string]string {
	s := map[string]string{"application_name": application}
	for _, o := range ownSettings {
		if o.since <= major && (super || !o.super) {
			s[o.name] = o.value
		}
	}
	return s
}

// parseConfig reads a connection string that stands on its own.
func parseConfig(params []param) (*pgx.ConnConfig, error) {
	verifies := slices.ContainsFunc(params, func(p param) bool { return p.key == "sslmode" && strings.HasPrefix(p.value, "verify-") })
	cfg, err := engine.ParseConfig(formatConninfo(params), verifies)
	if err != nil {
		return nil, err
	}
	cfg.AfterNetConnect = hearRefusal
	return cfg, nil
}

// door is a way into this member's server. The usual one may be closed while the
// server is well.
type door struct {
	database string
	// sender is a session among those that send WAL: they have places of their
	// own (max_wal_senders), and understand SQL.
	sender bool
}

// The databases that we ask in. A server does not need the first one, and people
// drop it. Nobody may stay in the second: it is what new ones are copied from.
const (
	usualDatabase = "postgres"
	lastDatabase  = "template1"
)

// usualDoor is the only one that a session is kept at.
var usualDoor = door{database: usualDatabase} // read-only

// localConfig is the way to this member's server as superuser.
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
		cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // it knows no other
	}
	return cfg, nil
}

// connect opens a session with this member's server. A process of the server
// that is forked for a session knows all settings that were read before.
func (e *Engine) connect(ctx context.Context) (*pgx.Conn, error) {
	conn, _, err := e.enter(ctx, applicationName, pgx.ConnectConfig)
	return conn, err
}

// detour is the door that a session came in by, and why it was not the usual one.
type detour struct {
	door
	why error
}

// enter opens a session by the first door that is open.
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

// next is the door to try after the server has refused this one.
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

// connectLimit is how long it may take to come in at another member's server.
const connectLimit = 2 * time.Second

// remoteConfig is the way to another member's server as the replication role.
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
	cfg.Password, cfg.ConnectTimeout = prepared(password), connectLimit    // pgx would normalise it in another way
	cfg.RuntimeParams = sessionSettings(application, e.bin().Major, false) // WAL goes between servers of one release
	return cfg, nil
}

// visit opens a session with another member's server, in the database postgres
// or where that is missing in template1.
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

// forElders leaves out the settings that not all releases have: the server may be of an
// older one than ours, before our programs are chosen by it.
func forElders(cfg *pgx.ConnConfig) {
	for _, o := range ownSettings {
		if o.since > 0 {
			delete(cfg.RuntimeParams, o.name)
		}
	}
}

// toolInfo is how a program of PostgreSQL reaches another member's server: with the
// settings of our own sessions, and others.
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

// formatOptions writes settings as a server reads the options of a session: in words
// that blanks part, a blank in one is escaped (pg_split_opts in postinit.c).
func formatOptions(settings map[string]string) string {
	escape := strings.NewReplacer(`\`, `\\`, ` `, `\ `)
	words := make([]string, 0, len(settings))
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		words = append(words, "-c "+name+"="+escape.Replace(settings[name]))
	}
	return strings.Join(words, " ")
}
