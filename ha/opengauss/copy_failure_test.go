// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestFailedCopyNamesItsCause(t *testing.T) {
	c, ctx := realMembers(t, 2, nil), t.Context()
	primary, standby := c[0], c[1]
	c.pair(t)
	// In its next start, the standby may exit at the creation of the tablespace. That must not prevent a requested copy.
	noError(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}), standby.engine.Stop(ctx, ha.StopFast))
	fails := func(want string) {
		t.Helper()
		err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "GS_CLUSTER_NAME") {
			t.Errorf("Rejoin = %v, want %q as the cause", err, want)
		}
		t.Log(err)
	}

	data, err := os.Stat(primary.cfg.DataDir)
	noError(t, err)
	owner, volume := ownerOf(data), filepath.Join(filepath.Dir(primary.cfg.DataDir), "volume")
	noError(t, os.Mkdir(volume, 0o700), os.Chown(volume, owner.UID, owner.GID))
	noError(t, primary.execute(ctx, "CREATE TABLESPACE cold LOCATION '"+volume+"/space'"))
	noError(t, os.Rename(volume, volume+".away"), os.WriteFile(volume, nil, 0o600)) // a file also stops root
	fails(volume + "/space of a tablespace is missing")
	noError(t, os.Remove(volume), os.Rename(volume+".away", volume))
	noError(t, primary.execute(ctx, "DROP TABLESPACE cold"))

	// A rule in pg_hba.conf cannot provoke the primary's refusal, because it trusts replication from its own address.
	noError(t, os.WriteFile(primary.path("unreadable"), []byte("text"), 0))
	fails(`could not open file "./unreadable": Permission denied`)
}
