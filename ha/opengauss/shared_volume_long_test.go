// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestSharedObserveReadsTheDatabase verifies that the engine finds the database in the volume group
// that postgresql.conf names, regardless of the group's position in the list.
func TestSharedObserveReadsTheDatabase(t *testing.T) {
	shared.prepare(t)
	home := t.TempDir()
	cfg := config("m1", filepath.Join(t.TempDir(), "data"), freePort(t), nil)
	cfg.Home = shared.home
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(home, "cfg"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		filepath.Join(home, "cfg", "dss_inst.ini"):    "INST_ID = 0\n",
		filepath.Join(home, "cfg", "dss_vg_conf.ini"): "log:" + filepath.Join(home, "none") + "\ndata:" + controlVolume(t) + "\n",
		filepath.Join(cfg.DataDir, "postgresql.conf"): "ss_dss_data_vg_name = '+data'\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e, err := opengauss.NewShared(opengauss.SharedConfig{Config: cfg, DSS: dss.Cmd{Path: filepath.Join(shared.home, "bin", "dsscmd"), Home: home}, Unfenced: true})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	if o, err := e.Observe(t.Context()); err != nil || o.SystemID != "578437695752307201" {
		t.Errorf("Observe = %+v, %v; want system ID 578437695752307201", o, err)
	}
}

// dualInstance returns an instance whose dssserver was configured for a standby cluster by the
// openGauss tools.
func dualInstance(t *testing.T, mode string) (*opengauss.SharedEngine, string) {
	t.Helper()
	shared.prepare(t)
	home := t.TempDir()
	cfg := config("m1", filepath.Join(t.TempDir(), "data"), freePort(t), nil)
	cfg.Home = shared.home
	for _, dir := range []string{cfg.DataDir, filepath.Join(home, "cfg")} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	inst := filepath.Join(home, "cfg", "dss_inst.ini")
	for name, text := range map[string]string{
		inst: "INST_ID = 0\n# by hand\nCLUSTER_RUN_MODE = cluster_standby\n",
		filepath.Join(cfg.DataDir, "postgresql.conf"): mode,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e, err := opengauss.NewShared(opengauss.SharedConfig{Config: cfg, DSS: dss.Cmd{Path: filepath.Join(shared.home, "bin", "dsscmd"), Home: home}, Unfenced: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e, inst
}

// TestStandbyStorageWithUnreadableWAL verifies that the engine recognizes a standby cluster's
// storage even if the end of its WAL cannot be read. Otherwise it would be mistaken for the storage
// of a primary cluster.
func TestStandbyStorageWithUnreadableWAL(t *testing.T) {
	e, _ := dualInstance(t, "ss_disaster_mode = stream\n")
	e.OfStandbyClusterWithoutLog()
	o, err := e.Observe(t.Context())
	if err != nil || o.SystemID != "7" || !o.Storage.Follows || o.Storage.Together != 2 || !strings.Contains(o.Problem, "the end of the log") {
		t.Errorf("Observe = %+v with storage %+v, %v; want system 7 following with 2 instances, and a problem about the end of the log", o, o.Storage, err)
	}
}

// TestSharedStandbySiteIsNotStarted covers storage that the openGauss tools configured to follow
// another cluster. Starting a server in primary-cluster mode would make the storage writable, so
// the engine refuses until the managers have adopted and promoted the cluster.
func TestSharedStandbySiteIsNotStarted(t *testing.T) {
	for _, mode := range []string{"", "ss_disaster_mode = dorado\n", "SS_Disaster_Mode = 'Dorado'\r\n"} {
		e, inst := dualInstance(t, mode)
		if _, err := e.SetRunMode(false); err == nil || !strings.Contains(err.Error(), "CLUSTER_RUN_MODE cluster_standby") {
			t.Errorf("SetRunMode with %q = %v, want an error that names CLUSTER_RUN_MODE cluster_standby", mode, err)
		}
		if mode == "" {
			if _, err := e.SetRunMode(true); err == nil || !strings.Contains(err.Error(), "ss_disaster_mode") {
				t.Errorf("a server that knows no second cluster: %v", err)
			}
			continue
		}
		for _, step := range []struct {
			following bool
			flag, dss string
		}{
			{true, "cluster_standby", "cluster_standby"},
			{false, "cluster_primary", "cluster_primary"},
			{true, "cluster_standby", "cluster_standby"},
			{true, "cluster_standby", "cluster_standby"},
			{false, "cluster_primary", "cluster_primary"},
		} {
			flag, err := e.SetRunMode(step.following)
			text, rerr := os.ReadFile(inst)
			if err := errors.Join(err, rerr); err != nil || flag != step.flag || !strings.Contains(string(text), "# by hand\nCLUSTER_RUN_MODE = "+step.dss+"\n") {
				t.Errorf("%q, following %v: %q, %v\n%s\nwant the flag %v, and CLUSTER_RUN_MODE = %s below the comment",
					mode, step.following, flag, err, text, step.flag, step.dss)
			}
		}
	}
}
