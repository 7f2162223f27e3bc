// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/internal/pgsql"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// fenceName is the name of a nonexistent synchronous standby that a fenced server's commits wait
// for. Fencing saves the previous settings under names that start with savedPrefix.
const (
	fenceName   = "gausskit:fence"
	savedPrefix = "gausskit.unfenced_"
)

// disconnectClients ends all other sessions. Clients whose commits are waiting for a standby are
// disconnected without a response.
func (s session) disconnectClients(ctx context.Context) error {
	row, err := s.Row(ctx, "SELECT clock_timestamp() AS now")
	if err != nil {
		return err
	}
	return s.Await(ctx, "the sessions to end", `SELECT count(pg_terminate_backend(pid)) = 0 AS ok FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() AND application_name <> '`+pgsql.ApplicationName+`'
		AND backend_start < `+pgsql.Literal(row["now"]))
}

// SetReadOnly implements [topology.Operator] with default_transaction_read_only, and ends the open
// sessions. A client that begins a transaction with READ WRITE can still write; use Fence to
// prevent such writes.
func (d *Driver) SetReadOnly(ctx context.Context, m topology.Member, readOnly bool) error {
	err := d.on(ctx, m, func(s session) error {
		if readOnly {
			if err := s.set(ctx, "default_transaction_read_only", "on"); err != nil {
				return err
			}
			return s.disconnectClients(ctx)
		}
		return s.unfence(ctx)
	})
	return pgsql.Failed(err, "change the read-only mode of", m)
}

func (s session) unfence(ctx context.Context) error {
	pairs := []string{"default_transaction_read_only", "off"}
	commit, err := s.setting(ctx, savedPrefix+"synchronous_commit")
	if err != nil {
		return err
	} else if commit == "" {
		return s.restore(ctx, pairs...)
	}
	pairs = append(pairs, "synchronous_commit", commit)
	if strings.Contains(s.now.Sync.Setting, fenceName) { // false if a promotion has already overwritten the setting
		names, err := s.setting(ctx, savedPrefix+"synchronous_standby_names")
		if err != nil {
			return err
		}
		// Disconnect the clients first. Otherwise, unfencing would report their blocked commits as
		// successful.
		if s.now.Role == topology.Primary {
			if err := s.disconnectClients(ctx); err != nil {
				return err
			}
		}
		pairs = append(pairs, "synchronous_standby_names", names)
	}
	if err := s.restore(ctx, pairs...); err != nil {
		return err
	}
	return s.forget(ctx, "synchronous_commit", "synchronous_standby_names")
}

// forget removes the saved values of parameters.
func (s session) forget(ctx context.Context, names ...string) error {
	var statements, gone []string
	for _, name := range names {
		statements = append(statements, "ALTER SYSTEM RESET "+savedPrefix+name)
		gone = append(gone, "coalesce(current_setting('"+savedPrefix+name+"', true), '') = ''")
	}
	if err := s.Exec(ctx, append(statements, "SELECT pg_reload_conf()")...); err != nil {
		return err
	}
	return s.Await(ctx, "the server to load its configuration", "SELECT "+strings.Join(gone, " AND ")+" AS ok")
}

// Fence implements [topology.Operator]. It makes the server read-only, makes commits wait for a standby
// that does not exist, and ends all sessions. The standbys continue to stream, and the fence survives a
// restart. Only a client that overrides both read-only mode and synchronous_commit can still commit.
// If the command line sets the synchronous standbys, commits wait for those, until they are detached.
func (d *Driver) Fence(ctx context.Context, m topology.Member) error {
	err := d.on(ctx, m, func(s session) error {
		commit, err := s.setting(ctx, savedPrefix+"synchronous_commit")
		if err != nil {
			return err
		}
		if commit == "" { // otherwise the current value is that of an earlier fence
			commit = s.now.Settings["synchronous_commit"]
		}
		if !strings.Contains(s.now.Sync.Setting, fenceName) {
			if err := s.set(ctx, savedPrefix+"synchronous_standby_names", s.now.Sync.Setting, savedPrefix+"synchronous_commit", commit); err != nil {
				return err
			}
		}
		pairs := []string{"synchronous_commit", "on", "default_transaction_read_only", "on"}
		if !s.now.Sync.Fixed || s.now.Sync.Setting == "" { // an empty fixed value leaves no way to fence, which set reports
			pairs = append(pairs, "synchronous_standby_names", quote.Identifier(fenceName))
		}
		if err := s.set(ctx, pairs...); err != nil {
			return err
		}
		return s.disconnectClients(ctx)
	})
	return pgsql.Failed(err, "fence", m)
}

// fenceScript writes the settings of Fence before it stops the server, because a supervisor may
// start the server again at once. If the settings cannot be written, for example on a full disk, or
// the command line overrides the read-only mode, an empty standby.signal is the fence.
const fenceScript = `[ -f "$data/PG_VERSION" ] || fail "$data is not a data directory"
auto=$data/postgresql.auto.conf
save() { value=$(setting "$1") && printf "` + savedPrefix + `%s = '%s'\n" "$1" "$(printf '%s' "$value" | sed "s/['\\\\]/&&/g")"; }
fenced() {
	{ [ ! -f "$auto" ] || cat "$auto"; } && echo || return
	grep -qs '^synchronous_standby_names.*` + fenceName + `' "$auto" || save synchronous_standby_names || return
	grep -qs '^` + savedPrefix + `synchronous_commit' "$auto" || save synchronous_commit || return
	printf '%s\n' "synchronous_standby_names = '\"` + fenceName + `\"'" "synchronous_commit = 'on'" "default_transaction_read_only = 'on'"
}
if fenced >"$auto.gausskit" && flush "$auto.gausskit" && mv "$auto.gausskit" "$auto" && [ "$(setting default_transaction_read_only)" = on ]; then :; else
	rm -f "$auto.gausskit"; : >"$data/standby.signal"
fi
flush "$data"
! running || pg_ctl stop -D "$data" -m fast -s -w -t 3 || pg_ctl stop -D "$data" -m immediate -s -w -t 2 || kill_server
! running || fail "the server is still running"`

// FenceOnHost implements [topology.HostFencer]. A server that has not stopped after 5 s is killed.
func (d *Driver) FenceOnHost(ctx context.Context, m topology.Member) error {
	_, err := d.run(ctx, m, fenceScript, "")
	return pgsql.Failed(err, "fence", m)
}
