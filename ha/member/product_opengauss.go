// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/member/internal/serverlog"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/startcheck"
)

func gaussProduct() product {
	return product{
		name: "openGauss", defaultUser: "omm", gauss: true,
		ports: 2, // the second is for replication

		copiesInClearText: true, needsWALLimit: true, splitsCommands: true, toolsNeedVariables: true, trustsLoopback: true,

		engineType: (*opengauss.Engine)(nil),
		newEngine:  newGauss,
		backups:    backup.OpenGauss{},

		validate: (*checker).gaussKeys,
		check:    (*checker).gaussHost,
		warnings: (*Config).gaussWarnings,

		loginName:    gaussSuperuser,
		socketDir:    localHost.gaussSocketDir,
		findPrograms: findGauss,
		client:       sqlClient.gsql,
		rootCert:     (*Config).trustedFile,
		logFiles:     func(dataDir string) func() []string { return (&serverlog.GaussFiles{DataDir: dataDir}).Current },

		handBack: handBackTarget{refusal: unfitForCM, steps: stepsForCM, words: syncWordsForCM},
	}
}

// sharedProduct is openGauss on shared storage.
func sharedProduct() product {
	p := gaussProduct()
	p.engineType = (*sharedEngine)(nil)
	p.newEngine = newShared
	p.backups = backup.SharedStorage{}
	p.copiesInClearText = false // it copies nothing
	return p
}

// completeGauss adds the secrets and the programs to the engine's configuration.
func (c *Config) completeGauss(v engineValues) (cfg opengauss.Config, err error) {
	cfg = c.opengauss()
	if cfg.Env, err = readEnv[opengauss.Secret](c.host()); err != nil {
		return cfg, err
	}
	cfg.Password = opengauss.Secret(v.password)
	cfg.Logger = v.log
	cfg.Restore = v.restore
	cfg.Parameters = v.Parameters
	cfg.Access = v.Access
	cfg.StartHook = v.startHook
	cfg.RejoinHook = v.rejoinHook
	if ring := c.ring; ring != nil {
		cfg.ChoosePassword = func(rejected opengauss.Secret) opengauss.Secret {
			return opengauss.Secret(ring.Choose(string(rejected)))
		}
	}
	if !c.Setup.isZero() {
		cfg.Setup = c.databaseSetup().gaussScripts
	}
	c.addGaussPrograms(&cfg)
	if c.OpenGauss != nil {
		c.OpenGauss(&cfg)
	}
	return cfg, nil
}

func newGauss(c *Config, v engineValues) (Engine, error) {
	cfg, err := c.completeGauss(v)
	if err != nil {
		return nil, err
	}
	e, err := opengauss.New(cfg)
	if err != nil {
		return nil, c.machineProblems(err)
	}
	return e, nil
}

func newShared(c *Config, v engineValues) (Engine, error) {
	cfg, err := c.completeGauss(v)
	if err != nil {
		return nil, err
	}
	shared, err := c.sharedConfig(cfg)
	if err != nil {
		return nil, err
	}
	e, err := opengauss.NewShared(shared)
	if err != nil {
		return nil, c.machineProblems(err)
	}
	adapted, err := c.newSharedEngine(e, shared)
	if err != nil {
		return nil, err
	}
	return adapted, nil
}

func (k *checker) gaussKeys(c *Config) {
	k.baseRelease()
	k.compatibility()
	k.unsupportedKeys()
	for i, d := range c.Setup.Databases {
		k.add(!gaussName(d.Name, "_$"), fmt.Sprintf("setup.databases[%d].name", i),
			"%q: openGauss allows only letters, digits, _ and $, and a name cannot start with a digit or $", d.Name)
	}
	for i, r := range c.Setup.Roles {
		k.add(!gaussName(r.Name, "_$#"), fmt.Sprintf("setup.roles[%d].name", i),
			"%q: openGauss allows only letters, digits, _, $ and #, and a name cannot start with a digit or $", r.Name)
		for j, o := range r.Options {
			k.add(strings.HasSuffix(strings.ToLower(o), "bypassrls"), fmt.Sprintf("setup.roles[%d].options[%d]", i, j),
				"%q: openGauss does not support this option", o)
		}
	}
	cfg := c.opengauss()
	k.take(startcheck.WithoutDoubts(cfg.Validate()), engineKeys) // the engine has the server decide those
}

func gaussSuperuser(h localHost) string {
	as, _ := h.account() // without a name, the client uses that of the current user
	return as.Name
}

func findGauss(ctx context.Context, h localHost, as engine.Account) (bin string, env []string, err error) {
	in, err := h.gaussInstallation(ctx, as)
	return filepath.Join(in.Home, "bin"), []string{"GAUSSHOME=" + in.Home, "LD_LIBRARY_PATH=" + filepath.Join(in.Home, "lib")}, err
}
