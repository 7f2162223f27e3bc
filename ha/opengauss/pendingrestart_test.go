// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestSettingsThatAwaitARestart uses pg_settings rows in the form that a 7.0 server returns.
func TestSettingsThatAwaitARestart(t *testing.T) {
	row := func(name, setting, unit, vartype, source, boot string) opengauss.Row {
		return opengauss.Row{{Name: "name", Value: name}, {Name: "setting", Value: setting}, {Name: "unit", Value: unit},
			{Name: "vartype", Value: vartype}, {Name: "source", Value: source}, {Name: "boot_val", Value: boot}}
	}
	rows := []opengauss.Row{
		row("max_wal_senders", "8", "", "integer", "configuration file", "16"),
		row("data_replicate_buffer_size", "16384", "kB", "integer", "default", "16384"),
		row("shared_buffers", "131072", "8kB", "integer", "configuration file", "1024"),
		row("hot_standby", "on", "", "bool", "configuration file", "off"),
		row("pgxc_node_name", "dn1", "", "string", "configuration file", ""),
		row("unix_socket_directory", "/run/og", "", "string", "configuration file", ""),
		row("dcf_log_file_permission", "600", "", "enum", "default", "600"),
		row("max_connections", "200", "", "integer", "command line", "100"),
		row("dcf_config", "three nodes", "", "string", "configuration file", ""), // a restart would not apply it
	}
	same := conf.Settings{"max_wal_senders": "8", "shared_buffers": "1GB", "hot_standby": "yes", "pgxc_node_name": "dn1",
		"unix_socket_directory": "/run/og/", "data_replicate_buffer_size": "16MB", "max_connections": "5000"}
	if got := opengauss.Waiting(same, rows); got != nil {
		t.Errorf("the same, said otherwise: %v", got)
	}
	other := conf.Settings{"max_wal_senders": "9", "shared_buffers": "2GB", "hot_standby": "off", "pgxc_node_name": "dn2",
		"dcf_log_file_permission": "640", "dcf_config": "four nodes"} // unix_socket_directory is no longer set
	want := []string{"max_wal_senders", "shared_buffers", "hot_standby", "pgxc_node_name", "unix_socket_directory", "dcf_log_file_permission"}
	if got := opengauss.Waiting(other, rows); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestPendingRestart verifies that a change that requires a restart is reported until the server
// restarts, and that a reloadable change is not reported.
func TestPendingRestart(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	check := func(what string, want bool) {
		t.Helper()
		if o, err := m.engine.Observe(ctx); err != nil || o.PendingRestart != want || o.Problem != "" {
			t.Errorf("%s: Observe = %+v, %v; want PendingRestart %v and no problem", what, o, err, want)
		}
	}
	set := func(name, value string) {
		t.Helper()
		if err := conf.Edit(ctx, m.path("postgresql.conf"), func(f *conf.File) error { return f.Set(name, value) }); err != nil {
			t.Fatal(err)
		}
		if _, err := m.engine.Tool().Reload(ctx); err != nil {
			t.Fatal(err)
		}
	}
	check("as it was started", false)
	set("wal_sender_timeout", "7s")
	check("a setting that a reload takes", false)
	set("max_replication_slots", "17")
	check("a setting that takes a restart", true)
	set("max_replication_slots", "16")
	check("taken back", false)
	set("data_replicate_buffer_size", "32MB")
	check("another", true)
	if err := m.engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	check("after the restart", false)
}
