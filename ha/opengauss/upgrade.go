// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/host/command"
)

// ServeUpgrade answers a request of package ha/upgrade, which moves a cluster to a release with other system
// catalogs. The messages are private to the two packages. A wrapper around the engine forwards them.
func (e *Engine) ServeUpgrade(ctx context.Context, request []byte) (answer []byte, err error) {
	var r gausscatalog.Request
	if err := json.Unmarshal(request, &r); err != nil {
		return nil, fmt.Errorf("opengauss: read the upgrade request: %w", err)
	}
	var s gausscatalog.State
	u := catalogUpgrade{gate: e.gate, managed: e.managed, programs: e.programs, own: e.own, client: newClient(e.own)}
	defer u.client.Close()
	u.server = gausscatalog.Server{Query: u.query, Gsql: u.gsql, Log: e.log, SharedStorage: e.shared != nil}
	switch r.Action {
	case gausscatalog.Inspect:
	case gausscatalog.Check:
		err = u.check(ctx, r.Span, &s)
	case gausscatalog.SetPin:
		err = e.do(ctx, "select the programs of", func(ctx context.Context) error { return e.upgrader.setPin(ctx, r.Pin) })
	case gausscatalog.Repair, gausscatalog.Prepare, gausscatalog.Convert, gausscatalog.Unconvert, gausscatalog.Unprepare:
		err = u.runScripts(ctx, r, &s) // outside e.do, because scripts must not delay a stop or a demotion
	default:
		err = fmt.Errorf("unknown upgrade action %q; upgrade gausskit on this member", r.Action)
	}
	if err == nil {
		err = u.describe(ctx, &s)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(s)
}

// setPin also works while the server is down, because an undo must reach programs that do not start.
func (ug *upgrader) setPin(ctx context.Context, pin gausscatalog.Pin) error {
	if ug.shared == nil { // on shared storage, the directory has only the instance's files
		if err := ug.dir.CheckUsable(); err != nil {
			return err
		}
	}
	if _, err := pin.Arguments(ug.programs.pinned(pin).catalog(ctx)); err != nil {
		return err
	}
	if err := pin.Write(ug.cfg.DataDir, ug.dir.Owner); err != nil {
		return err
	}
	if err := ug.dir.Unmark(gsdata.CatalogMarker); err != nil {
		return err
	}
	const name = gausscatalog.ModeParameter
	now, unreachable := ug.client.Setting(ctx, name)
	if now == pin.Mode() {
		return nil
	}
	if err := ug.conf.Edit(ctx, func(f *conf.File) error { return f.Set(name, pin.Mode()) }); err != nil || unreachable != nil {
		return err
	}
	return ug.managed.reload(ctx, map[string]string{name: pin.Mode()}, []string{name})
}

// catalogUpgrade serves one request on its own sessions.
type catalogUpgrade struct {
	gate     *gate.Gate
	managed  *managedConfig
	programs *programs
	own      *logins
	client   *Client
	server   gausscatalog.Server
}

func (u *catalogUpgrade) with(catalog int) *installed {
	return u.programs.pinned(gausscatalog.Pin{Programs: catalog})
}

func (u *catalogUpgrade) describe(ctx context.Context, s *gausscatalog.State) (err error) {
	if s.Pin, err = gausscatalog.ReadPin(u.programs.dataDir); err != nil {
		return err
	}
	for _, in := range u.programs.all {
		banner, err := readBanner(ctx, in.Run)
		isNext := in == u.programs.pinned(s.Pin)
		if err != nil && isNext {
			return err
		}
		r := gausscatalog.Release{Build: buildOf(banner), Catalog: in.catalog(ctx)}
		s.Installed = append(s.Installed, r)
		if isNext {
			s.Next = r
		}
	}
	row, unreachable := u.client.one(ctx, "SELECT version(), working_version_num()")
	if unreachable == nil {
		s.Running = buildOf(row.Field("version"))
		s.Working, _ = strconv.Atoi(row.Field("working_version_num")) // 0 is unknown
	}
	return nil
}

func (u *catalogUpgrade) check(ctx context.Context, span gausscatalog.Span, s *gausscatalog.State) error {
	row, err := u.client.one(ctx, "SELECT pg_is_in_recovery()")
	if err != nil {
		return err
	}
	primary := row[0].Value == "f"
	old := u.with(span.From)
	next := u.with(span.To)
	if u.managed.shared != nil && (span.From != span.To || len(u.programs.all) > 1) {
		if err := gausscatalog.CheckStorage(span, next.Home); err != nil {
			return err
		}
	}
	if primary {
		s.Outdated, err = u.server.Outdated(ctx, span, old.Home)
	}
	if first := u.programs.all[0]; span.From == span.To {
		if first != next && first.catalog(ctx) == span.To { // another build in another directory
			err = errors.Join(err, u.server.CheckFiles(ctx, first.Home, next.Home))
		}
		return err
	}
	parameters := &problems{}
	next.checkParameters(parameters, u.managed.parameters())
	rejected := u.managed.confirmDoubts(ctx, next, u.managed.parameters(), errors.Join(parameters.list...))
	found := []error{rejected, err, u.server.CheckFiles(ctx, old.Home, next.Home), engine.CheckProgram(filepath.Join(next.Home, "bin", "gsql"))}
	if err := u.managed.checkRestart(ctx, next); err != nil {
		found = append(found, fmt.Errorf("with the programs in %s: %w", next.Home, err))
	}
	if out, err := u.gsql(ctx, "postgres", span.From, []byte("SELECT 1;\n")); err != nil {
		found = append(found, fmt.Errorf("the scripts need a login as the initial user without a password: %w: %q", err, out.Stderr))
	}
	if old != next {
		found = append(found, gausscatalog.CheckUndo(span, old.Home))
	}
	scripts, err := gausscatalog.Load(next.Home, span)
	if err == nil {
		s.Scripts = scripts.Digest()
		if old != next {
			found = append(found, scripts.CheckOrigin(old.Home))
		}
		if primary {
			s.Notes, err = u.server.Risks(ctx)
			err = errors.Join(err, u.server.CheckObjects(ctx, scripts))
		}
	}
	return errors.Join(append(found, err)...)
}

func (u *catalogUpgrade) runScripts(ctx context.Context, r gausscatalog.Request, s *gausscatalog.State) error {
	// Scripts run on the primary, whose data is the reference. No doubt may block their undo.
	v := u.gate.JudgeUpgrade(true, r.Action == gausscatalog.Unconvert || r.Action == gausscatalog.Unprepare)
	if err := v.Err(); err != nil {
		return fmt.Errorf("the system catalogs of %s were not changed: %w", u.gate.Member, err)
	}
	home := u.with(r.To).Home
	if r.Action == gausscatalog.Repair {
		home = u.with(r.From).Home
	}
	if err := u.server.Run(ctx, v.Permit, r, home); err != nil {
		return err
	}
	end, err := u.client.WritePosition(ctx)
	s.End = uint64(end)
	return err
}

func (u *catalogUpgrade) query(ctx context.Context, database, sql string) (rows [][]string, err error) {
	results, err := u.own.askDatabase(ctx, database, sql)
	for _, result := range results {
		for _, row := range result {
			values := make([]string, len(row))
			for i, f := range row {
				values[i] = f.Value
			}
			rows = append(rows, values)
		}
	}
	return rows, err
}

func (u *catalogUpgrade) gsql(ctx context.Context, database string, working int, input []byte) (command.Output, error) {
	cfg := &u.managed.cfg
	// Some scripts reset search_path, which must not select the path that a database's owner has set.
	socketDir := filepath.Dir(u.managed.procs.Socket(filepath.Join(cfg.RunDir, "socket")))
	target := fmt.Sprintf("%s options='-c search_path=pg_catalog' application_name=%s backend_version=%d",
		connString(socketDir, cfg.Port, u.managed.dir.UserName, database), gausscatalog.SessionName, working)
	cmd := u.programs.current().cmd(Program{Name: "gsql", Args: []string{"-X", "-q", "-A", "-t", "-v", "ON_ERROR_STOP=on", "-d", target}})
	cmd.Stdin = input
	return cmd.Run(ctx)
}
