// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/plan"
)

// Look collects the input for [Lint] from the machines: each node's [Facts], and its files unless
// they are already provided. Each node needs a name, a host that exec can reach, DSSHome and
// DataDir. A node's Env must be the environment that its servers run in. Look uses that environment
// to find dsscmd, the libraries and the simulated CM's file. exec must run programs as the servers'
// user; use [plan.SSH], or [plan.Local] for this machine.
//
// Look changes nothing on the machines and contacts no server. Pass both clusters of a [Dual] in
// one call, because clocks are comparable only within a call. Look cannot determine Facts.DMSTest,
// Facts.APIs, Node.Init, [Site].DoubleMode or [Site].Commands, and leaves them as provided. If
// Node.RunMode is not provided, it is taken from the database's last start. If Site.Test is not
// provided, it is taken from "dsscmd -v".
//
// The error lists what could not be inspected on each node, and the result holds everything else.
// The argument is not modified.
func Look(ctx context.Context, exec plan.Executor, in Input) (Input, error) {
	l := inspector{ctx: ctx, exec: exec, began: time.Now()}
	out := in
	out.Sites = slices.Clone(in.Sites)
	var errs []error
	for i := range out.Sites {
		out.Sites[i].Nodes = slices.Clone(out.Sites[i].Nodes)
		for j := range out.Sites[i].Nodes {
			n := &out.Sites[i].Nodes[j]
			if err := l.node(n); err != nil {
				errs = append(errs, fmt.Errorf("respool: cannot inspect %s: %w", cmp.Or(n.Name, n.Host, "an unnamed node"), err))
			}
		}
		if s := &out.Sites[i]; s.Test == nil && len(s.Nodes) > 0 && s.Nodes[0].Facts != nil {
			s.Test = s.Nodes[0].Facts.DSSTest
		}
	}
	return out, errors.Join(errs...)
}

type inspector struct {
	ctx   context.Context
	exec  plan.Executor
	began time.Time // start of the inspection; all clock readings are adjusted to this instant
}

func (l inspector) node(n *Node) error {
	facts := Facts{}
	if n.Facts != nil {
		facts = *n.Facts
	}
	sent := time.Now()
	files := []string{"inst", dssFile(n, "dss_inst.ini"), "vgs", dssFile(n, "dss_vg_conf.ini"), "postgres", dataFile(n, "postgresql.conf"),
		"hba", dataFile(n, "pg_hba.conf"), "opts", dataFile(n, "postmaster.opts"), "simulation", n.Env["CM_CONFIG_PATH"]}
	output, err := l.run(n, machineScript, files...)
	if err != nil {
		return err
	}
	answered := time.Now()
	errs := []error{output.machine(&facts), output.files(n)}
	facts.clock(l.began, sent, answered)
	var paths []string
	if n.VGs.Given() {
		for _, g := range dss.ParseVGs(n.VGs.Path, n.VGs.Text).Groups() {
			paths = append(paths, g.Path)
		}
	}
	if n.Inst.Given() || len(paths) > 0 {
		output, err := l.run(n, volumesScript, append([]string{socketDir(n)}, paths...)...)
		if err == nil {
			err = output.volumes(&facts)
		}
		errs = append(errs, err)
	}
	n.Facts = &facts
	return errors.Join(errs...)
}

// socketDir returns the directory that contains the socket of the node's dssserver.
func socketDir(n *Node) string {
	if n.Inst.Given() {
		if p, err := dss.ParseInst(n.Inst.Path, n.Inst.Text).Socket(); err == nil {
			return path.Dir(p)
		}
	}
	return n.DSSHome
}

func dssFile(n *Node, name string) string {
	if n.DSSHome == "" {
		return ""
	}
	return path.Join(path.Dir(dss.InstPath(n.DSSHome)), name)
}

func dataFile(n *Node, name string) string {
	if n.DataDir == "" {
		return ""
	}
	return path.Join(n.DataDir, name)
}

// run runs a script on a node's machine.
func (l inspector) run(n *Node, script string, args ...string) (answer, error) {
	env := []string{"LC_ALL=C"}
	for _, name := range slices.Sorted(maps.Keys(n.Env)) {
		if name != "LC_ALL" {
			env = append(env, name+"="+n.Env[name])
		}
	}
	result, err := l.exec.Run(l.ctx, n.Host, plan.Command{Args: append([]string{"/bin/sh", "-c", toolsScript + script, "look"}, args...), Env: env})
	if err != nil {
		return nil, err
	}
	if result.Exit != 0 {
		return nil, &plan.ExitError{Program: "sh", Exit: result.Exit, Line: strings.TrimSpace(string(result.Stderr))}
	}
	return readAnswer(result.Stdout)
}
