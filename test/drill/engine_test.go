// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// engine holds the settings and SQL statements that are specific to one database product.
type engine struct {
	name     string // engine name in the member file
	programs string // server.programs
	// olderMinor holds an older release of the same major version if there is one, and otherwise equals
	// programs. nextMajor holds the version to upgrade to, or is empty.
	olderMinor, nextMajor string
	walDir                string
	access                string // rules for pg_hba.conf
	ssl                   string // libpq keywords of the application
	// parameters sets low resource limits, so that the server recycles WAL during a single
	// scenario.
	parameters, initOptions string
	maxWAL                  int64    // maximum size of walDir on a healthy member, in bytes
	schema                  []string // creates the tables
	tables                  []string // tables to compare across members
	churn                   []string // statements that run in a loop, concurrently with the writers
	recycle                 []string // statements that let the server remove old WAL
	simulated               bool
}

func (e engine) isPostgres() bool { return e.name == "postgresql" }

const gaussParameters = "shared_buffers: 64MB, cstore_buffers: 16MB, " + untidy.GaussParameter + ": on"

const rowsTable = "CREATE TABLE acked (n bigint PRIMARY KEY)"

// workload returns the schema and the background statements for a real server.
func workload(tablespace, switchWAL string) (schema, churn, recycle []string) {
	const text = "repeat(md5(random()::text), 25)"
	schema = []string{
		rowsTable,
		"CREATE TABLESPACE cold LOCATION '" + tablespace + "'",
		"CREATE TABLE large (id int PRIMARY KEY, body text) TABLESPACE cold",
		"CREATE TABLE rebuilt (id int, body text) TABLESPACE cold",
		"CREATE UNLOGGED TABLE scratch (id int, body text)",
		"INSERT INTO large SELECT i, " + text + " FROM generate_series(1, 4000) i",
	}
	churn = []string{
		"UPDATE large SET body = " + text + " WHERE id % 20 = (SELECT floor(random() * 20))",
		"INSERT INTO scratch SELECT i, " + text + " FROM generate_series(1, 100) i",
		"TRUNCATE rebuilt; INSERT INTO rebuilt SELECT i, " + text + " FROM generate_series(1, 200) i",
		"DELETE FROM scratch WHERE id % 2 = 0",
		"VACUUM large",
		"TRUNCATE scratch",
	}
	return schema, churn, []string{"SELECT " + switchWAL, "CHECKPOINT"}
}

func (c *cluster) postgresPrograms() string {
	if *pgbinFlag != "" {
		return *pgbinFlag
	}
	return fixture.Postgres(c).Dir
}

func (c *cluster) chooseEngine(lan *hostlab.LAN) engine {
	e := engine{tables: []string{"acked", "large", "rebuilt"}}
	var addresses []string
	for _, h := range lan.Hosts {
		addresses = append(addresses, h.Addr)
	}
	c.tls = untidy.NewTLS(c, c.Dir, addresses, "dba", "gausskit")
	switch *engineFlag {
	case "postgres":
		e.programs = c.postgresPrograms()
		e.name, e.walDir, e.maxWAL, e.nextMajor = "postgresql", "pg_wal", 64<<20, *nextMajorFlag
		e.access, e.ssl = c.tls.Rule("all", "dba")+", "+c.tls.Rule("replication", "dba"), c.tls.DSN("dba")
		e.initOptions = "--wal-segsize=1, --data-checksums, --no-sync, --encoding=UTF8"
		e.parameters = "shared_buffers: 32MB, min_wal_size: 4MB, max_wal_size: 16MB, wal_keep_size: 8MB, " +
			untidy.Parameters + ", " + c.tls.Parameters()
		e.schema, e.churn, e.recycle = workload(c.Path("tablespace/cold"), "pg_switch_wal()")
	case "opengauss":
		e.name, e.programs, e.walDir, e.maxWAL = "opengauss", os.Getenv("GAUSSHOME"), "pg_xlog", 512<<20
		e.access, e.ssl = "host all all 10.77.0.0/24 sha256, host replication dba 10.77.0.0/24 sha256", "sslmode=disable"
		e.parameters = gaussParameters + ", wal_keep_segments: 4, checkpoint_segments: 4"
		e.schema, e.churn, e.recycle = workload(c.Path("tablespace/cold"), "pg_switch_xlog()")
		e.churn = append(slices.Repeat(e.churn, 2), "SELECT pg_switch_xlog()") // each WAL segment is 16 MiB
		if e.programs == "" {
			// The simulated server has no tablespaces and never removes WAL.
			e.programs, e.simulated, e.parameters = c.Path("opengauss"), true, ""
			e.schema, e.tables, e.churn, e.recycle = []string{rowsTable}, []string{"acked"}, nil, nil
			c.Must(gaussdbsim.InstallPlain(c.Context(), e.programs))
			break
		}
		c.MustRun(exec.Command("chown", "omm:", c.Path("ca.crt"), c.Path("server.crt"), c.Path("server.key")))
		e.access, e.ssl = strings.ReplaceAll(e.access, "host ", "hostssl "), c.tls.DSN("dba")
		e.parameters += ", archive_mode: on, archive_command: 'cp %p " + c.Path("archive") + "/%f', " + c.tls.Parameters()
	default:
		c.Fatalf("unknown engine %q", *engineFlag)
	}
	if e.olderMinor = e.programs; e.isPostgres() {
		e.olderMinor = untidy.OlderMinor(e.programs)
	}
	e.parameters = strings.Trim(e.parameters+", "+*parametersFlag, ", ")
	return e
}

func TestMain(m *testing.M) { os.Exit(fixture.Main(m, nil)) }
