// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing/fstest"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

func describe() respool.Cluster {
	return respool.Cluster{
		Name: "orders", Release: release.V700RC2, Data: "data", LockDir: "/srv/lock",
		Members: []respool.Member{
			{Name: "dn0", Addr: netip.MustParseAddr("10.0.0.1"), DSSHome: "/srv/dss0", DataDir: "/srv/dn0", Port: 12000},
			{Name: "dn1", Addr: netip.MustParseAddr("10.0.0.1"), DSSHome: "/srv/dss1", DataDir: "/srv/dn1", Port: 13000},
		},
		Groups:  []respool.Group{{Name: "data", Volume: "/srv/dev/data", Size: 50 << 30}},
		Install: respool.Install{Home: "/opt/gauss", User: "gauss", Logs: "/srv/log", OS: "omm", Root: "/home/omm"},
	}
}

func ExampleCluster() {
	c := describe()
	if err := c.Check(); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Print(c.Inst(1))
	fmt.Println(strings.Join(c.InitArgs(1), " "))
	// Output:
	// INST_ID=1
	// DSS_NODES_LIST=0:10.0.0.1:12010,1:10.0.0.1:13010
	// LSNR_PATH=/srv/dss1
	// STORAGE_MODE=DISK
	// _DISK_LOCK_FILE_PATH=/srv/lock
	// _SHM_KEY=1
	// DSS_CM_SO_NAME=libclient.so
	// gs_initdb -D /srv/dn1 --nodename=dn1 -U gauss --vgname=+data --enable-dss --dms_url=0:10.0.0.1:12020,1:10.0.0.1:13020 -I 1 --socketpath=UDS:/srv/dss1/.dss_unix_d_socket
}

func ExampleCluster_Plan() {
	p, err := describe().Plan()
	if err != nil {
		fmt.Println(err)
		return
	}
	for i, s := range p.Steps {
		fmt.Printf("%d. %s\n", i+1, s.Name)
	}
	// Output:
	// 1. directories of dn0
	// 2. directories of dn1
	// 3. volume of data
	// 4. configuration of dn0
	// 5. configuration of dn1
	// 6. volume group data
	// 7. dssserver of dn0
	// 8. dssserver of dn1
	// 9. database dn0
	// 10. database dn1
	// 11. settings of dn0
	// 12. settings of dn1
	// 13. start of dn0
	// 14. start of dn1
	// 15. check of the cluster
}

func ExampleLint() {
	machine := fstest.MapFS{
		"srv/dss0/cfg/dss_inst.ini":    {Data: []byte("INST_ID=0\nLSNR_PATH=/srv/dss0\nDSS_NODES_LIST=0:10.0.0.1:17102\nDISK_LOCK_FILE_PATH=/srv/lock\n")},
		"srv/dss0/cfg/dss_vg_conf.ini": {Data: []byte("data:/srv/dev/data\n")},
		"srv/dn0/postgresql.conf":      {Data: []byte("port = 12000\nss_enable_reform = off\n")},
	}
	n, err := respool.ReadNode(machine, respool.Node{Name: "dn0", DSSHome: "/srv/dss0", DataDir: "/srv/dn0"})
	if err != nil {
		fmt.Println(err)
		return
	}
	n.Init = "gs_initdb --nodename=dn0 --vgname=+data --enable-dss --dms_url=0:10.0.0.1:1613 -I 0 --socketpath=UDS:/srv/dss0/.dss_unix_d_socket"
	in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{{Name: "orders", Nodes: []respool.Node{n}}}}
	for _, f := range respool.Lint(in).Errors() {
		fmt.Printf("%s:%d: %s\n  %s\n  %s\n", f.File, f.Line, f.Key, f.Reason, f.Mend)
	}
	repaired, _ := respool.Mend(in)
	fmt.Print(repaired.Sites[0].Nodes[0].Postgres.Text)
	// Output:
	// /srv/dss0/cfg/dss_inst.ini:4: DISK_LOCK_FILE_PATH
	//   has a different name in this release: use _DISK_LOCK_FILE_PATH
	//   use the new name
	// /srv/dn0/postgresql.conf:2: ss_enable_reform
	//   release 7.0.0-RC2 does not know it; debug builds of 3.1.1 to 6.0.0-RC1 do: the server does not start
	//   remove the line: reform is always on, and needs CM, a substitute for CM, or test builds
	// port = 12000
	// #ss_enable_reform = off
}

// This example collects the facts that the linter needs from two machines over SSH.
func ExampleLook() {
	nodes := []respool.Node{
		{Name: "dn0", Host: "db1", DSSHome: "/srv/dss", DataDir: "/srv/dn0", Env: map[string]string{
			"GAUSSHOME": "/opt/gauss", "PATH": "/opt/gauss/bin:/usr/bin:/bin", "LD_LIBRARY_PATH": "/opt/gauss/lib"}},
		{Name: "dn1", Host: "db2", DSSHome: "/srv/dss", DataDir: "/srv/dn1"},
	}
	in := respool.Input{Release: release.V700RC2, Sites: []respool.Site{{Name: "orders", Nodes: nodes}}}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	seen, err := respool.Look(ctx, plan.SSH{Path: "/nonexistent/ssh"}, in) // omit Path to use the local ssh
	if err != nil {
		fmt.Println(strings.Split(err.Error(), ":")[1]) // the result still holds whatever was collected
	}
	fmt.Println(len(respool.Lint(seen).Unjudged) > 0)
	// Output:
	//  cannot inspect dn0
	// true
}
