// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

const poolSetup = `setup:
  roles: [{name: app, password: {file: %s}}]
  databases: [{name: orders, owner: app}]
`

// createPool creates two members on shared storage and a witness with "gausskit init --storage-trial", and moves them to
// the hosts. The volumes are plain files, which keep their data in a power loss, as an array does.
func (c *cluster) createPool() {
	base := c.Path("pool")
	c.MustRun(exec.Command(c.Program, "init", "--storage-trial", base, "--programs", c.programs, "--cluster", "orders", "--timing", "balanced"))
	m1, m2, third := c.hosts[0], c.hosts[1], c.hosts[2]
	c.Engine = fixture.OpenGauss
	c.Tables = fixture.Tables{Database: "orders", SharedStorage: true, OneDatabase: true}
	c.MustRun(exec.Command("install", "-d", c.Path("secrets")))
	c.WriteFile(c.Path("secrets/app-password"), "Of_the_app1\n", 0o644)
	move := strings.NewReplacer(
		"m1=127.0.0.1:7379", "m1="+m1.Addr, "m2=127.0.0.1:7479", "m2="+m2.Addr, "witness=127.0.0.1:7579", "m3="+third.Addr, "name: witness", "name: m3",
		"127.0.0.1:5432", m1.Address(), "127.0.0.1:5532", m2.Address(), "127.0.0.1:8008", m1.Addr+":8008", "127.0.0.1:8009", m2.Addr+":8008",
		"0:127.0.0.1:", "0:"+m1.Addr+":", "1:127.0.0.1:", "1:"+m2.Addr+":", "port = 5532", "port = 5432",
		"listen_addresses = 'localhost'", "listen_addresses = '*'")
	for i, name := range []string{"m1", "m2", "witness"} {
		h := c.hosts[i]
		h.Dir = filepath.Join(base, name)
		h.Data = filepath.Join(h.Dir, "data")
		c.WriteFile(h.File, move.Replace(c.ReadFile(h.Dir+".yaml")), 0o644)
	}
	for _, h := range c.hosts[:2] {
		for _, file := range []string{dss.InstPath(h.Data + ".dss"), h.Data + "/postgresql.conf"} {
			c.WriteFile(file, move.Replace(c.ReadFile(file)), 0o600)
		}
		c.appendTo(h.Data+"/pg_hba.conf", "host all all 10.77.0.0/24 sha256\n")
		c.appendTo(h.File, fmt.Sprintf(poolSetup, c.Path("secrets/app-password")))
	}
	c.WriteFile(filepath.Join(base, "fence"), c.fenceProgram(c.hosts[:2]), 0o755)
	c.AddDisks()
	c.addSite(c.hosts[:2])
	c.addWitness(third)
}

// fenceProgram gives hosts their power switches, and returns a script for storage.fence that operates them.
func (c *cluster) fenceProgram(hosts []*host) string {
	script := "#!/bin/sh\ncase $GAUSSKIT_TARGET in\n"
	for _, h := range hosts {
		h.power = h.NewPowerSwitch(c.T)
		script += h.Name + ") printf '%s\\n' action=off password=" + hostlab.PowerPassword
		for name, value := range h.power.Options() {
			script += " " + name + "=" + value
		}
		script += " ;;\n"
	}
	return script + "esac | " + hostlab.PowerAgent + "\n"
}

// appendTo keeps the file's owner and mode.
func (c *cluster) appendTo(file, text string) { c.WriteFile(file, c.ReadFile(file)+text, 0o600) }
