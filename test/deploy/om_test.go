// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// xmlFile describes two servers on the first hosts.
const xmlFile = "../../internal/deploy/clusterfile/testdata/cluster.xml"

func TestXMLFileCreatesACluster(t *testing.T) {
	l := newLab(t, "opengauss", 2)
	l.write(l.path("cluster.xml"), l.read(xmlFile), 0o644)
	l.expect(3, "apply cluster.xml --yes", "openGauss is not installed in /opt/om/app")
	l.expect(0, "apply cluster.xml --yes --archive "+os.Getenv("GAUSSKIT_ARCHIVE"), "the loss of either host stops writes")
	l.expect(0, "apply cluster.xml", "nothing to do")
	l.on(l.hosts[1], `test -e /opt/om/data/dn/postmaster.pid; grep -q "zone: AZ2" /etc/gausskit/member.yaml`)
}

// installLikeOM starts a primary and a standby with the layout and the settings that gs_install gives them.
func (l *lab) installLikeOM() {
	for i, h := range l.hosts[:2] {
		other := l.hosts[1-i]
		l.send(h, os.Getenv("GAUSSKIT_ARCHIVE"), "/root/server.tar")
		l.on(h, "useradd --system -m omm; mkdir -p /opt/om/app /opt/om/data; tar -C /opt/om/app -xf /root/server.tar; chown -R omm: /opt/om")
		settings := fmt.Sprintf(`port = 15400
listen_addresses = 'localhost,%[1]s'
application_name = 'dn_600%[3]d'
wal_level = hot_standby
hot_standby = on
shared_buffers = 128MB
synchronous_standby_names = 'ANY 1(dn_600%[4]d)'
most_available_sync = on
replconninfo1 = 'localhost=%[1]s localport=15401 localheartbeatport=15405 localservice=15404 `+
			`remotehost=%[2]s remoteport=15401 remoteheartbeatport=15405 remoteservice=15404'
`, h.address, other.address, i+1, 2-i)
		start := []string{"gs_ctl start -M primary", "gs_ctl build -b full -M standby"}[i]
		l.write(l.path("install"), fmt.Sprintf(`export GAUSSHOME=/opt/om/app PGDATA=/opt/om/data/dn; export PATH=$GAUSSHOME/bin:$PATH LD_LIBRARY_PATH=$GAUSSHOME/lib
gs_initdb --nodename=dn_6001_6002 -w Initial_123 --locale=C -E UTF8
cat >>$PGDATA/postgresql.conf <<'END'
%sEND
echo 'host all omm %s/32 trust' >>$PGDATA/pg_hba.conf
%s </dev/null >$HOME/start.log 2>&1 || { tail $HOME/start.log; exit 1; }
`, settings, other.address, start), 0o644)
		l.send(h, l.path("install"), "/tmp/install")
		l.on(h, "cd /; sudo -H -u omm sh -e /tmp/install")
	}
}

func TestClusterOfOMIsAdopted(t *testing.T) {
	l := newLab(t, "opengauss", 3)
	l.installLikeOM()
	processes := func() string {
		return l.on(l.hosts[0], "head -n 1 /opt/om/data/dn/postmaster.pid") + l.on(l.hosts[1], "head -n 1 /opt/om/data/dn/postmaster.pid")
	}
	before := processes()
	l.write(l.path("cluster.xml"), l.read(xmlFile), 0o644)
	l.expect(0, "apply cluster.xml --dry-run", "start dn_6001, dn_6002")
	l.write(l.path("cluster.yaml"), l.expect(0, "export cluster.xml", "shadow: true", "degrade: 5s"), 0o644)
	l.edit("hosts:\n", "hosts:\n- {name: w1, address: 10.0.0.13, witness: true}\n")
	l.apply()
	l.edit("shadow: true\n", "")
	l.apply("take over orders")
	if after := processes(); after != before {
		t.Errorf("the servers' processes have changed from %s to %s", before, after)
	}
	if status := l.on(l.hosts[0], "gausskit switchover --yes"); !strings.Contains(status, "dn_6002 is the primary") {
		t.Errorf("the switchover printed %q, want dn_6002 as the primary", status)
	}
}
