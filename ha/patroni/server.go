// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"cmp"
	"net"
	"path/filepath"
	"slices"
	"strings"
)

const (
	parameters  = "postgresql.parameters."
	replication = "postgresql.authentication.replication."
	libpqKeys   = "sslmode sslcert sslkey sslrootcert sslcrl sslcrldir gssencmode channel_binding"
)

func (c *converter) server() {
	cfg, s := &c.Config, &c.Config.Server
	cfg.DataDir, s.Programs = filepath.Clean(c.required("postgresql.data_dir")), c.text("postgresql.bin_dir")
	listen, port := withPort(c.required("postgresql.listen"), "5432")
	first, _, _ := strings.Cut(listen, ",")
	host, outside := withPort(cmp.Or(c.text("postgresql.connect_address"), net.JoinHostPort(first, port)), "5432")
	cfg.Address, s.Listen = net.JoinHostPort(host, port), listen
	if outside != port {
		c.fail("postgresql.connect_address", "port %s differs from port %s in postgresql.listen; gausskit needs them to be the same", outside, port)
	}
	if host == "*" || net.ParseIP(host).IsUnspecified() {
		c.fail("postgresql.connect_address", "want an address that the other members can connect to")
	}
	for _, place := range [][2]string{{"postgresql.config_dir", ""}, {parameters + "hba_file", "pg_hba.conf"}, {parameters + "ident_file", "pg_ident.conf"}} {
		path := c.text(place[0])
		if path != "" && path != place[1] && filepath.Clean(path) != filepath.Join(cfg.DataDir, place[1]) {
			c.fail(place[0], "gausskit needs the server's configuration files in the data directory; see docs/deploy/migrate-patroni.md#before-you-start")
		}
	}
	s.Superuser = c.text("postgresql.authentication.superuser.username")
	cfg.Replication.Password = c.secret("replication-password", c.required(replication+"password"))
	cfg.Replication.Params = map[string]string{}
	for _, name := range strings.Fields(libpqKeys) {
		if value := c.text(replication + name); value != "" {
			cfg.Replication.Params[name] = value
		}
	}
	if command := c.text("postgresql.pre_promote"); command != "" {
		cfg.Hooks.Promote.Run = []string{"/bin/sh", "-c", command}
		c.note("postgresql.pre_promote", "the script now runs as hooks.promote, without Patroni's environment variables and with a limit of 10 s")
	}
}

func (c *converter) parameters() {
	for _, name := range strings.Fields("listen_addresses port cluster_name hot_standby wal_log_hints synchronous_standby_names") {
		c.unneeded(parameters + name)
	}
	all := map[string]string{}
	for _, section := range []string{"parameters", "recovery_conf"} {
		values, _ := c.from.take("postgresql." + section).(tree)
		for _, name := range values.keys() {
			key := "postgresql." + section + "." + name
			switch value := c.scalar(key, values[name]); {
			case name == "wal_level" && !strings.EqualFold(value, "logical"): // replica, or one of its old names
				all[name] = "replica"
			case name == "wal_level":
				all[name] = "logical"
			case name == "unix_socket_directories":
				c.note(key, "at its next restart, the server moves its Unix socket to %s.run", c.Config.DataDir)
			case name == "wal_keep_segments":
				c.note(key, "PostgreSQL 13 and later reject this parameter; set wal_keep_size in server.parameters if you need more than 256MB")
			case managed(name):
				c.note(key, "gausskit manages this parameter itself")
			default:
				all[name] = value
			}
		}
	}
	if delay := all["recovery_min_apply_delay"]; strings.ContainsAny(delay, "123456789") {
		c.note("postgresql.recovery_conf.recovery_min_apply_delay", "gausskit does not promote a delayed standby")
	}
	c.Config.Server.Parameters = all
}

// managed reports whether a parameter is either set by the engine or obsolete.
func managed(name string) bool {
	const names = "data_directory config_file external_pid_file lc_messages primary_conninfo primary_slot_name promote_trigger_file trigger_file standby_mode"
	return strings.HasPrefix(name, "recovery_target") || slices.Contains(strings.Fields(names), name)
}
