// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// inOpenGaussDir changes to a new directory, which it returns.
func inOpenGaussDir(t *testing.T) string {
	if _, err := user.Lookup("omm"); err != nil && os.Getuid() == 0 {
		longtest.Missing(t, "the user omm, which root needs: %v", err)
	}
	dir := testkit.ShortDir(t)
	t.Chdir(dir)
	return dir
}

func TestInitWritesADCFGroup(t *testing.T) {
	inOpenGaussDir(t)
	const create, members = "init --dcf --programs /opt/og --data-dir lib/data --cluster orders -c ", " m1=127.0.0.1 m2=127.0.0.2 m3=127.0.0.3"
	withoutStore(t, create+"m1.yaml", exitUsage, "at least two members")
	withoutStore(t, create+"m1.yaml --engine postgresql"+members, exitUsage, "needs the engine opengauss")
	withoutStore(t, create+"m1.yaml --name m1 m1=127.0.0.1 m2=localhost", exitUsage, "DCF needs an IP address")
	var nodes []dcf.NodeSettings
	for _, name := range []string{"m1", "m2", "m3"} {
		withoutStore(t, create+name+".yaml --name "+name+members, exitDone, "member "+name)
		c, err := member.Load(name + ".yaml")
		if err != nil || c.Settings != (ha.Settings{Arbitration: ha.ArbitrationDCF}) {
			t.Fatalf("settings of %s = %+v, %v; want only the arbitration dcf", name, c.Settings, err)
		}
		settings := dcf.Settings{dcf.ParamEnable: "on"}
		maps.Copy(settings, c.Server.Parameters)
		nodes = append(nodes, dcf.NodeSettings{Name: name, Settings: settings})
	}
	if _, problems := dcf.Rebuild(nodes); len(problems) > 0 {
		t.Errorf("the files do not form a group: %v", problems)
	}
}

func TestInitWritesTheOptionsOfInitdb(t *testing.T) {
	inOpenGaussDir(t)
	withoutStore(t, "init --engine opengauss --programs /opt/og --data-dir lib/data --cluster orders -c m1.yaml --init-option=--locale=C.UTF-8 --init-option=-EGBK",
		exitDone, "member m1")
	c, err := member.Load("m1.yaml")
	if got := strings.Join(c.Setup.InitOptions, " "); err != nil || got != "--locale=C.UTF-8 -EGBK" {
		t.Errorf("setup.initOptions = %q, %v; want both options", got, err)
	}
}

func TestInitStatesTheCompatibilityMode(t *testing.T) {
	inOpenGaussDir(t)
	const create = "init --engine opengauss --programs /opt/og --data-dir lib/data --cluster orders -c "
	for i, tt := range []struct{ flags, want string }{
		{"", "A"}, {"--compatibility pg", "PG"}, {"--init-option=--dbcompatibility=B", "B"}, {"--init-option=--dbcompat --init-option=C", "C"},
		{"--init-option=--dbcompatibility=B --compatibility A", "A"},
	} {
		file := fmt.Sprint(i, ".yaml")
		withoutStore(t, create+file+" "+tt.flags, exitDone, "the database orders gets the compatibility mode "+tt.want+" (")
		if c, err := member.Load(file); err != nil || c.Setup.Databases[0].Compatibility != tt.want {
			t.Errorf("with %q, the databases are %+v, %v; want the mode %s", tt.flags, c.Setup.Databases, err, tt.want)
		}
	}
	withoutStore(t, create+"m.yaml --compatibility oracle", exitUsage, "want A, B, C, D, PG")
	withoutStore(t, create+"m.yaml --compatibility PG --engine postgresql", exitUsage, "needs the engine opengauss")
	withoutStore(t, create+"m.yaml --compatibility PG --cluster postgres", exitUsage, "--init-option=--dbcompatibility=PG")
}

const installationXML = `<ROOT><CLUSTER><PARAM name="clusterName" value="Orders"/><PARAM name="gaussdbAppPath" value="/opt/omm/app"/></CLUSTER>
<DEVICELIST><DEVICE><PARAM name="name" value="a"/><PARAM name="backIp1" value="127.0.0.1"/><PARAM name="dataPortBase" value="15400"/>
<PARAM name="dataNode1" value="DIR/dn,b,DIR/dn,c,DIR/dn,d,DIR/dn"/></DEVICE>
<DEVICE><PARAM name="name" value="b"/><PARAM name="backIp1" value="127.0.0.2"/></DEVICE>
<DEVICE><PARAM name="name" value="c"/><PARAM name="backIp1" value="127.0.0.3"/></DEVICE>
<DEVICE><PARAM name="name" value="d"/><PARAM name="backIp1" value="127.0.0.4"/><PARAM name="cascadeRole" value="on"/></DEVICE></DEVICELIST></ROOT>`

// installServer writes the XML file, and the postgresql.conf of server n with further lines.
func installServer(t *testing.T, dir string, n int, lines string) {
	text := fmt.Sprintf("port = 15400\napplication_name = 'dn_600%d'\nlisten_addresses = 'localhost,127.0.0.%[1]d'\n", n)
	for slot := 1; slot <= 3; slot++ {
		text += fmt.Sprintf("replconninfo%d = 'localhost=127.0.0.%d localport=15401 remotehost=127.0.0.%d remoteport=15401'\n", slot, n, (n+slot-1)%4+1)
	}
	testkit.Must(t, os.MkdirAll("dn", 0o700))
	testkit.Must(t, os.WriteFile("dn/postgresql.conf", []byte(text+lines+"\n"), 0o600))
	testkit.Must(t, os.WriteFile("cluster.xml", []byte(strings.ReplaceAll(installationXML, "DIR", dir)), 0o600))
}

func TestInitAdoptsAnInstallation(t *testing.T) {
	dir := inOpenGaussDir(t)
	const anyOne = "synchronous_standby_names = 'ANY 1(dn_6002,dn_6003)'\n"
	for i, tt := range []struct {
		lines, says string
		want        ha.Durability
	}{
		{anyOne, "member dn_6001 of cluster orders", ha.Durability{K: 1, Quorum: true}},
		{"synchronous_standby_names = 'ANY 1(dn_6002),ANY 1(dn_6003)'", "take-over", ha.Durability{K: 2, Quorum: true}},
		{anyOne + "most_available_sync = on", "take-over", ha.Durability{K: 1, Degrade: 5 * time.Second}},
		{anyOne + "synchronous_commit = off", "a failover can lose writes", ha.Durability{}},
		{"", "a failover can lose writes", ha.Durability{}},
	} {
		installServer(t, dir, 1, tt.lines)
		file := fmt.Sprint(i, ".yaml")
		withoutStore(t, "init --adopt cluster.xml --name dn_6001 -c "+file, exitDone, tt.says)
		if c, err := member.Load(file); err != nil || c.Settings.Durability != tt.want {
			t.Errorf("durability for %q = %+v, %v; want %+v", tt.lines, c.Settings.Durability, err, tt.want)
		}
	}

	installServer(t, dir, 4, "application_name = 'dn_6005'\nwal_level = logical\nmax_wal_senders = 20\nmax_replication_slots = 8")
	withoutStore(t, "init --adopt cluster.xml --name dn_6005 -c d.yaml dn_6005=127.0.0.4", exitDone, "member dn_6005")
	c, err := member.Load("d.yaml")
	got := fmt.Sprintln(c.Shadow, c.Tags.Cascade, c.Address, c.DataDir, c.Server.Programs, c.Server.Listen, c.Server.Parameters, len(c.Replication.Peers), c.Setup.Roles)
	want := "true true 127.0.0.4:15400 " + filepath.Join(dir, "dn") + " /opt/omm/app localhost,127.0.0.4 map[max_wal_senders:20 wal_level:logical] 3 []\n"
	if err != nil || got != want {
		t.Errorf("the cascade standby's file has %q, %v; want %q", got, err, want)
	}
}

func TestInitKeepsZonesOrWarns(t *testing.T) {
	dir := inOpenGaussDir(t)
	for i, tt := range []struct {
		list, more, says string
		spread           bool
	}{
		{"ANY 1(dn_6003)", "", "durability.spread keeps commits in two zones", true},
		{"ANY 1(dn_6002)", "", "dn_6003 can also confirm commits", false},
		{"ANY 1(dn_6002),ANY 1(dn_6003)", "", "any 2 of these standbys", false},
		{"ANY 1(*)", "synchronous_commit = remote_apply", "SET synchronous_commit = remote_apply", false},
	} {
		installServer(t, dir, 1, "synchronous_standby_names = '"+tt.list+"'\n"+tt.more)
		text := strings.ReplaceAll(installationXML, "DIR", dir)
		for host, zone := range map[string]string{"a": "AZ1", "b": "AZ1", "c": "AZ2", "d": "AZ2"} {
			text = strings.Replace(text, `value="`+host+`"/>`, `value="`+host+`"/><PARAM name="azName" value="`+zone+`"/>`, 1)
		}
		testkit.Must(t, os.WriteFile("cluster.xml", []byte(text), 0o600))
		file := fmt.Sprint(i, ".yaml")
		withoutStore(t, "init --adopt cluster.xml --name dn_6001 -c "+file, exitDone, tt.says)
		if c, err := member.Load(file); err != nil || c.Tags.Zone != "AZ1" || c.Settings.Durability.Spread != tt.spread {
			t.Errorf("with %s: zone %q, durability %+v, %v; want AZ1, and spread %t", tt.list, c.Tags.Zone, c.Settings.Durability, err, tt.spread)
		}
	}
}

func TestListenMustIncludeTheAddress(t *testing.T) {
	const file = "cluster: orders\nname: m1\naddress: 127.0.0.2:5432\ndataDir: /data\nstore: {endpoints: ['127.0.0.1:2379']}\nreplication: {password: {env: PW}}\n"
	for listen, want := range map[string]int{"127.0.0.3": 1, "localhost": 1, "localhost, 127.0.0.2": 0, "*": 0, "0.0.0.0": 0, "db1": 0} {
		c, err := member.Parse("m.yaml", []byte(file+"server: {listen: '"+listen+"'}\n"))
		if got := c.HostWarnings(); err != nil || len(got) != want {
			t.Errorf("listen %q: warnings %v, %v; want %d", listen, got, err, want)
		}
	}
}

func TestInitRefusesAnOutdatedInstallation(t *testing.T) {
	dir := inOpenGaussDir(t)
	for _, tt := range []struct{ lines, arguments, want string }{
		{"port = 15500", "", "pass --port"},
		{"application_name = 'dn_6007'", "", "add the argument dn_6007=127.0.0.1"},
		{"replconninfo3 = ''", "", "replication channels to [127.0.0.2 127.0.0.3], but"},
		{"enable_dcf = on", "", "DCF group"},
		{"listen_addresses = '127.0.1.1'", "", `"listen_addresses='127.0.1.1,127.0.0.1'"`},
		{"", "--data-dir moved", "pass --data-dir"},
		{"", "--tls", "after the take-over"},
		{"", "m9=127.0.0.9", "backIp1"},
	} {
		installServer(t, dir, 1, tt.lines)
		withoutStore(t, "init --adopt cluster.xml --name dn_6001 -c m.yaml "+tt.arguments, exitUsage, tt.want)
	}
	if _, err := os.Stat("secrets"); err == nil {
		t.Error("a refused command created the secrets")
	}
}

func TestInitRefusesUnusablePoolsAndSites(t *testing.T) {
	dir := inOpenGaussDir(t)
	const pool = "init --cluster orders -c member.yaml --data-dir lib/data --name m1 --storage /dev/sdb "
	withoutStore(t, pool+"--programs og m1=127.0.0.1", exitUsage, "pass --programs")
	withoutStore(t, pool+"--programs /og --dcf m1=127.0.0.1", exitUsage, "cannot be combined with DCF")
	withoutStore(t, pool+"--programs /og m1=127.0.0.1 m2=localhost", exitUsage, "needs an IPv4 address")
	withoutStore(t, pool+"--programs "+dir+" m1=127.0.0.1", exitError, "openGauss's CM package")
	withoutStore(t, "init --cluster orders --programs /og --storage-trial .", exitRefused, "needs an empty directory")
	withoutStore(t, "init --cluster orders --storage-trial pool --dcf", exitUsage, "cannot be combined with --dcf")
	withoutStore(t, "init --standby-of north.yaml s1=127.0.0.1", exitUsage, "takes no members")

	withoutStore(t, "init --engine opengauss --cluster north -c north.yaml --data-dir lib/data m1=127.0.0.1", exitDone, "member m1")
	withoutStore(t, "init --standby-of north.yaml -c member.yaml", exitUsage, "run gausskit init --partner")
	withoutStore(t, "init --partner south -c north.yaml s1=127.0.0.2", exitDone, "Added the partner south")
	withoutStore(t, "init --standby-of north.yaml --name s1 -c south/member.yaml", exitError, "secrets/replication-password from m1 of north")
}
