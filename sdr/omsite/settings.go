// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/plan"
)

const (
	confFile = "postgresql.conf"
	hbaFile  = "pg_hba.conf"
)

// configuration reads a node's postgresql.conf.
func (s *Site) configuration(ctx context.Context, n *Node) (string, error) {
	text, ok, err := s.read(ctx, n, path.Join(n.Dir, confFile))
	if err == nil && !ok {
		err = fmt.Errorf("%s: directory %s has no %s", n.Name, n.Dir, confFile)
	}
	return string(text), err
}

// settingIn returns a parameter's value in a configuration, or nil if it is not set.
func settingIn(text, name string) *string {
	if set, ok := conf.Parse(confFile, text).Get(name); ok {
		return &set.Value
	}
	return nil
}

func same(a, b *string) bool { return a == b || a != nil && b != nil && *a == *b }

// set changes a node's settings with gs_guc and reloads its server. A nil value removes a setting.
// Before a setting is changed for the first time, its original value is saved in the relation
// record.
func (s *Site) set(ctx context.Context, n *Node, where func(*record) *map[string]map[string]*string, changes map[string]*string) error {
	text, err := s.configuration(ctx, n)
	if err != nil {
		return err
	}
	args := []string{"gs_guc", "set", "-Z", "datanode", "-D", n.Dir}
	old := map[string]*string{}
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		was, want := settingIn(text, name), changes[name]
		if same(was, want) {
			continue
		}
		old[name] = was
		if want == nil {
			args = append(args, "-c", name)
			continue
		}
		args = append(args, "-c", name+"="+spelling(name, *want))
	}
	if len(old) == 0 {
		return s.reload(ctx, n)
	}
	if where != nil {
		err := s.updateRecord(ctx, func(r *record) error {
			for name, value := range old {
				keepOriginal(where(r), n.Name, name, value)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if err := s.guc(ctx, n, args...); err != nil {
		return err
	}
	return s.reload(ctx, n)
}

// spelling returns a parameter's value as gs_guc must write it. gs_ddr compares the text of
// ss_disaster_mode in the file with "dorado" and "stream", so it does not recognize a quoted value.
func spelling(name, value string) string {
	if name == "ss_disaster_mode" {
		return value
	}
	return quote.Literal(value)
}

// guc runs gs_guc and retries if needed, because gs_guc refuses to write while the server is
// reading its configuration.
func (s *Site) guc(ctx context.Context, n *Node, args ...string) error {
	var failed error
	err := s.until(ctx, func(ctx context.Context) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, toolTimeout)
		defer cancel()
		var r plan.Result
		if r, failed = s.run(ctx, n, nil, args...); failed != nil || r.Exit == 0 {
			return "", nil
		}
		failed = exitError(n, args[0], r)
		if strings.Contains(string(r.Stdout)+string(r.Stderr), "transient error") {
			return failed.Error(), nil
		}
		return "", nil
	})
	return cmp.Or(failed, err)
}

// These functions select where the relation record saves the original values of settings.
func beforeRelation(r *record) *map[string]map[string]*string { return &r.Settings }

// restoreSettings restores the recorded values of the parameters, and then removes those values
// from the record.
func (s *Site) restoreSettings(ctx context.Context, where func(*record) *map[string]map[string]*string) error {
	r, err := s.load(ctx)
	if err != nil {
		return err
	}
	err = s.sequentially(ctx, func(ctx context.Context, n *Node) error { return s.set(ctx, n, nil, (*where(&r))[n.Name]) })
	if err != nil {
		return err
	}
	return s.updateRecord(ctx, func(r *record) error { *where(r) = nil; return nil })
}

// reload makes the server reload its configuration, if it is running.
func (s *Site) reload(ctx context.Context, n *Node) error {
	down, err := s.isDown(ctx, n)
	if err != nil || down {
		return err
	}
	_, err = s.must(ctx, n, nil, "gs_ctl", "reload", "-D", n.Dir)
	return err
}
