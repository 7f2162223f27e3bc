// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/respool"
)

// change is the modification that a test case applies to valid files.
type change func(t *testing.T, in *respool.Input)

func all(changes ...change) change {
	return func(t *testing.T, in *respool.Input) {
		for _, c := range changes {
			c(t, in)
		}
	}
}

// nodes returns the given nodes of a site, or all of its nodes if none is given.
func nodes(in *respool.Input, site int, node ...int) []*respool.Node {
	var some []*respool.Node
	for i := range in.Sites[site].Nodes {
		if len(node) == 0 || node[0] == i {
			some = append(some, &in.Sites[site].Nodes[i])
		}
	}
	return some
}

// guc sets a postgresql.conf parameter on the given nodes of site 0, or on all of them if none is
// given.
func guc(name, value string, node ...int) change { return gucAt(0, name, value, node...) }

func gucAt(site int, name, value string, node ...int) change {
	return func(t *testing.T, in *respool.Input) {
		for _, n := range nodes(in, site, node...) {
			f := conf.Parse(n.Postgres.Path, n.Postgres.Text)
			if err := f.Set(name, value); err != nil {
				t.Fatal(err)
			}
			n.Postgres.Text = f.String()
		}
	}
}

func ini(name, value string, node ...int) change { return iniAt(0, name, value, node...) }

func iniAt(site int, name, value string, node ...int) change {
	return func(t *testing.T, in *respool.Input) {
		for _, n := range nodes(in, site, node...) {
			c := dss.ParseInst(n.Inst.Path, n.Inst.Text)
			if err := c.Set(name, value); err != nil {
				t.Fatal(err)
			}
			n.Inst.Text = c.String()
		}
	}
}

// vgs replaces text in dss_vg_conf.ini.
func vgs(old, text string, node ...int) change {
	return func(t *testing.T, in *respool.Input) {
		for _, n := range nodes(in, 0, node...) {
			if !strings.Contains(n.VGs.Text, old) {
				t.Fatalf("no %q in %s", old, n.VGs.Text)
			}
			n.VGs.Text = strings.ReplaceAll(n.VGs.Text, old, text)
		}
	}
}

// initOption replaces text in the gs_initdb command.
func initOption(old, text string, node ...int) change {
	return func(t *testing.T, in *respool.Input) {
		for _, n := range nodes(in, 0, node...) {
			if !strings.Contains(n.Init, old) {
				t.Fatalf("no %q in %s", old, n.Init)
			}
			n.Init = strings.Replace(n.Init, old, text, 1)
		}
	}
}

// node changes a node of site 0.
func node(i int, do func(*respool.Node)) change {
	return func(_ *testing.T, in *respool.Input) { do(&in.Sites[0].Nodes[i]) }
}

// volume changes a node's view of the volume of group "data".
func volume(i int, do func(*respool.Volume)) change {
	return node(i, func(n *respool.Node) {
		v := n.Facts.Volumes["/srv/x/dev/data"]
		do(&v)
		n.Facts.Volumes["/srv/x/dev/data"] = v
	})
}

func hba(line string) change {
	return node(0, func(n *respool.Node) { n.HBA.Text += line + "\n" })
}

func command(lines ...string) change {
	return func(_ *testing.T, in *respool.Input) { in.Sites[0].Commands = append(in.Sites[0].Commands, lines...) }
}

func isFalse() *bool { return new(bool) }

func isTrue() *bool { b := true; return &b }

// test makes the site use test builds with the simulated CM.
func test(text string) change {
	return all(ini("DSS_CM_SO_NAME", "simulation"), func(_ *testing.T, in *respool.Input) {
		in.Sites[0].Test = isTrue()
		for _, n := range nodes(in, 0) {
			n.Simulation = respool.File{Path: "/srv/x/cm_config.ini", Text: text}
			n.Env["CM_CONFIG_PATH"] = n.Simulation.Path
			n.Facts.DSSTest, n.Facts.DMSTest = isTrue(), isTrue()
		}
	})
}

// ruleCase is a change to a valid cluster and the finding that a rule must report for it.
type ruleCase struct {
	rule respool.Rule
	name string
	pair bool
	do   change
	want string // substring of a finding; empty if the rule must find nothing
	warn bool   // the finding is a warning
}

const goodSimulation = "REFORMER_ID = 0\nBITMAP_ONLINE = 3\n"

const url = "0:10.0.0.1:16100,1:10.0.0.1:16101"

func ruleCases() []ruleCase {
	return []ruleCase{
		{rule: 1, name: "another INST_ID", do: ini("INST_ID", "0", 1), want: "the wrong host would be fenced"},
		{rule: 1, name: "twice", do: guc("ss_instance_id", "0", 1), want: "ss_instance_id"},
		{rule: 1, name: "not -I", do: initOption("-I 1", "-I 0", 1), want: "created with -I 0"},
		{rule: 1, name: "a gap", do: all(guc("ss_instance_id", "2", 1), initOption("-I 1", "-I 2", 1)), want: "number the nodes 0 to n-1"},
		{rule: 1, name: "one node", do: func(_ *testing.T, in *respool.Input) {
			in.Sites[0].Nodes = in.Sites[0].Nodes[:1]
		}},
		{rule: 2, name: "differs", do: guc("ss_interconnect_url", "0:10.0.0.1:16100,1:10.0.0.1:16999", 1), want: "differs from another node's list"},
		{rule: 2, name: "order", do: guc("ss_interconnect_url", "1:10.0.0.1:16101,0:10.0.0.1:16100"), want: "number the entries 0, 1, 2"},
		{rule: 2, name: "IPv6", do: guc("ss_interconnect_url", "0:fe80::1:16100,1:10.0.0.1:16101"), want: "ss_interconnect_url"},
		{rule: 2, name: "not this machine", do: node(1, func(n *respool.Node) {
			n.Facts.Addresses = []netip.Addr{netip.MustParseAddr("10.0.0.9")}
		}), want: "not an address of this machine"},
		{rule: 2, name: "the same in other order of lines", do: guc("ss_interconnect_url", url)},
		{rule: 3, name: "an instance less", do: ini("DSS_NODES_LIST", "0:10.0.0.1:17100"), want: "has instances 0, but ss_interconnect_url has 0,1"},
		{rule: 3, name: "other ports", do: ini("DSS_NODES_LIST", "0:10.0.0.1:17300,1:10.0.0.1:17301")},
		{rule: 4, name: "old name", do: ini("DISK_LOCK_FILE_PATH", "/srv/x/lock"), want: "use the new name"},
		{rule: 4, name: "blank in the list", do: ini("DSS_NODES_LIST", "0:10.0.0.1:17100, 1:10.0.0.1:17101"), want: "spaces are not allowed"},
		{rule: 4, name: "groups differ", do: vgs("log:", "wal:", 1), want: "copy one dss_vg_conf.ini"},
		{rule: 4, name: "a further parameter", do: ini("WORK_THREAD_COUNT", "16")},
		{rule: 4, name: "shared memory of the other cluster", pair: true, do: all(iniAt(1, "_SHM_KEY", "21"), func(_ *testing.T, in *respool.Input) {
			for _, n := range nodes(in, 1) {
				n.Host = "h1"
			}
		}), want: "corrupt each other's memory"},
		{rule: 5, name: "the other's socket", do: guc("ss_dss_conn_path", "UDS:/srv/x/dss0/.dss_unix_d_socket", 1), want: "set it to 'UDS:/srv/x/dss1/.dss_unix_d_socket'"},
		{rule: 5, name: "relative", do: guc("ss_dss_conn_path", "UDS:dss0/.dss_unix_d_socket", 0), want: "ss_dss_conn_path"},
		{rule: 5, name: "too long", do: guc("ss_dss_conn_path", "UDS:/"+strings.Repeat("x", 120), 0), want: "not exceed 107 bytes"},
		{rule: 5, name: "a slash too many", do: guc("ss_dss_conn_path", "UDS:/srv/x/dss0//.dss_unix_d_socket", 0)},
		{rule: 6, name: "no such group", do: guc("ss_dss_xlog_vg_name", "+wal"), want: "use one of these: +data, +log"},
		{rule: 6, name: "no plus", do: guc("ss_dss_data_vg_name", "data"), want: "ss_dss_data_vg_name"},
		{rule: 6, name: "one for both", do: guc("ss_dss_xlog_vg_name", "+data")},
		{rule: 7, name: "half on", do: guc("ss_enable_dms", "off"), want: "must both be on"},
		{rule: 7, name: "no segments", do: guc("enable_segment", "off"), want: "enable_segment"},
		{rule: 7, name: "double write", do: guc("enable_double_write", "on"), want: "enable_double_write"},
		{rule: 7, name: "temp_tablespaces", do: guc("temp_tablespaces", "t"), want: "temp_tablespaces"},
		{rule: 7, name: "other words", do: guc("enable_segment", "true")},
		{rule: 8, name: "reform", do: guc("ss_enable_reform", "off"), want: "reform is always on"},
		{rule: 8, name: "log level", do: guc("ss_enable_log_level", "on"), want: "3.1.1"},
		{rule: 8, name: "run mode", do: guc("cluster_run_mode", "cluster_primary"), want: "gaussdb -z cluster_primary"},
		{rule: 8, name: "value", do: guc("ss_work_thread_count", "500"), want: "ss_work_thread_count"},
		{rule: 8, name: "a line of pg_hba.conf", do: node(0, func(n *respool.Node) {
			n.Postgres.Text += "host all all 0.0.0.0/0 sha256\n"
		}), want: "move it to pg_hba.conf"},
		{rule: 8, name: "no such release", do: func(_ *testing.T, in *respool.Input) { in.Release = release.V300 }, want: "has no shared storage"},
		{rule: 8, name: "an extension's", do: guc("my.setting", "1")},
		{rule: 9, name: "off", do: guc("ss_enable_ssl", "off"), want: "not encrypted", warn: true},
		{rule: 9, name: "differs", do: guc("ss_enable_ssl", "off", 1), want: "must be equal on all nodes"},
		{rule: 9, name: "no certificate", do: guc("ssl_cert_file", ""), want: "the instances cannot connect"},
		{rule: 9, name: "another certificate", do: guc("ssl_cert_file", "/tls/own.crt", 1)},
		{rule: 10, name: "threads", do: guc("ss_work_thread_count", "64", 1), want: "ss_work_thread_count", warn: true},
		{rule: 10, name: "catalog", do: guc("ss_enable_catalog_centralized", "off", 1), want: "ss_enable_catalog_centralized", warn: true},
		{rule: 10, name: "alike", do: guc("ss_work_thread_count", "64")},
		{rule: 11, name: "twice", do: guc("port", "12000", 1), want: "listens on 12000"},
		{rule: 11, name: "the second port", do: guc("port", "12001", 1), want: "second port of dn0"},
		{rule: 11, name: "database and DSS", do: guc("port", "17100", 1), want: "listens on 17100"},
		{rule: 11, name: "for clients", do: guc("port", "40000", 1), want: "which is in the ephemeral port range (32768 to 60999)"},
		{rule: 11, name: "on other hosts", pair: true, do: all()},
		{rule: 11, name: "two clusters on a host", pair: true, do: func(_ *testing.T, in *respool.Input) {
			for _, n := range nodes(in, 1) {
				n.Host = "h1"
			}
		}, want: "of cluster orders"},
		{rule: 12, name: "low", do: guc("port", "900", 1), want: "requires root"},
		{rule: 12, name: "DSS and DMS", do: guc("ss_interconnect_url", "0:10.0.0.1:17100,1:10.0.0.1:16101"), want: "give DSS and DMS different ports"},
		{rule: 12, name: "1024", do: guc("port", "1024", 1)},
		{rule: 13, name: "data", do: node(1, func(n *respool.Node) { n.DataDir = "/srv/x/data/dn0/" }), want: "is also used by dn0"},
		{rule: 13, name: "sockets", do: ini("LSNR_PATH", "/srv/x/dss0", 1), want: "LSNR_PATH"},
		{rule: 13, name: "network", do: node(0, func(n *respool.Node) { n.Facts.Network = []string{"/srv"} }), want: "sockets do not work"},
		{rule: 13, name: "another name that begins so", do: node(0, func(n *respool.Node) { n.Facts.Network = []string{"/srv/x/ds"} })},
		{rule: 14, name: "missing", do: volume(0, func(v *respool.Volume) { v.Exists = false }), want: "does not exist"},
		{rule: 14, name: "owner", do: volume(0, func(v *respool.Volume) { v.Owner = "root" }), want: "belongs to root"},
		{rule: 14, name: "other device", do: volume(1, func(v *respool.Volume) { v.Identity = "wwn-other" }), want: "use the same device on all hosts"},
		{rule: 14, name: "other group", do: volume(0, func(v *respool.Volume) { v.Group = "old" }), want: "volume of group old"},
		{rule: 14, name: "one device twice", do: volume(0, func(v *respool.Volume) { v.Identity = "wwn-log" }), want: "same device as that of group"},
		{rule: 14, name: "long path", do: vgs("/srv/x/dev/data", "/"+strings.Repeat("d", 70)), want: "truncates it to 63"},
		{rule: 14, name: "two clusters on a host", pair: true, do: func(_ *testing.T, in *respool.Input) {
			for _, n := range nodes(in, 1) {
				n.Host = "h1"
			}
		}, want: "is also a volume of cluster orders"},
		{rule: 14, name: "one file for the replicated log", pair: true, do: func(_ *testing.T, in *respool.Input) {
			for _, n := range nodes(in, 1) {
				n.Host = "h1"
				n.VGs.Text = "data:/srv/y/dev/data\nlog:/srv/x/dev/log\n"
			}
		}},
		{rule: 14, name: "not yet a group", do: volume(0, func(v *respool.Volume) { v.Group = "" })},
		{rule: 15, name: "too small", do: volume(0, func(v *respool.Volume) { v.Size = 50 << 20 }), want: "DSS needs"},
		{rule: 15, name: "small", do: volume(0, func(v *respool.Volume) { v.Size = 1 << 30 }), want: "needs several GiB", warn: true},
		{rule: 15, name: "enough", do: volume(0, func(v *respool.Volume) { v.Size = 4 << 30 })},
		{rule: 16, name: "DISK on two hosts", do: node(1, func(n *respool.Node) { n.Host = "h9" }), want: "set STORAGE_MODE=SHARE_DISK"},
		{rule: 16, name: "plain file", do: all(ini("STORAGE_MODE", "SHARE_DISK"), volume(0, func(v *respool.Volume) { v.Block = false })), want: "cannot be fenced"},
		{rule: 16, name: "no reservations", do: all(ini("STORAGE_MODE", "CLUSTER_RAID"), volume(0, func(v *respool.Volume) { v.Reserves = false })), want: "kickh cannot fence"},
		{rule: 16, name: "SHARE_DISK on two hosts", do: all(ini("STORAGE_MODE", "SHARE_DISK"), node(1, func(n *respool.Node) { n.Host = "h9" }))},
		{rule: 17, name: "no CM", do: ini("DSS_CM_SO_NAME", ""), want: "run CM or a substitute for it"},
		{rule: 17, name: "simulation in a release", do: ini("DSS_CM_SO_NAME", "simulation"), want: "only test builds"},
		{rule: 17, name: "no library", do: node(0, func(n *respool.Node) { n.Facts.Libraries = []string{"/lib/libc.so.6"} }), want: "dssserver exits"},
		{rule: 17, name: "DMS asks CM", do: all(test(goodSimulation), node(0, func(n *respool.Node) { n.Facts.DMSTest = isFalse() })), want: "different managers"},
		{rule: 17, name: "DMS simulates", do: node(0, func(n *respool.Node) { n.Facts.DMSTest = isTrue() }), want: "reads the simulation's file"},
		{rule: 17, name: "DSS without DSSTEST", do: all(test(goodSimulation), node(0, func(n *respool.Node) { n.Facts.DSSTest = isFalse() })), want: "built without DSSTEST"},
		{rule: 17, name: "simulation", do: test(goodSimulation)},
		{rule: 18, name: "not exported", do: all(test(goodSimulation), node(1, func(n *respool.Node) { delete(n.Env, "CM_CONFIG_PATH") })), want: "is not exported"},
		{rule: 18, name: "a further key", do: test(goodSimulation + "VERSION = 1\n"), want: "only REFORMER_ID and BITMAP_ONLINE"},
		{rule: 18, name: "reformer offline", do: test("REFORMER_ID = 1\nBITMAP_ONLINE = 1\n"), want: "not in BITMAP_ONLINE"},
		{rule: 18, name: "not an instance", do: test("REFORMER_ID = 0\nBITMAP_ONLINE = 7\n"), want: "has instances 2"},
		{rule: 18, name: "no number", do: test("REFORMER_ID = a\nBITMAP_ONLINE = 3\n"), want: "want a number"},
		{rule: 18, name: "cannot be written", do: all(test(goodSimulation), node(0, func(n *respool.Node) { n.Facts.Writable = isFalse() })), want: "a switchover must write it"},
		{rule: 18, name: "another file", do: all(test(goodSimulation), node(0, func(n *respool.Node) { n.Env["CM_CONFIG_PATH"] = "/other" })), want: "name the same file"},
		{rule: 18, name: "good", do: test("# comment\nreformer_id=1\nBITMAP_ONLINE = 3")},
		{rule: 19, name: "older library", do: node(0, func(n *respool.Node) { n.Facts.APIs[1].Library = 178 }), want: "version 178, but the server requires 179"},
		{rule: 19, name: "one known", do: node(0, func(n *respool.Node) { n.Facts.APIs = n.Facts.APIs[:1] })},
		{rule: 20, name: "without -z", pair: true, do: node(0, func(n *respool.Node) { n.RunMode = respool.RunModeNone }), want: "without -z"},
		{rule: 20, name: "unknown -z", pair: true, do: node(0, func(n *respool.Node) { n.RunMode = "primary" }), want: "is fatal"},
		{rule: 20, name: "DSS otherwise", pair: true, do: iniAt(1, "CLUSTER_RUN_MODE", "cluster_primary"), want: "set CLUSTER_RUN_MODE=cluster_standby"},
		{rule: 20, name: "CM otherwise", pair: true, do: func(_ *testing.T, in *respool.Input) { *in.Sites[1].DoubleMode = 1 }, want: "set it to 2 on agent and server"},
		{rule: 20, name: "one group", pair: true, do: guc("ss_dss_xlog_vg_name", "+data"), want: "separate volume group"},
		{rule: 20, name: "XLOG_VG_ID", pair: true, do: ini("XLOG_VG_ID", "2"), want: "set XLOG_VG_ID=1"},
		{rule: 20, name: "first group", pair: true, do: all(guc("ss_dss_xlog_vg_name", "+data"), guc("ss_dss_data_vg_name", "+log")), want: "XLOG_VG_ID cannot be 0"},
		{rule: 20, name: "modes differ", pair: true, do: gucAt(1, "ss_disaster_mode", "stream"), want: "set the same mode in both"},
		{rule: 20, name: "single with channels", pair: true, do: guc("ss_disaster_mode", "single"), want: "builds and failover across clusters are refused"},
		{rule: 20, name: "two primaries", pair: true, do: func(_ *testing.T, in *respool.Input) {
			for _, n := range nodes(in, 1) {
				n.RunMode = "cluster_primary"
			}
		}, want: "both clusters are cluster_primary"},
		{rule: 20, name: "stream", pair: true, do: all(guc("ss_disaster_mode", "stream"), gucAt(1, "ss_disaster_mode", "stream"))},
		{rule: 21, name: "not this node", pair: true, do: guc("cross_cluster_replconninfo1", "localhost=10.0.0.7 localport=12000 remotehost=10.0.0.2 remoteport=12000", 0), want: "is not this node"},
		{rule: 21, name: "not its port", pair: true, do: guc("cross_cluster_replconninfo1", "localhost=10.0.0.1 localport=12100 remotehost=10.0.0.2 remoteport=12000", 0), want: "use localport=12001"},
		{rule: 21, name: "nobody there", pair: true, do: guc("cross_cluster_replconninfo1", "localhost=10.0.0.1 localport=12000 remotehost=10.0.0.2 remoteport=15000", 0), want: "not a node of the other cluster"},
		{rule: 21, name: "no way back", pair: true, do: all(gucAt(1, "cross_cluster_replconninfo1", "", 0)), want: "no entry for this node"},
		{rule: 21, name: "not parsed", pair: true, do: guc("cross_cluster_replconninfo1", "localhost=10.0.0.1", 0), want: "use localhost=... localport=..."},
		{rule: 21, name: "two in one", pair: true, do: guc("cross_cluster_replconninfo1", "localhost=10.0.0.1 localport=12000 remotehost=10.0.0.2 remoteport=12000,localhost=10.0.0.1 localport=12000 remotehost=10.0.0.2 remoteport=12100", 0), want: "has 2 channels"},
		{rule: 21, name: "not let in", pair: true, do: func(_ *testing.T, in *respool.Input) {
			in.Sites[1].Nodes[0].HBA.Text = "local all all trust\nhost all all 127.0.0.1/32 trust\n"
		}, want: "does not allow connections from 10.0.0.1"},
		{rule: 21, name: "let in by a mask", pair: true, do: func(_ *testing.T, in *respool.Input) {
			in.Sites[1].Nodes[0].HBA.Text = "local all all trust\nhost all all 10.0.0.0 255.255.255.0 sha256\n"
		}},
		{rule: 21, name: "the second port", pair: true, do: guc("cross_cluster_replconninfo1", "localhost=10.0.0.1 localport=12001 remotehost=10.0.0.2 remoteport=12001", 0)},
		{rule: 22, name: "one lock", pair: true, do: all(shared("/l1"), sharedAt(1, "/l1")), want: "give each cluster its own"},
		{rule: 22, name: "two in a cluster", pair: true, do: all(shared("/l1"), sharedAt(1, "/l2"), guc("xlog_lock_file_path", "/l3", 1)), want: "on all nodes of a cluster"},
		{rule: 22, name: "two locks", pair: true, do: all(shared("/l1"), sharedAt(1, "/l2"))},
		{rule: 23, name: "size", do: all(shared("/l1"), guc("xlog_file_size", "1500000000")), want: "use 2147483648"},
		{rule: 23, name: "two files", do: all(shared("/l1"), guc("xlog_file_path", "/other", 1)), want: "differs from the file"},
		{rule: 23, name: "in mode dorado", pair: true, do: shared("/l1"), want: "leave it unset", warn: true},
		{rule: 23, name: "size unused", do: guc("xlog_file_size", "1500000000")},
		{rule: 23, name: "64 GiB", do: all(shared("/l1"), guc("xlog_file_size", "68719476736"))},
		{rule: 24, name: "upper case", do: initOption("--nodename=dn0", "--nodename=DN0", 0), want: "use dn0"},
		{rule: 24, name: "no url", do: initOption("--dms_url="+url, "", 0), want: "--dms_url is missing"},
		{rule: 24, name: "long url", do: initOption(url, strings.Repeat("0:10.0.0.1:16100,", 20), 0), want: "gs_initdb accepts at most 320"},
		{rule: 24, name: "weak password", do: initOption("-U gauss", "-U gauss -w Pasword", 0), want: "gs_initdb refuses it"},
		{rule: 24, name: "the user's name", do: initOption("-U gauss", "-U Gauss_01 -w 10_ssuaG", 0), want: "is the user name or its reverse"},
		{rule: 24, name: "a password for all to see", do: initOption("-U gauss", "-U gauss -w Strong@123", 0), want: "pass it with --pwfile", warn: true},
		{rule: 24, name: "-X", do: initOption("-I 0", "-I 0 -X /wal", 0), want: "-X cannot be used"},
		{rule: 24, name: "vgname", do: initOption("--vgname=+data,+log", "--vgname=data", 0), want: "use +data or"},
		{rule: 24, name: "misspelt", do: initOption("gs_initdb", "gs_inidb", 0), want: "use gs_initdb"},
		{rule: 24, name: "a word too many", do: initOption("-U gauss", "-U gauss Strong@123 -pStrong@123", 0), want: "an argument does not belong to any option"},
		{rule: 24, name: "quote", do: initOption("-U gauss", "-U 'gauss", 0), want: "unterminated quote"},
		{rule: 24, name: "quoted", do: initOption("--vgname=+data,+log", `--vgname="+data,+log"`, 0)},
		{rule: 25, name: "everybody", do: hba("host all all 0.0.0.0/0 trust"), want: "clients from any address can log in without a password", warn: true},
		{rule: 25, name: "all", do: hba("host all all all trust"), want: "clients from any address can log in without a password", warn: true},
		{rule: 25, name: "refused", do: hba("host all all nonsense"), want: "refuses the whole file"},
		{rule: 25, name: "everybody with a password", do: hba("host all all 0.0.0.0/0 sha256")},
		{rule: 26, name: "one worker", do: guc("ss_enable_ondemand_recovery", "on"), want: "recovery_parse_workers above 1"},
		{rule: 26, name: "two workers", do: all(guc("ss_enable_ondemand_recovery", "on"), guc("recovery_parse_workers", "2"))},
		{rule: 27, name: "clock", do: node(1, func(n *respool.Node) { n.Facts.Clock = n.Facts.Clock.Add(-time.Minute) }), want: "differs by 1m0s", warn: true},
		{rule: 27, name: "zone", do: node(1, func(n *respool.Node) { n.Facts.Zone = "PRC" }), want: `is "PRC"`, warn: true},
		{rule: 27, name: "as exactly as it was read", do: node(1, func(n *respool.Node) {
			n.Facts.Clock, n.Facts.Drift = n.Facts.Clock.Add(2*time.Second), 3*time.Second
		})},
		{rule: 28, name: "-g", pair: true, do: command("gs_ctl build -D /d -b cross_cluster_full -g 0 -q"), want: "does not support -g"},
		{rule: 28, name: "-g in a release that nobody looked at", pair: true, do: all(command("gs_ctl build -D /d -b cross_cluster_full -g 0 -q"),
			func(_ *testing.T, in *respool.Input) { in.Release = release.V600 }), want: "does not support -g", warn: true},
		{rule: 28, name: "-I", do: command("pg_controldata -I 0 --enable-dss +data"), want: "no option -I"},
		{rule: 28, name: "-M", do: command("gs_ctl start -D /d -M primary"), want: "is not needed", warn: true},
		{rule: 28, name: "build in a single cluster", do: command("gs_ctl build -D /d -b full"), want: "is refused"},
		{rule: 28, name: "failover in a single cluster", do: command("gs_ctl failover -D /srv/x/data/dn1"), want: "move the lock"},
		{rule: 28, name: "failover of one of two", pair: true, do: command("gs_ctl failover -D /srv/x/data/dn1")},
		{rule: 28, name: "one twice", do: command("gs_ctl start -D /srv/x/data/dn0", "gs_ctl start -D /srv/x/data/dn0"), want: "and never starts /srv/x/data/dn1"},
		{rule: 28, name: "misspelt", do: command("A=b gs_clt start -D /d"), want: "use gs_ctl"},
		{rule: 28, name: "fatal mode", do: command("gaussdb -D /d -z primary"), want: "is fatal"},
		{rule: 28, name: "good", pair: true, do: command("# comment", "", "gs_ctl stop -D /d", "gaussdb -D /d -z cluster_primary", "gs_ctl build -D /srv/x/data/dn0 -b cross_cluster_full -q", "ls")},
	}
}

func shared(lock string) change { return sharedAt(0, lock) }

func sharedAt(site int, lock string) change {
	return all(gucAt(site, "xlog_file_path", "/srv/shared"), gucAt(site, "xlog_lock_file_path", lock))
}

// TestIncludesAreNotIgnored verifies that the report lists a rule as unevaluated if it depends on
// an included file that was not read.
func TestIncludesAreNotIgnored(t *testing.T) {
	in := input(pool("/srv/x"))
	in.Sites[0].Nodes[0].Postgres.Text += "include 'more.conf'\n"
	for _, u := range respool.Lint(in).Unjudged {
		if u.Rule == 8 && strings.Contains(u.Needs, "postgresql.conf includes") {
			return
		}
	}
	t.Error("nothing says that a file was not looked at")
}

func TestRules(t *testing.T) {
	seen := map[respool.Rule][2]bool{}
	for _, tt := range ruleCases() {
		t.Run(strings.Join([]string{respool.Rules()[tt.rule][:10], tt.name}, "/"), func(t *testing.T) {
			in := input(pool("/srv/x"))
			if tt.pair {
				in = inputs(newPair("/srv/x"))
			}
			tt.do(t, &in)
			r := respool.Lint(in)
			found := r.Of(tt.rule)
			both := seen[tt.rule]
			if tt.want == "" {
				both[0] = true
				if len(found) > 0 {
					t.Errorf("rule %d found\n%s", tt.rule, lines(found))
				}
			} else {
				both[1] = true
				severity := respool.SeverityError
				if tt.warn {
					severity = respool.SeverityWarning
				}
				ok := false
				for _, f := range found {
					ok = ok || strings.Contains(f.String(), tt.want) && f.Severity == severity
				}
				if !ok {
					t.Errorf("rule %d found no %s with %q but\n%s", tt.rule, severity, tt.want, lines(r.Findings))
				}
			}
			seen[tt.rule] = both
			for _, f := range r.Findings {
				if strings.Contains(f.String(), "Strong@123") {
					t.Errorf("shows a password: %s", f)
				}
				if f.Reason == "" || f.Mend == "" {
					t.Errorf("finding %+v lacks a reason or a fix", f)
				}
			}
		})
	}
	for i := range respool.Rules() {
		if i > 0 && seen[respool.Rule(i)] != [2]bool{true, true} {
			t.Errorf("rule %d: negative and positive cases: %v", i, seen[respool.Rule(i)])
		}
	}
}
