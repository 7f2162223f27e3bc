// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

// FuzzLint lints arbitrary files. The linter must not panic, every finding must suggest a fix, and
// Mend must be idempotent.
func FuzzLint(f *testing.F) {
	base := inputs(pair("/srv/x"))
	for i := range base.Sites {
		base.Sites[i].Nodes = base.Sites[i].Nodes[:1] // faster, and still covers the cross-cluster rules
	}
	n := base.Sites[0].Nodes[0]
	f.Add(n.Inst.Text, n.VGs.Text, n.Postgres.Text, n.HBA.Text, goodSimulation, n.Init, "gs_ctl build -D /d -g 0")
	f.Add("INST_ID=9\nDSS_NODES_LIST=0:1, 1:2", "a:b\na", "ss_interconnect_url='0:x'\nhost all all all trust", "local x", "X=1", "gs_inidb -w 'x", "gs_clt '")
	f.Add("", "", "cluster_run_mode=cluster_standby\nxlog_file_path='/x'\ncross_cluster_replconninfo1='a'\nss_enable_dss=on",
		"host all all 1.2.3.4 5.6 trust", "", "-I", "A=b")
	f.Fuzz(func(t *testing.T, inst, vgs, postgres, hba, simulation, init, command string) {
		in := base
		in.Sites = slices.Clone(base.Sites)
		in.Sites[0].Nodes = slices.Clone(base.Sites[0].Nodes)
		n := &in.Sites[0].Nodes[0]
		n.Inst.Text, n.VGs.Text, n.Postgres.Text, n.HBA.Text, n.Init = inst, vgs, postgres, hba, init
		n.Simulation = respool.File{Path: "/cm", Text: simulation}
		in.Sites[0].Commands = strings.Split(command, "\n")
		for _, f := range respool.Lint(in).Findings {
			if f.Rule < 1 || int(f.Rule) >= len(respool.Rules()) || f.Reason == "" || f.Mend == "" {
				t.Errorf("finding %+v lacks a known rule, a reason or a fix", f)
			}
		}
		once, _ := respool.Mend(in)
		twice, _ := respool.Mend(once)
		a, b := once.Sites[0].Nodes[0], twice.Sites[0].Nodes[0]
		if a.Inst != b.Inst || a.Postgres != b.Postgres || a.HBA != b.HBA || a.Init != b.Init {
			t.Errorf("a second Mend changed %+v to %+v", a, b)
		}
	})
}

// FuzzInitWords verifies that shell-quoted words parse back unchanged.
func FuzzInitWords(f *testing.F) {
	f.Add("dn0", "/srv/a b")
	f.Add(`it's`, `"x\`)
	f.Fuzz(func(t *testing.T, name, dir string) {
		if strings.ContainsRune(name+dir, 0) {
			t.Skip("an argument cannot contain a zero byte")
		}
		in := input(pool("/srv/x"))
		n := &in.Sites[0].Nodes[0]
		n.DataDir = dir
		n.Init = plan.Quote("gs_initdb", "-D", dir, "--nodename="+name, "-I",
			"0") + " --vgname=+data,+log --dms_url=" + url + " --socketpath=UDS:/srv/x/dss0/.dss_unix_d_socket"
		for _, f := range respool.Lint(in).Of(24) {
			expected := name == "" && strings.Contains(f.Reason, "--nodename is missing") ||
				strings.ToLower(name) != name && strings.Contains(f.Reason, "lower case")
			if !expected {
				t.Errorf("Lint of the valid command %s reports %s", n.Init, f)
			}
		}
	})
}
