// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

// catalogEngine reports the versions of an answer.
type catalogEngine struct{ check }

func (e catalogEngine) Versions(context.Context) (string, string, error) {
	return e.Running, e.Installed, nil
}

func (e catalogEngine) CatalogVersions(context.Context) (int, int, error) {
	return e.RunningCatalog, e.InstalledCatalog, nil
}

func TestOtherCatalogsAreRefused(t *testing.T) {
	for _, c := range []struct {
		running, installed string
		has, needs         int
		want               string
	}{
		{"openGauss 5.0.0 build a", "openGauss 5.0.3 build b", 92848, 92862, "catalog version 92848"},
		{"openGauss 5.0.3 build b", "openGauss 5.0.0 build a", 92862, 92848, "catalog version 92862"},
		{"openGauss 7.0.0-RC2 build a", "openGauss 7.0.0-RC2 build b", 93059, 93060, "catalog version 93059"},
		{"MogDB 5.0.6 build a", "MogDB 5.0.7 build b", 92848, 0, "does not report"},
		{"openGauss 7.0.0-RC1 build a", "openGauss 7.0.0-RC2 build b", 0, 0, "upgrade gausskit first"},
		{"openGauss 3.0.0 build a", "openGauss 3.0.1 build b", 92605, 92605, "<nil>"},
		{"openGauss 5.0.3 build a", "openGauss 5.0.3 BUILD a", 92862, 0, "<nil>"},
		{"PostgreSQL 15.1", "PostgreSQL 15.2", 0, 0, "<nil>"},
	} {
		q := check{Member: "m1", Running: c.running, Installed: c.installed, RunningCatalog: c.has, InstalledCatalog: c.needs}
		if _, _, err := outdated([]check{q}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("the client's result for %+v is %v", c, err)
		}
		a := agent{Agent: Agent{Engine: catalogEngine{q}}}
		if err := a.readVersions(t.Context(), &check{}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("the agent's result for %+v is %v", c, err)
		}
	}
}
