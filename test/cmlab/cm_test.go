// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss"
)

const (
	virtualIP = "10.77.0.100"
	// secondVirtualIP belongs to the cluster at the second site.
	secondVirtualIP = "10.77.0.101"
	appPassword     = "Orders-app-1"
	// startCM installs the crontab entry of an installation.
	startCM = `echo '*/1 * * * * om_monitor -L $GAUSSLOG/cm/om_monitor' | crontab -`
)

// install creates a database with the user app, and configures all hosts. It starts nothing.
func (l *lab) install() {
	l.Helper()
	l.installCluster("cluster.xml", virtualIP, l.hosts)
}

// installCluster is like install, for the hosts that an XML file lists. GAUSSKIT_TEST_POOL caches one
// database for each size of cluster.
func (l *lab) installCluster(xml, vip string, hosts []*host) {
	l.Helper()
	nodeName := "dn" // as gs_install names it
	for i := range hosts {
		nodeName += fmt.Sprint("_600", i+1)
	}
	template := filepath.Join(cmp.Or(os.Getenv("GAUSSKIT_TEST_POOL"), l.Dir), "cmlab-"+nodeName)
	if _, err := os.Stat(template); err != nil {
		l.run(fmt.Sprintf(`gs_initdb -D %[1]s --nodename=%[3]s -E UTF8 -w %[2]s
			gs_ctl start -D %[1]s -o '-c shared_buffers=64MB' -p "$GAUSSHOME/bin/gaussdb"
			gsql -d postgres -c "CREATE USER app SYSADMIN MONADMIN PASSWORD '%[2]s'"
			gsql -d postgres -c "CREATE TABLE app.rows (n bigint PRIMARY KEY)"
			gs_ctl stop -D %[1]s`, dataDir, appPassword, nodeName), hosts[0])
		l.local("mv", filepath.Join(l.Dir, hosts[0].Name, dataDir), template)
	}
	for i, h := range hosts {
		l.local("cp", "-a", "--sparse=always", template, filepath.Join(l.Dir, h.Name, dataDir))
		l.run(fmt.Sprintf("bash %[1]s/install.sh %[2]d %[1]s/%[3]s %[4]s", l.Dir, i+1, xml, vip), h)
	}
	l.Note("installed")
}

// awaitCM waits until CM reports a healthy cluster whose primary has the virtual IP address, and
// returns the primary.
func (l *lab) awaitCM() (primary *host) {
	l.Helper()
	l.Await("CM to report a healthy cluster", func() error {
		out, err := l.try(l.hosts[0], "cm_ctl query -Cv")
		if err != nil {
			return err
		}
		s, err := opengauss.ParseClusterStatus(out)
		if err != nil || s.State != opengauss.ClusterStateNormal || len(s.Primaries()) != 1 {
			return fmt.Errorf("%v: %s", err, out)
		}
		primary = l.hosts[s.Primaries()[0].NodeID-1]
		return l.onlyHolder(primary)
	})
	return primary
}

// onlyHolder checks that one host has the virtual IP address, and that no other running host has it.
func (l *lab) onlyHolder(want *host) error {
	for _, h := range l.hosts {
		if h.first == nil {
			continue
		}
		out, err := l.try(h, "ip -o address show to "+virtualIP)
		if err != nil || strings.Contains(out, virtualIP) != (h == want) {
			return fmt.Errorf("only %s should have the virtual IP address, but %s shows %q: %v", want.Name, h.Name, out, err)
		}
	}
	return nil
}

// switchoverByCM returns the command for CM's fast switchover, which does not wait for sessions.
func switchoverByCM(to *host) string {
	return fmt.Sprintf("cm_ctl switchover -f -n %d -D %s", to.number, dataDir)
}
