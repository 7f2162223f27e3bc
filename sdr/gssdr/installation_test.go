// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"errors"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

func TestInstallation(t *testing.T) {
	text := golden(t, "installation.xml")
	got, err := gssdr.ParseInstallation("cluster.xml", []byte(text))
	ip := netip.MustParseAddr
	want := gssdr.Installation{Name: "north", App: "/opt/omm/app", Temp: "/opt/omm/tmp", Tools: "/opt/huawei/wisequery", Log: "/var/log/gaussdb", HasCM: true, Port: 15400, Servers: []gssdr.Server{
		{Name: "dn_6001", Host: "node1", IP: ip("192.168.0.1"), DataIP: ip("10.9.0.1"), Dir: "/data/dn", SSHIP: ip("192.168.0.1")},
		{Name: "dn_6002", Host: "node2", IP: ip("192.168.0.2"), DataIP: ip("192.168.0.2"), Dir: "/data/dn", SSHIP: ip("192.168.0.2")},
	}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("read %+v, %v, want %+v", got, err, want)
	}
	for change, wants := range map[[2]string]string{
		{`name="dataNum"`, `name="cascadeRole"`}:                   `cascadeRole: "1": must be on or off`,
		{`name="dataNum" value="1"`, `name="sshPort" value="ssh"`}: `sshPort: "ssh": not a valid port`,
		{"dataNode1", "dataNode"}:                                  "dataNode1: no DEVICE has this parameter",
		{`value="/opt/omm/tmp"`, `value="tmp"`}:                    `tmpMppdbPath: "tmp": not an absolute path`,
		{`name="gaussdbAppPath"`, `name="x"`}:                      `gaussdbAppPath: not an absolute path`,
		{",node2,/data/dn", ",node2"}:                              `a directory is missing`,
		{",node2,/data/dn", ",node9,/data/dn"}:                     `dataNode1: "node9": no DEVICE has this name`,
		{`value="192.168.0.2"`, `value="node2"`}:                   `backIp1: "node2": not an IP address`,
		{`name="clusterName"`, `name="theCluster"`}:                `clusterName: missing`,
	} {
		_, err := gssdr.ParseInstallation("x", []byte(strings.Replace(text, change[0], change[1], 1)))
		if !errors.Is(err, gssdr.ErrInvalid) || !strings.Contains(err.Error(), wants) {
			t.Errorf("%q: %v, want %q", change[1], err, wants)
		}
	}
}

// TestInstallationAsOMReadsIt verifies that defaults are applied, and that PARAMs are read from all
// DEVICE elements, not only from the primary's.
func TestInstallationAsOMReadsIt(t *testing.T) {
	text := strings.NewReplacer(
		`name="tmpMppdbPath" value="/opt/omm/tmp"`, `name="gaussdbToolPath" value="/opt/omm/om/"`,
		`<PARAM name="cmsNum" value="1"/>`, "",
		`<DEVICE sn="node2">`, `<DEVICE sn="node2"><PARAM name="cmsNum" value="1"/><PARAM name="cascadeRole" value="on"/>
			<PARAM name="sshIp1" value="172.16.0.2"/><PARAM name="sshPort" value="2222"/>`,
	).Replace(golden(t, "installation.xml"))
	x, err := gssdr.ParseInstallation("cluster.xml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if s := x.Servers[1]; !x.HasCM || !s.Cascade || s.SSHIP.String() != "172.16.0.2" || s.SSHPort != 2222 {
		t.Errorf("read %+v; want CM, and a cascade standby with SSH on 172.16.0.2:2222", x)
	}
	for _, want := range []string{
		"PGHOST=/opt/omm/om/omm_mppdb", "GAUSSLOG=/var/log/gaussdb/omm", "PATH=/opt/omm/app/bin:/opt/omm/om/script/gspylib/pssh/bin:/opt/omm/om/script",
	} {
		if env := x.Env("omm"); !slices.Contains(env, want) {
			t.Errorf("no %s in %q", want, env)
		}
	}
}

func TestRepeatedParamsAsOMReadsThem(t *testing.T) {
	text := strings.NewReplacer(
		"</CLUSTER>", `<PARAM name="gaussdbAppPath" value="/second"/></CLUSTER>`,
		"</DEVICE>", `<PARAM name="azName" value="AZ1"/><PARAM name="azName" value="AZ2"/></DEVICE>`,
	).Replace(golden(t, "installation.xml"))
	x, err := gssdr.ParseInstallation("cluster.xml", []byte(text))
	if err != nil || x.App != "/opt/omm/app" || x.Servers[0].Zone != "AZ2" {
		t.Errorf("read %+v, %v; want the first gaussdbAppPath and the last azName", x, err)
	}
}
