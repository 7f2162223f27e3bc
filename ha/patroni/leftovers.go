// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import "strings"

// unneededKeys lists the keys that only concern Patroni's own operation.
const unneededKeys = `bootstrap namespace ctl pause loop_wait retry_timeout check_timeline max_timelines_history ignore_slots member_slots_ttl
	watchdog.safety_margin postgresql.pgpass postgresql.use_unix_socket postgresql.use_unix_socket_repl postgresql.pg_ctl_timeout
	postgresql.authentication.superuser postgresql.authentication.rewind`

// advice holds a note to the operator for each Patroni key that has no direct equivalent.
var advice = [...][2]string{ // read-only
	{"postgresql.callbacks", "callbacks are not run; adapt them to hooks.changed or hooks.writes, which pass the role in environment variables"},
	{"postgresql.create_replica_methods postgresql.create_replica_method postgresql.basebackup", "new members use pg_basebackup with gausskit's options, unless you set server.copy"},
	{"postgresql.pg_ident", "the maps stay in pg_ident.conf and keep working; from now on, change them in that file"},
	{"postgresql.custom_conf", "postgresql.conf keeps including this file"},
	{"slots", "existing slots stay; list the physical ones in the parameter gausskit.permanent_slots, and see docs/operate/logical-replication.md for logical ones"},
	{"maximum_lag_on_syncnode", "settings.maxLag also limits the lag of synchronous standbys"},
	{"primary_stop_timeout master_stop_timeout", "settings.stopLimit limits the shutdown of a primary"},
	{"restapi.authentication restapi.auth restapi.allowlist restapi.allowlist_include_members", "operations over HTTP are disabled until you add a token or a certificate to http.clients"},
}

// alwaysOn lists Patroni options that are not configurable in gausskit, each with a description of
// what gausskit always does.
var alwaysOn = [...][2]string{ // read-only
	{"postgresql.use_slots", "gausskit always uses replication slots"},
	{"postgresql.use_pg_rewind", "gausskit always rewinds a diverged member, after saving the WAL that the rewind discards"},
	{"postgresql.remove_data_directory_on_rewind_failure", "gausskit always copies the database again if a rewind fails"},
	{"postgresql.remove_data_directory_on_diverged_timelines", "gausskit always copies the database again if a diverged member cannot be rewound"},
}

// has removes a key from the configuration, and reports whether the key had a value.
func (c *converter) has(key string) bool {
	value := c.from.take(key)
	return value != nil && len(tree{key: value}.paths("")) > 0
}

func (c *converter) unneeded(key string) {
	if c.has(key) {
		c.Notes = append(c.Notes, Note{Key: key, Text: "gausskit does not need this key", Harmless: true})
	}
}

// leftovers reports every key that the conversion has not used.
func (c *converter) leftovers() {
	for _, key := range []string{"citus", "kubernetes", "standby_cluster"} {
		if c.has(key) {
			c.fail(key, "gausskit cannot take over a cluster that uses this feature")
		}
	}
	for _, key := range strings.Fields(unneededKeys) {
		c.unneeded(key)
	}
	for _, a := range alwaysOn {
		given := c.from.child("postgresql")[strings.TrimPrefix(a[0], "postgresql.")] != nil
		if !c.flag(a[0]) && given {
			c.note(a[0], "%s", a[1])
		}
	}
	for _, a := range advice {
		for _, key := range strings.Fields(a[0]) {
			if c.has(key) {
				c.note(key, "%s", a[1])
			}
		}
	}
	for _, key := range c.from.paths("") {
		c.note(key, "not carried over: gausskit has no equivalent")
	}
}
