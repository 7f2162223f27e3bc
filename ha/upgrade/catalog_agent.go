// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/exchange"
)

// cataloger is an [Engine] whose minor releases can change the system catalogs.
type cataloger interface {
	CatalogVersions(ctx context.Context) (running, installed int, err error)
}

// readVersions answers a check for a minor upgrade. The agent refuses other catalogs itself, because an older client does not.
func (a *agent) readVersions(ctx context.Context, q *check) (err error) {
	q.Running, q.Installed, err = a.Engine.Versions(ctx)
	c, ok := a.Engine.(cataloger)
	if err != nil || !ok {
		return err
	}
	if q.RunningCatalog, q.InstalledCatalog, err = c.CatalogVersions(ctx); err != nil {
		return err
	}
	return q.checkCatalogs()
}

// checkCatalogs returns an error if replacing the programs could leave the database with another release's catalogs.
func (q check) checkCatalogs() error {
	const advice = "a restart alone would leave the old catalogs (see docs/opengauss/upgrade.md#limits)"
	releaseOf := func(version string) string {
		name, _, _ := strings.Cut(strings.ToLower(version), " build")
		return name
	}
	switch {
	case q.InstalledCatalog != 0 && q.InstalledCatalog != q.RunningCatalog:
		return fmt.Errorf("the server runs with catalog version %d, but %s has %d; %s", q.RunningCatalog, q.Installed, q.InstalledCatalog, advice)
	case q.InstalledCatalog != 0, releaseOf(q.Running) == releaseOf(q.Installed):
	case q.RunningCatalog != 0:
		return fmt.Errorf("%s does not report its catalog version; %s", q.Installed, advice)
	case strings.HasPrefix(q.Running, "openGauss"):
		return fmt.Errorf("the manager cannot compare the catalogs of %s and %s; upgrade gausskit first", q.Running, q.Installed)
	}
	return nil
}

// catalogUpgrader is an [Engine] that can upgrade the system catalogs; see package gausscatalog.
type catalogUpgrader interface {
	ServeUpgrade(ctx context.Context, request []byte) (answer []byte, err error)
}

var errOvertaken = errors.New("another command has changed the upgrade")

// serveCatalogs passes a request to the engine, and cancels it when the upgrade's record changes.
func (a *agent) serveCatalogs(ctx context.Context, s state, q *check) error {
	engine, ok := a.Engine.(catalogUpgrader)
	if !ok {
		return nil
	}
	if q.Phase != "" && q.Phase != s.catalogs.Phase {
		return errOvertaken
	}
	record, _ := s.entries.Get(a.catalogKey())
	return exchange.WhileUnchanged(ctx, a.store, a.catalogKey(), record.Modified, func(ctx context.Context) (err error) {
		if q.Answer, err = engine.ServeUpgrade(ctx, q.Request); err != nil && ctx.Err() != nil {
			return errOvertaken
		}
		return err
	})
}

// request sends a request to the members' engines, which serve it only in the given phase. Without a phase, the
// result is nil if an engine or its manager cannot upgrade the catalogs.
func (r records) request(ctx context.Context, members []ha.MemberID, phase Phase, request gausscatalog.Request) (survey, error) {
	text, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	answers, err := r.send(ctx, members, check{Request: text, Phase: phase})
	if err != nil {
		return nil, err
	}
	v, unable := survey{}, ha.MemberID("")
	for _, q := range answers {
		var s gausscatalog.State
		if json.Unmarshal(q.Answer, &s) != nil || len(s.Installed) == 0 {
			unable = q.Member
		}
		v[q.Member] = s
	}
	switch needed := phase != "" || v.any(func(s gausscatalog.State) bool { return len(s.Installed) > 1 }); {
	case unable == "":
		return v, nil
	case needed:
		return nil, refuse("the manager of %s cannot upgrade the catalogs; upgrade gausskit first", unable)
	}
	return nil, nil
}
