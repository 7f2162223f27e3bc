// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/othermanager"
)

// otherManager remembers which other HA tool has a session on the server.
type otherManager struct {
	name    atomic.Pointer[string]
	managed atomic.Bool // the engine has run the server
	saved   atomic.Bool // the settings are recorded for a hand-back
}

// observeOtherManager reports a session of CM. An adoption or take-over needs a current answer, so
// the server is queried each time until it is managed. Afterwards the inspection's result suffices.
func (mo *monitor) observeOtherManager(ctx context.Context, o *ha.Observation) {
	if !mo.other.managed.Load() {
		if mo.conf.IsUnmanaged() {
			mo.findOtherManager(ctx)
			if !mo.other.saved.Load() {
				mo.other.saved.Store(mo.conf.RecordOriginal(isManaged) == nil) // the run directory may not exist yet
			}
		} else {
			mo.other.managed.Store(true)
		}
	}
	if name := mo.other.name.Load(); name != nil {
		o.OtherManager = *name
	}
}

// findOtherManager updates mo.other. If the query fails, the previous result remains.
func (mo *monitor) findOtherManager(ctx context.Context) {
	rows, err := mo.watch.probeQuery(ctx, "SELECT application_name FROM pg_stat_activity WHERE application_name = 'cm_agent'")
	if err != nil {
		return
	}
	var applications []string
	for _, row := range slices.Concat(rows...) {
		applications = append(applications, row.Field("application_name"))
	}
	name := othermanager.Of(applications...)
	mo.other.name.Store(&name)
}
