// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestPromotionCarriesTheTimeline verifies that the timeline of package ha is stored as the
// server's term, and that it persists.
func TestPromotionCarriesTheTimeline(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	ctx := t.Context()
	if err := c[0].engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if err := c[1].engine.Promote(ctx, ha.PromoteSpec{Term: 2, Timeline: 500}); err != nil {
		t.Fatal(err)
	}
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: c[1].Upstream()}); err != nil {
		t.Fatal(err)
	}
	if err := c[1].Write(ctx, "a"); err != nil {
		t.Fatal(err)
	}
	await(t, "the term at the standby", func() bool {
		o, err := c[0].engine.Observe(ctx)
		return err == nil && o.Timeline == 500
	})
	if err := c[1].engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if o, err := c[1].engine.Observe(ctx); err != nil || o.Timeline != 500 || !o.Clean {
		t.Errorf("stopped: %+v, %v; want a clean stop in term 500", o, err)
	}
}

// TestConfigurationIsKept verifies that settings that the engine does not manage are preserved, and
// that settings that would prevent a start are detected beforehand.
func TestConfigurationIsKept(t *testing.T) {
	c := newMembers(t, 1)
	ctx := t.Context()
	path := filepath.Join(c[0].cfg.DataDir, "postgresql.conf")
	if err := conf.Edit(ctx, path, func(f *conf.File) error { return f.Set("checkpoint_timeout", "7min") }); err != nil {
		t.Fatal(err)
	}
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	f, err := conf.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if s, ok := f.Get("checkpoint_timeout"); !ok || s.Value != "7min" {
		t.Errorf("checkpoint_timeout = %+v, %v; want 7min", s, ok)
	}
	if s, ok := f.Get("application_name"); !ok || s.Value != string(c[0].cfg.Member) {
		t.Errorf("application_name = %+v, %v; want %s", s, ok, c[0].cfg.Member)
	}
	if err := c[0].engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	if err := conf.Edit(ctx, path, func(f *conf.File) error { return f.Set("no_such_parameter", "1") }); err != nil {
		t.Fatal(err)
	}
	if err := c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err == nil || !strings.Contains(err.Error(), "no_such_parameter") {
		t.Errorf("start: %v; want an error with \"no_such_parameter\"", err)
	}
	if o, err := c[0].engine.Observe(ctx); err != nil || o.Running {
		t.Errorf("Observe after the failed start = %+v, %v; want a stopped server", o, err)
	}
}
