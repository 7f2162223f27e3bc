// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
)

func TestPinSelectsProgramsAndWorkingVersion(t *testing.T) {
	m, ctx, start := primaryOf(t, "openGauss 5.0.3 92862"), t.Context(), ha.StartSpec{Mode: ha.StartPrimary}
	onlyOld := m.engine
	m.cfg.UpgradeHome = testDir(t)
	succeed(t, gaussdbsim.Imitate(m.cfg.UpgradeHome, shared.home, "openGauss 6.0.2 92974"))
	e := m.newEngine()
	for _, c := range []struct {
		pin     gausscatalog.Pin
		release string
	}{
		{gausscatalog.Pin{Programs: 92974, Working: 92862, Upgrading: true}, "6.0.2"},
		{gausscatalog.Pin{Programs: 92862, Working: 92862}, "5.0.3"},
		{gausscatalog.Pin{Programs: 92974, Working: 92974}, "6.0.2"},
	} {
		pin := func() (s gausscatalog.State) {
			request, _ := json.Marshal(gausscatalog.Request{Action: gausscatalog.SetPin, Pin: c.pin})
			answer, err := e.ServeUpgrade(ctx, request)
			succeed(t, errors.Join(err, json.Unmarshal(answer, &s)))
			return s
		}
		if s := pin(); s.FollowsPin() {
			t.Errorf("the server follows the pin before its restart: %+v", s)
		}
		succeed(t, errors.Join(e.CheckRestart(ctx), e.Stop(ctx, ha.StopFast), e.Start(ctx, start)))
		if s := pin(); !s.FollowsPin() || !strings.Contains(s.Running, c.release) || e.ServerRelease().String() != c.release {
			t.Errorf("the state after a restart is %+v with release %s, want %s", s, e.ServerRelease(), c.release)
		}
	}
	succeed(t, e.Stop(ctx, ha.StopFast))
	succeed(t, os.WriteFile(filepath.Join(m.cfg.DataDir, custody.HeldMarker), nil, 0o600))
	for action, refused := range map[gausscatalog.Action]bool{gausscatalog.Repair: true, gausscatalog.Convert: true, gausscatalog.Unconvert: false} {
		request, _ := json.Marshal(gausscatalog.Request{Action: action})
		if _, err := e.ServeUpgrade(ctx, request); strings.Contains(fmt.Sprint(err), custody.HeldUncompared.String()) != refused {
			t.Errorf("%s on a held member = %v, want it refused because of the hold: %t", action, err, refused)
		}
	}
	if err := onlyOld.CheckRestart(ctx); !errors.Is(err, ha.ErrWouldNotStart) {
		t.Errorf("CheckRestart with the old programs = %v, want ErrWouldNotStart", err)
	}
	if err := onlyOld.Start(ctx, start); !strings.Contains(fmt.Sprint(err), "needs programs with catalog version 92974") {
		t.Errorf("Start with the old programs = %v, want a refusal", err)
	}
}
