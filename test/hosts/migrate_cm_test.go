// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestMigrationFromCM follows docs/deploy/migrate-cm.md on real openGauss servers. The test takes the place of
// OM and CM: it starts the servers with gs_ctl, and locks each standby to the primary as CM does.
// One standby keeps its application_name, and the other is named after its host.
func TestMigrationFromCM(t *testing.T) {
	fixture.OnOpenGauss(t, newMigration, (*migration).migrateFromCM)
}

func (m *migration) migrateFromCM() {
	home := fixture.GaussHome(m)
	primary, renamed := m.Hosts[0], m.Hosts[2]
	primary.Name, m.Hosts[1].Name, renamed.Name = "dn_6001", "dn_6002", "db3.example.com"
	m.installAsOM()
	m.execute(gaussTool+`gsql -p 5432 -d postgres -c "SELECT * FROM disable_conn('specify_connection', '`+primary.Addr+`', 5433)"`, m.Hosts[1:]...)
	for _, h := range m.Hosts {
		m.WriteFile(h.File, fmt.Sprintf("cluster: orders\nname: %s\nengine: opengauss\naddress: %s:5432\ndataDir: %s/data\nstore: {endpoints: [10.77.0.1:2379]}\n"+
			"server: {programs: %s}\nhttp: {listen: %q}\nreplication: {password: Between-members-1, peers: %s}\n%s\n",
			h.Name, h.Addr, h.Dir, home, managerPort, fixture.Peers(m.Others(h)), fixture.Step(m, "deploy/migrate-cm.md", "shadow: true")), 0o644)
	}
	app := m.startApplication("cm", primary.Addr+":5432", nil)
	m.conn = m.applicationConfig(primary.Address())

	before := m.files("postgresql.conf", "pg_hba.conf", "postmaster.pid")
	m.execute("gausskit member --check\nsystemctl enable --now gausskit-member", m.Hosts...)
	m.roles(managerPort)
	m.CreateTables()
	m.AwaitOutput(primary, 0, "synchronous set is recorded", "take-over", "cm", "--dry-run", "--force") // the only etcd server is on the primary's host
	m.execute("gausskit status\ngausskit history --shadow", primary)
	if m.files("postgresql.conf", "pg_hba.conf", "postmaster.pid") != before {
		m.Error("a manager in shadow mode changed its server")
	}

	app.Gaps.Mark()
	m.execute(fixture.Step(m, "deploy/migrate-cm.md", "gausskit take-over cm")+" --force", primary)
	m.holds("count(*) = 1 FROM pg_stat_replication WHERE application_name LIKE '%[_member_db3.example.com]' AND sync_state = 'Quorum'")
	m.AwaitOutput(primary, 0, "", "switchover", renamed.Name, "--dry-run")
	app.Verify("the take-over")
	gap, writes := app.Blocked()
	m.Logf("RESULT take-over: %d writes, at most %v apart", writes, gap.Round(time.Millisecond))
	if n := app.Outages.Load(); n > 0 {
		m.Errorf("writes failed %d times, want never", n)
	}
	for _, h := range m.Hosts[:2] {
		if pid, err := os.ReadFile(filepath.Join(h.Data, "postmaster.pid")); err != nil || !strings.Contains(before, string(pid)) {
			m.Errorf("the server of %s was restarted: %v", h.Name, err)
		}
	}

	m.execute("gausskit switchover --yes "+renamed.Name, primary)
	m.InSession(m.serverOf(renamed), func(conn *pgx.Conn) error {
		var newest int64
		err := conn.QueryRow(m.Context(), "SELECT max(n) FROM by_cm").Scan(&newest)
		if err == nil && newest < app.Newest() {
			m.Errorf("the new primary has rows up to %d, but %d was acknowledged", newest, app.Newest())
		}
		return err
	})
}

// gaussTool precedes a command of openGauss.
const gaussTool = `env LD_LIBRARY_PATH="$GAUSSHOME/lib" PATH="$GAUSSHOME/bin:$PATH" PGHOST="$HOME" `

// installAsOM starts a synchronous cluster with the database orders. The first host is its primary.
func (m *migration) installAsOM(settings ...string) {
	primary := m.Hosts[0]
	m.execute(gaussTool+`gs_initdb -D "$HOME/data" --nodename=dn_6001_6002_6003 -w `+appPassword, primary)
	m.execute("cp -a --sparse=always "+primary.Dir+"/data data", m.Hosts[1:]...)
	for i, h := range m.Hosts {
		m.configureAsOM(i, h, settings)
	}
	m.execute(gaussTool+`gs_ctl start -t 240 -D "$HOME/data" -l server.log -M primary`, primary)
	m.execute(gaussTool+`gs_ctl start -t 240 -D "$HOME/data" -l server.log -M standby`, m.Hosts[1:]...)
	gsql := gaussTool + "gsql -p 5432 -d postgres -c "
	m.execute(gsql+`"CREATE USER app SYSADMIN PASSWORD '`+appPassword+`'"`+"\n"+gsql+`"CREATE DATABASE orders OWNER app"`, primary)
	m.execute(strings.Replace(gsql, "postgres", "orders", 1)+`"GRANT ALL ON SCHEMA public TO app"`, primary)
}

// configureAsOM writes a server's configuration.
func (m *migration) configureAsOM(i int, h *host, further []string) {
	settings := fmt.Sprintf("\nport = 5432\nlisten_addresses = '%s'\nunix_socket_directory = '%s'\napplication_name = 'dn_600%d'\n", h.Addr, h.Dir, i+1) +
		"wal_level = hot_standby\nhot_standby = on\nsynchronous_commit = on\nshared_buffers = 32MB\ncstore_buffers = 16MB\n" + untidy.GaussParameter + " = on\n"
	settings += strings.Join(further, "\n") + "\n"
	var standbys []string
	for j, other := range m.Hosts {
		if other != h {
			standbys = append(standbys, fmt.Sprintf("dn_600%d", j+1))
			settings += fmt.Sprintf("replconninfo%d = 'localhost=%s localport=5433 localheartbeatport=5437 localservice=5436 "+
				"remotehost=%s remoteport=5433 remoteheartbeatport=5437 remoteservice=5436'\n", len(standbys), h.Addr, other.Addr)
		}
	}
	for name, text := range map[string]string{
		"data/postgresql.conf": settings + "synchronous_standby_names = 'ANY 1(" + strings.Join(standbys, ",") + ")'\n",
		"data/pg_hba.conf":     "\nhost all omm 10.77.0.0/30 trust\nhost orders app 10.77.0.254/32 sha256\n",
	} {
		path := filepath.Join(h.Dir, name)
		m.Must(os.WriteFile(path, []byte(m.ReadFile(path)+text), 0o644))
	}
}
