// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

const installationXML = `<ROOT><CLUSTER><PARAM name="clusterName" value="orders"/><PARAM name="gaussdbAppPath" value="%s"/></CLUSTER>
<DEVICELIST><DEVICE><PARAM name="name" value="a"/><PARAM name="backIp1" value="10.77.0.1"/><PARAM name="dataPortBase" value="5432"/>
<PARAM name="dataNode1" value="%s,b,%s,c,%s"/></DEVICE>
<DEVICE><PARAM name="name" value="b"/><PARAM name="backIp1" value="10.77.0.2"/></DEVICE>
<DEVICE><PARAM name="name" value="c"/><PARAM name="backIp1" value="10.77.0.3"/></DEVICE></DEVICELIST></ROOT>`

// TestAdoptionFromXML follows docs/opengauss/opengauss-adopt.md on real servers, without editing a file. The
// adopted cluster then survives a switchover and the loss of its primary.
func TestAdoptionFromXML(t *testing.T) {
	fixture.OnOpenGauss(t, newMigration, (*migration).adoptFromXML)
}

func (m *migration) adoptFromXML() {
	const page = "opengauss/opengauss-adopt.md"
	home := fixture.GaussHome(m)
	first := m.Hosts[0]
	m.installAsOM()
	m.WriteFile(m.Path("cluster.xml"), fmt.Sprintf(installationXML, home, first.Data, m.Hosts[1].Data, m.Hosts[2].Data), 0o644)
	cfg, err := gausspgx.ParseConfig(fixture.AppURL(appPassword, 1, m.Hosts...))
	m.Must(err)
	m.conn = cfg
	app := m.StartWriter("the application", m.Table(cfg, "t"), 50*time.Millisecond, 10*time.Second)
	servers := m.files("postmaster.pid")

	for i, h := range m.Hosts {
		h.Name = fmt.Sprint("dn_600", i+1)
		if h != first {
			m.execute("cp -rp "+first.Dir+"/secrets .", h)
		}
		m.execute(strings.Replace(fixture.Step(m, page, "gausskit init"), "/opt/software", m.Dir, 1), h)
	}
	m.execute(fixture.Step(m, page, "gausskit member --check"), m.Hosts...)
	m.CreateTables()
	m.AwaitOutput(first, 0, "synchronous set is recorded", "take-over", "om", "--dry-run")
	m.execute(fixture.Step(m, page, "gausskit take-over"), first)
	m.holds("count(*) = 2 FROM pg_stat_replication WHERE sync_state = 'Quorum'")
	app.Verify("the take-over")
	if n := app.Outages.Load(); n > 0 || m.files("postmaster.pid") != servers {
		m.Errorf("the take-over restarted a server, or writes failed: %d times, want never", n)
	}
	m.InSession(cfg, func(conn *pgx.Conn) error {
		var names string
		err := conn.QueryRow(m.Context(), "SHOW synchronous_standby_names").Scan(&names)
		if err == nil && !strings.HasPrefix(names, "ANY 1") {
			m.Errorf("synchronous_standby_names = %q after the take-over, want ANY 1", names)
		}
		return err
	})

	next := m.Hosts[1]
	m.AwaitOutput(first, 0, "", "switchover", next.Name, "--yes")
	app.Verify("a switchover")
	m.ChangeTables()
	m.AwaitOutput(next, 0, "", "switchover", first.Name, "--dry-run")
	m.PowerOff(next)
	app.Verify("the loss of the primary")
}
