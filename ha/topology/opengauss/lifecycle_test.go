// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/plan"
)

func TestSourceWithAnEmptyTablespaceIsRefused(t *testing.T) {
	data, volume := t.TempDir(), t.TempDir()+"/a volume"
	driver := New(Config{Hosts: topology.Hosts{Executor: plan.Local{AnyHost: true}, Env: []string{"PATH=/usr/bin:/bin"}}})
	defer driver.Close()
	check := func(state string, setup error, intact bool) {
		t.Helper()
		if setup != nil {
			t.Fatalf("%s: cannot prepare the source: %v", state, setup)
		}
		err := driver.checkSource(t.Context(), topology.Member{Address: "127.0.0.1:1", DataDir: data})
		if intact != (err == nil) || (err != nil && !strings.Contains(err.Error(), volume)) {
			t.Errorf("with %s, the check returned %v; want success: %v, or else an error that names the volume", state, err, intact)
		}
	}
	check("no tablespace", os.Mkdir(data+"/pg_tblspc", 0o700), true)
	check("a missing mount point", os.Symlink(volume, data+"/pg_tblspc/16384"), false)
	check("an empty mount point", errors.Join(os.Mkdir(volume, 0o700), os.Mkdir(volume+"/lost+found", 0o700)), false)
	check("a mounted volume", os.Mkdir(volume+"/PG_9.2_201611171_dn", 0o700), true)
}
