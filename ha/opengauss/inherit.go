// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// A build leaves postgresql.conf out (basebackup.cpp: sendDir), and configuration
// sync, which would bring it later, is off. So a member that has none gets its
// upstream's settings. They are asked for over SQL: the file itself openGauss shows
// to its first user alone, who cannot come in from elsewhere.

// inherit makes the configuration of a member that has none, or none but what an
// engine writes. An upstream that does not say what it has does not keep the member
// from being made.
func (e *Engine) inherit(ctx context.Context, up ha.Upstream) error {
	text, err := os.ReadFile(e.path(confFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	missing := err != nil
	if !missing && !e.isBare(conf.Parse(confFile, string(text))) {
		return nil
	}
	f := e.sampleConf()
	theirs, err := e.settingsOf(ctx, up)
	if err == nil {
		err = e.adopt(f, theirs)
	}
	switch {
	case ctx.Err() != nil:
		return ended(ctx, "the upstream's configuration")
	case err != nil && !missing:
		return nil
	case err != nil:
		e.log.Warn("cannot read the upstream's configuration; using the server's defaults and the configured parameters",
			zap.String("upstream", string(up.Member)), zap.Error(err))
		f = conf.Parse(confFile, "pgxc_node_name = '"+nodeName+"'\n")
	}
	return atomicfile.Write(e.path(confFile), []byte(f.String()), 0o600, e.owner)
}

// isBare reports whether a file has nothing but what the engine writes.
func (e *Engine) isBare(f *conf.File) bool {
	written, err := e.settings(duty{sync: guardNames})
	if err != nil {
		return false
	}
	for s := range f.Settings() {
		if _, ours := written[s.Name]; !ours && !isManaged(s.Name) && s.Name != "pgxc_node_name" {
			return false
		}
	}
	return true
}

// sampleConf is the file that gs_initdb begins with, for its comments. Nothing in it
// is set.
func (e *Engine) sampleConf() *conf.File {
	text, err := os.ReadFile(filepath.Join(e.in.Home, "share", "postgresql", "postgresql.conf.sample"))
	if err != nil {
		text = nil
	}
	f := conf.Parse(confFile, string(text))
	var names []string
	for s := range f.Settings() {
		names = append(names, s.Name)
	}
	for _, name := range names {
		f.Unset(name)
	}
	return f
}

// settingsOf asks an upstream for what its configuration files set. One that has just
// been started cuts sessions off for a while, so it is asked again.
func (e *Engine) settingsOf(ctx context.Context, up ha.Upstream) ([]Guc, error) {
	if e.cfg.Password == "" {
		return nil, errNoPassword
	}
	cfg, err := e.peerConfig(up)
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
		all, err = c.rows(ctx, "SELECT name, setting, unit FROM pg_settings WHERE source = 'configuration file'")
		e.noteRefusal(up, cfg, err)
		if err == nil {
			break
		}
		if refusesSession(err) || !pauseFor(ctx, again) {
			return nil, err
		}
	}
	if len(all) != 1 || len(all[0]) == 0 {
		return nil, fmt.Errorf("%w: pg_settings shows no configuration", ErrFormat)
	}
	var found []Guc
	for _, row := range all[0] {
		value, unit := row.Field("setting"), row.Field("unit")
		if value != "0" && value != "-1" && !strings.ContainsAny(unit, "0123456789") { // pages are a unit that no file takes
			value += unit
		}
		found = append(found, Guc{row.Field("name"), value})
	}
	return found, nil
}

// adopt writes an upstream's settings, but for those that belong to a member, and
// those that a server of this release would not start with.
func (e *Engine) adopt(f *conf.File, theirs []Guc) error {
	for _, s := range theirs {
		if belongsToMember(s) || isManaged(s.Name) || !e.knows(s.Name) {
			continue
		}
		if err := f.Set(s.Name, s.Value); err != nil {
			return err
		}
	}
	return nil
}

// ownPlaces are parameters of a member that configuration sync carries over although
// they name its files. pgxc_node_name is not among them: a copy needs its source's, see nodeName.
var ownPlaces = [...]string{"data_directory", "config_file", "hba_file", "ident_file", "external_pid_file"} // read-only

// belongsToMember reports whether a setting is not for another member. A directory
// for logs below the data directory is each member's own by itself.
func belongsToMember(s Guc) bool {
	if s.Name == "log_directory" && !filepath.IsAbs(s.Value) {
		return false
	}
	return conf.IsMemberOwn(s.Name) || slices.Contains(ownPlaces[:], s.Name)
}
