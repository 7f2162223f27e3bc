// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"maps"
	"math"
	"path"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
)

// The server does not report which settings require a restart. Its pg_settings has no such column,
// and a reload only logs "cannot be changed without restarting" (guc.cpp). The engine therefore
// compares the file with the running values of the parameters that need a restart.

// settingsQuery selects the parameters that need a restart. Values are in the parameter's unit,
// without a suffix.
const settingsQuery = "SELECT name, setting, unit, vartype, source, boot_val FROM pg_settings WHERE context = 'postmaster'"

// restartCheck caches the result of the last check for settings that require a restart. The result
// is valid until the server process or the configuration files change.
type restartCheck struct {
	mu     sync.Mutex
	pid    int
	files  gsconf.Stamp
	own    map[string]string // the result of rewritten
	names  []string          // parameters that require a restart
	locks  locks
	theirs bool // the configuration belongs to a disaster recovery standby cluster
	err    error
}

// pendingRestart returns the parameters whose value in the file differs from the running value and
// can change only at a restart.
func (mc *managedConfig) pendingRestart(ctx context.Context, pid int) ([]string, error) {
	k := &mc.restart
	k.mu.Lock()
	defer k.mu.Unlock()
	own := mc.rewritten()
	if k.pid == pid && k.files.IsCurrent() && maps.Equal(own, k.own) {
		return k.names, k.err
	}
	c, files, broken := mc.conf.LoadStamped()
	if c == nil {
		return nil, broken
	}
	all, err := mc.watch.probeQuery(ctx, settingsQuery)
	if err != nil {
		return nil, err
	}
	if len(all) != 1 {
		return nil, fmt.Errorf("%w: pg_settings: unexpected number of results (%d)", ErrFormat, len(all))
	}
	next := mc.atNextStart(c, own)
	k.names = waiting(next, all[0])
	k.pid = pid
	k.files = files
	k.own = own
	k.err = broken
	k.locks = locksOf(next, all[0])
	mode, _ := gsconf.StandbyMode(c)
	k.theirs = mode != ""
	return k.names, k.err
}

// atNextStart returns the settings that a start would give the server. The own argument is the result of rewritten.
func (mc *managedConfig) atNextStart(c *conf.Config, own map[string]string) conf.Settings {
	if own == nil {
		return c.Effective()
	}
	if f, err := mc.conf.Open(); err == nil { // the leader's file may still set a parameter that this member has dropped
		gsconf.EndOverrides(f, own, nil)
		if edited, _ := gsconf.WithIncludes(f); edited != nil {
			c = edited
		}
	}
	next := c.Effective()
	maps.Copy(next, own)
	return next
}

// rewritten returns the values that the next start writes over those in the file, on a member of a DCF group.
// The file of such a member does not show them, because the leader copies most of its own to the followers.
func (mc *managedConfig) rewritten() map[string]string {
	if !mc.cfg.DCF {
		return nil
	}
	own, err := mc.isolatedValues(mc.parameters())
	if err != nil {
		return nil // the next start reports that
	}
	own["unix_socket_directory"] = mc.cfg.RunDir
	return own
}

// waiting returns the parameters whose value in the file differs from the running value in the rows
// of settingsQuery. It skips values that came from the command line or that the server chose
// itself, because the file cannot override them.
func waiting(file conf.Settings, rows []Row) (names []string) {
	for _, row := range rows {
		name, has := row.Field("name"), row.Field("setting")
		source := row.Field("source")
		if source != "configuration file" && source != "default" {
			continue
		}
		if name == dcf.ParamConfig {
			continue // DCF reads it only at a node's first start, and then keeps its own list (metadata.c: md_init)
		}
		text, set := file[strings.ToLower(name)]
		if !set && source == "default" {
			continue // the server may have computed the value, as it does for some directories
		}
		if !set {
			text = row.Field("boot_val")
		}
		p := paramOf(row)
		is, err := p.Parse(has)
		want, werr := p.Parse(text)
		if err != nil || werr != nil {
			continue // CheckRestart reports values that prevent the server from starting
		}
		if is != want && (p.Kind != conf.KindText || !samePath(has, text)) {
			names = append(names, name)
		}
	}
	return names
}

// paramOf builds the description of a parameter from a row of settingsQuery.
func paramOf(row Row) conf.Param {
	p, ok := conf.ParamByName(row.Field("name"))
	if ok && p.Kind != conf.KindEnum {
		return p
	}
	p = conf.Param{Name: row.Field("name"), Kind: conf.KindText, Min: math.MinInt64, Max: math.MaxInt64}
	switch row.Field("vartype") {
	case "bool":
		p.Kind = conf.KindBool
	case "integer", "int64":
		p.Kind = conf.KindInt
	case "real":
		p.Kind = conf.KindReal
		p.Min = -math.MaxFloat64
		p.Max = math.MaxFloat64
	}
	for u := conf.UnitKB; u <= conf.UnitSecond; u++ {
		if u.String() == row.Field("unit") {
			p.Unit = u
		}
	}
	return p
}

// samePath reports whether two values are equal when letter case and path normalization are
// ignored. The server ignores case in enums and normalizes paths.
func samePath(a, b string) bool {
	if strings.HasPrefix(a, "/") && strings.HasPrefix(b, "/") {
		return path.Clean(a) == path.Clean(b)
	}
	return strings.EqualFold(a, b)
}

// ofOtherTool reports whether the files last read belong to a disaster recovery standby cluster.
func (k *restartCheck) ofOtherTool() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.theirs
}
