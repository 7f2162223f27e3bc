// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
)

// primaryOf starts a primary of a simulated release.
func primaryOf(t *testing.T, release string) *member {
	t.Helper()
	m := newMembers(t, 2)[0]
	if !shared.simulated {
		t.Skip("needs the simulated server")
	}
	m.cfg.Home = testDir(t)
	m.install(release)
	m = newMember(t, m.cfg)
	if err := m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *member) install(release string) {
	m.t.Helper()
	if err := gaussdbsim.Imitate(m.cfg.Home, shared.home, release); err != nil {
		m.t.Fatal(err)
	}
}

func TestProgramsReportTheirCatalogVersion(t *testing.T) {
	e := newMembers(t, 1)[0].engine
	if err := e.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	if running, installed, err := e.CatalogVersions(t.Context()); err != nil || running == 0 || running != installed {
		t.Errorf("CatalogVersions = %d, %d, %v; want one version twice", running, installed, err)
	}
}

func TestOtherCatalogsBlockOnlyAPlannedRestart(t *testing.T) {
	m, ctx, start := primaryOf(t, "openGauss 5.0.0 92848"), t.Context(), ha.StartSpec{Mode: ha.StartPrimary}
	marker := m.cfg.DataDir + ".run/" + gsdata.CatalogMarker
	await(t, "the record of the catalog version", func() bool {
		_, err := m.engine.Observe(ctx)
		_, missing := os.Stat(marker)
		return err == nil && missing == nil
	})
	if err := m.engine.CheckRestart(ctx); err != nil {
		t.Fatal(err)
	}
	m.install("openGauss 5.0.3 92862")
	if running, installed, err := m.engine.CatalogVersions(ctx); running != 92848 || installed != 92862 {
		t.Errorf("CatalogVersions = %d, %d, %v; want 92848, 92862", running, installed, err)
	}
	if _, raised := m.engine.Rehearse(ctx, nil).Get(readiness.RejoinBlocked); !raised {
		t.Error("the rehearsal does not report the installed programs")
	}
	if err := m.engine.CheckRestart(ctx); !errors.Is(err, ha.ErrWouldNotStart) {
		t.Errorf("CheckRestart = %v, want ErrWouldNotStart", err)
	}
	if err := errors.Join(m.engine.Start(ctx, start), m.engine.Stop(ctx, ha.StopFast)); err != nil {
		t.Fatalf("cannot adopt and stop the running server: %v", err)
	}
	if err := m.engine.Start(ctx, start); err != nil {
		t.Fatalf("the record blocks a start: %v", err)
	}
	awaitWarning := func(what string, want bool) {
		t.Helper()
		await(t, what, func() bool {
			o, err := m.engine.Observe(ctx)
			_, raised := o.Warnings.Get(readiness.CatalogMismatch)
			_, missing := os.Stat(marker)
			return err == nil && missing == nil && raised == want
		})
	}
	awaitWarning("the warning about the catalogs", true)
	for _, release := range []string{"openGauss 5.0.0 92848", "openGauss 5.0.3 92862"} {
		m.install(release)
		if err := m.engine.CheckRestart(ctx); err != nil {
			t.Errorf("CheckRestart with %s, which has run before: %v", release, err)
		}
	}
	succeed(t, os.Remove(marker))
	awaitWarning("the end of the warning", false)

	succeed(t, m.engine.Stop(ctx, ha.StopFast))
	m.install("openGauss 5.0.0 92848")
	if err := m.newEngine().CheckRestart(ctx); !errors.Is(err, ha.ErrWouldNotStart) {
		t.Errorf("CheckRestart before a downgrade = %v, want ErrWouldNotStart", err)
	}
	succeed(t, os.Chtimes(m.cfg.DataDir+"/PG_VERSION", time.Time{}, time.Now().Add(time.Hour)))
	if err := m.newEngine().CheckRestart(ctx); err != nil {
		t.Errorf("CheckRestart after a restore: %v; want no error", err)
	}
}
