// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

func (c *Config) sharesStorage() bool {
	return c.product().gauss && c.Settings.Arbitration == ha.ArbitrationStorage
}

// storage checks the keys that shared storage requires or excludes.
func (k *checker) storage() {
	c := k.c
	given := differences(&Config{}, c)
	if !c.sharesStorage() {
		for _, key := range given {
			k.add(strings.HasPrefix(key, "storage."), key, "requires engine opengauss and settings.arbitration shared storage")
		}
		return
	}
	home := c.Storage.DSSHome
	k.add(home == "", "storage.dssHome", missing)
	k.add(home != "" && !filepath.IsAbs(home), "storage.dssHome", "%q: want an absolute path", home)
}

func (c *Config) storageWarnings() []*Problem {
	if !c.Storage.PlainFiles || len(c.Storage.Fence.Run) > 0 || c.Fence.enabled() {
		return nil
	}
	return []*Problem{c.origin.problem("storage.plainFiles", "without fence.hosts or storage.fence, no member takes over when a host fails")}
}

// sharedEngine adapts the engine for shared storage to [Engine].
type sharedEngine struct {
	*opengauss.SharedEngine
	cfg      opengauss.SharedConfig
	database *poolDatabase // nil if the release has no backups
	copy     *poolCopy     // nil unless the pool is filled from another one
	shadowed atomic.Bool   // the instance still belongs to CM
}

// sharedConfig extends the engine's configuration for shared storage.
func (c *Config) sharedConfig(db opengauss.Config) (opengauss.SharedConfig, error) {
	in, err := opengauss.FindInstallation(db.Home)
	if err != nil {
		return opengauss.SharedConfig{}, c.origin.problem("server.programs", "%v", err)
	}
	db.Home = in.Home
	db.OtherCluster = c.Replication.OtherCluster // with only standbyOf, package respool has paired the pools
	cfg := opengauss.SharedConfig{
		Config: db, Unfenced: c.Storage.PlainFiles,
		DSS: dss.Cmd{Path: filepath.Join(in.Home, "bin", "dsscmd"), Home: filepath.Clean(c.Storage.DSSHome)},
	}
	inst, err := dss.OpenInst(dss.InstPath(cfg.DSS.Home))
	if err == nil {
		cfg.Instance, err = inst.InstanceID()
	}
	if err != nil {
		return opengauss.SharedConfig{}, c.origin.problem("storage.dssHome", "%v", err)
	}
	if c.TLS.enabled() {
		cfg.CertFile = c.issuedFile()
	}
	if c.SharedStorage != nil {
		c.SharedStorage(&cfg)
	}
	return cfg, nil
}

// fenceProgram is the [ha.Fencer] that runs storage.fence.
type fenceProgram struct {
	program   Program
	variables []string // those that every program gets
}

func (fenceProgram) Level() ha.FenceLevel { return ha.FenceDevice }

func (f fenceProgram) Fence(ctx context.Context, info ha.FenceInfo) error {
	return f.program.run(ctx, DefaultHookLimit, nil, slices.Concat(f.variables, []string{"GAUSSKIT_TARGET=" + string(info.Old)})...)
}
