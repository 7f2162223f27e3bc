// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// A build omits postgresql.conf (basebackup.cpp: sendDir), and configuration sync, which would
// deliver it later, is off. A member without the file therefore inherits its upstream's settings.
// They are queried over SQL, because openGauss shows the file itself only to its initial user, who
// cannot log in remotely.

// inherit creates the configuration of a member that has none, or whose file contains only what the
// engine writes. If the upstream does not report its settings, the member is still created.
func (co *copier) inherit(ctx context.Context, up ha.Upstream) error {
	text, err := co.dir.Read(gsdata.ConfFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	missing := err != nil
	if !missing && !co.managed.isBare(conf.Parse(gsdata.ConfFile, string(text))) {
		return nil
	}
	f, sampled := gsconf.Sample(co.programs.current().Home)
	theirs, err := co.peers.settingsOf(ctx, up)
	if err == nil {
		err = errors.Join(co.managed.adopt(f, theirs), co.adoptOriginals(ctx, up, f))
		co.adoptExtensionSettings(ctx, up, f, sampled)
	}
	switch {
	case ctx.Err() != nil:
		return ended(ctx, "the upstream's configuration")
	case err != nil && !missing:
		return nil
	case err != nil:
		co.log.Warn("cannot read the upstream's configuration; using the server's defaults and the configured parameters",
			zap.String("upstream", string(up.Member)), zap.Error(err))
		f = conf.Parse(gsdata.ConfFile, "pgxc_node_name = '"+nodeName+"'\n")
	}
	if err := co.conf.RecordParameters(nil); err != nil { // the record describes the former file
		return err
	}
	return co.dir.Write(co.conf.Path(), []byte(f.String()))
}

// isBare reports whether a file has nothing but what the engine writes.
func (mc *managedConfig) isBare(f *conf.File) bool {
	written, err := mc.settings(duty{sync: guardNames})
	if err != nil {
		return false
	}
	for s := range f.Settings() {
		_, ours := written[s.Name]
		if ours || isManaged(s.Name) || strings.HasPrefix(s.Name, gsconf.OriginalPrefix) {
			continue
		}
		ownAudit := s.Name == auditParameter && gsdata.IsAuditDir(s.Value)
		if s.Name != gsconf.NodeParameter && s.Name != pruneParameter && s.Name != connectParameter && !ownAudit {
			return false
		}
	}
	return true
}

// adoptExtensionSettings copies the named parameters that belong to extensions, which pg_settings
// omits unless the extension is loaded. gs_initdb sets dolphin.nulls_minimal_policy, which
// determines how NULL sorts in a database with compatibility B.
func (co *copier) adoptExtensionSettings(ctx context.Context, up ha.Upstream, f *conf.File, names []string) {
	const undefined = "42704" // the upstream does not set the parameter
	for _, name := range names {
		if !strings.Contains(name, ".") {
			continue
		}
		rows, err := co.peers.queryUpstream(ctx, up, "SHOW "+name)
		if err == nil {
			err = f.Set(name, rows[0][0].Value)
		}
		if err != nil && !sqlstate.Is(err, undefined) {
			co.log.Warn("cannot copy a parameter from the upstream; add it to server.parameters", zap.String("parameter", name), zap.Error(err))
		}
	}
}

// queryUpstream runs a statement that returns at least one row. It retries, because a server that
// has just started drops sessions for a while.
func (pc *peerClient) queryUpstream(ctx context.Context, up ha.Upstream, sql string) ([]Row, error) {
	if pc.cfg.Password == "" {
		return nil, errNoPassword
	}
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return nil, err
	}
	c := NewClient(cfg)
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	const again = 100 * time.Millisecond
	var all [][]Row
	for {
		all, err = c.rows(ctx, sql)
		pc.noteRefusal(up, cfg, err)
		if err == nil {
			break
		}
		if refusesSession(err) || isStatementError(err) || !wait.For(ctx, again) {
			return nil, err
		}
	}
	if len(all) != 1 || len(all[0]) == 0 {
		return nil, fmt.Errorf("%w: %s: no rows", ErrFormat, sql)
	}
	return all[0], nil
}

// settingsOf queries an upstream for the settings that its configuration files contain.
func (pc *peerClient) settingsOf(ctx context.Context, up ha.Upstream) ([]Guc, error) {
	rows, err := pc.queryUpstream(ctx, up, "SELECT name, setting, unit FROM pg_settings WHERE source = 'configuration file'")
	if err != nil {
		return nil, err
	}
	var found []Guc
	for _, row := range rows {
		value, unit := row.Field("setting"), row.Field("unit")
		if value != "0" && value != "-1" && !strings.ContainsAny(unit, "0123456789") { // configuration files do not accept pages as a unit
			value += unit
		}
		found = append(found, Guc{row.Field("name"), value})
	}
	return found, nil
}

// adopt writes an upstream's settings, except those that are member-specific or would prevent a
// server of this release from starting.
func (mc *managedConfig) adopt(f *conf.File, theirs []Guc) error {
	for _, s := range theirs {
		if belongsToMember(s) || isManaged(s.Name) || !mc.programs.current().Accepts(s.Name) || strings.HasPrefix(s.Name, gsconf.OriginalPrefix) {
			continue
		}
		if err := f.Set(s.Name, s.Value); err != nil {
			return err
		}
	}
	return nil
}

// belongsToMember reports whether a setting must not be copied to another member. A relative
// log_directory may be copied, because it is resolved against each member's own data directory.
func belongsToMember(s Guc) bool {
	if s.Name == "log_directory" && !filepath.IsAbs(s.Value) {
		return false
	}
	return conf.IsMemberOwn(s.Name) || gsconf.IsOwnPlace(s.Name)
}

// adoptOriginals replaces the inherited values of the configured parameters with those that the
// upstream had before they were configured. All members then return to the same value.
func (co *copier) adoptOriginals(ctx context.Context, up ha.Upstream, f *conf.File) error {
	for name, value := range co.managed.parameters() {
		inherited, ok := f.Get(name)
		if !ok || name == gsconf.NodeParameter || strings.Contains(name, ".") {
			continue
		}
		original := ""
		if rows, err := co.peers.queryUpstream(ctx, up, "SHOW "+gsconf.OriginalPrefix+name); err == nil { // fails if the upstream has no such line
			original = rows[0][0].Value
		}
		switch {
		case original == gsconf.NoOriginal, original == "" && gsconf.SameSetting(name, inherited.Value, value):
			f.Unset(name)
		case original != "":
			if err := f.Set(name, original); err != nil {
				return err
			}
		}
	}
	return nil
}
