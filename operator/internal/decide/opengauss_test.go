// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
)

func TestUpgradeOfOpenGauss(t *testing.T) {
	database := api.Installation{Created: true, Configured: true, Engine: api.OpenGauss, Image: api.Image{Name: "old", Major: "5.0"}}
	if _, err := decide.Accept(database, api.Image{Name: "older", Major: "3.1"}, ""); err == nil {
		t.Error("Accept of an older series succeeded, want an error")
	}
	database, err := decide.Accept(database, api.Image{Name: "new", Major: "5.0", Since: metav1.Unix(100, 0)}, "")
	if err != nil || database.Next == nil {
		t.Fatalf("Accept of a patch release = %+v, %v; want an upgrade", database, err)
	}
	for _, c := range []struct {
		phase     upgrade.Phase
		release   decide.Release
		want      string
		canCancel bool
	}{
		{"", decide.Release{Image: "new"}, "Upgrading 0", true},
		{"", decide.Release{Image: "new", Verified: true}, "FinishingUpgrade 0", true}, // the same catalog version
		{upgrade.Preparing, decide.Release{Image: "new", Commit: "new"}, "Upgrading 0", false},
		{upgrade.Uncommitted, decide.Release{Image: "new", Commit: "old", Verified: true}, "Waiting 0", false},
		{upgrade.Uncommitted, decide.Release{Image: "new", Commit: "new"}, "CommittingUpgrade 0", false},
		{upgrade.Uncommitted, decide.Release{Image: "old", Commit: "new"}, "UndoingUpgrade 0", false},
		{upgrade.Undoing, decide.Release{Image: "new"}, "Upgrading 0", false},
		{upgrade.Undone, decide.Release{Image: "new", Verified: true}, "UpgradeUndone 0", true},
		{upgrade.Committed, decide.Release{Image: "old", Verified: true}, "Upgrading 0", false},
		{upgrade.Done, decide.Release{Image: "old"}, "Upgrading 0", false},
		{upgrade.Done, decide.Release{Image: "new", Verified: true}, "FinishingUpgrade 0", false},
	} {
		v := healthy(3)
		v.Database, v.Release, v.Store.Upgrade = database, c.release, upgrade.Record{Phase: c.phase, From: 92848, To: 92862, Began: time.Unix(101, 0)}
		if got, canCancel := next(v), decide.CanCancelUpgrade(database, v.Store); got != c.want || canCancel != c.canCancel {
			t.Errorf("the next step is %q, and CanCancelUpgrade = %v; want %+v", got, canCancel, c)
		}
	}
}
