// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/engine/commitmode"
)

func TestExtremeRTOByRelease(t *testing.T) {
	for release, refused := range map[string]bool{"openGauss 5.0.3 92862": true, "openGauss-lite 6.0.2 92974": true, "openGauss 6.0.5 92980": false} {
		t.Run(release, func(t *testing.T) {
			const name = "recovery_parse_workers"
			m, ctx := primaryOf(t, release), t.Context()
			if _, err := m.engine.Review(ctx, map[string]string{name: "2"}, nil, []string{name}); (err != nil) != refused {
				t.Errorf("Review = %v, want a refusal: %t", err, refused)
			}
			if err := conf.Edit(ctx, m.path("postgresql.conf"), func(f *conf.File) error { return f.Set(name, "2") }); err != nil {
				t.Fatal(err)
			}
			if why := m.engine.AdoptionConflict(); (why != "") != refused {
				t.Errorf("AdoptionConflict = %q, want a refusal: %t", why, refused)
			}
			if err := m.engine.CheckRestart(ctx); errors.Is(err, ha.ErrWouldNotStart) != refused {
				t.Errorf("CheckRestart = %v, want a refusal: %t", err, refused)
			}
			if _, err := m.engine.SetParameters(ctx, map[string]string{name: "1"}); err != nil {
				t.Errorf("cannot turn extreme RTO off: %v", err)
			}
		})
	}
}

func TestCommitModeByRelease(t *testing.T) {
	for release, want := range map[string]string{"openGauss 2.1.0 92421": "on", "openGauss 3.0.0 92605": "local"} {
		t.Run(release, func(t *testing.T) {
			m, ctx := primaryOf(t, release), t.Context()
			conn, err := m.connect(ctx)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close(ctx)
			var got string
			if err := errors.Join(commitmode.Lower(ctx, conn.PgConn(), commitmode.Local), conn.QueryRow(ctx, "SHOW synchronous_commit").Scan(&got)); err != nil || got != want {
				t.Errorf("synchronous_commit = %q, %v; want %q", got, err, want)
			}
			if err := m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}); err != nil {
				t.Fatal(err)
			}
			o, err := m.engine.Observe(ctx)
			if _, warns := o.Warnings.Get(ha.AlarmUnsafeSetting); err != nil || warns != (want == "on") {
				t.Errorf("warnings = %v, %v; want unsafe-setting only on 2.1", o.Warnings, err)
			}
		})
	}
}
