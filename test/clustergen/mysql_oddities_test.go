// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

type server = mysqltest.Server

// onMySQL adapts a function to [oddity.apply].
func onMySQL(apply func(c *mysqlCluster, s *server) func() error) func(cluster, int) func() error {
	return func(c cluster, i int) func() error { return apply(c.(*mysqlCluster), c.(*mysqlCluster).members[i]) }
}

// doMySQL is like onMySQL for an oddity without a check.
func doMySQL(apply func(c *mysqlCluster, s *server)) func(cluster, int) func() error {
	return onMySQL(func(c *mysqlCluster, s *server) func() error { apply(c, s); return nil })
}

func mysqlOddities(f mysqltest.Flavor) []oddity {
	return slices.Concat(mysqlClusterOddities(f), mysqlLayoutOddities(), mysqlReplicaOddities())
}

// mysqlClusterOddities need all replicas to be working, so they come first.
func mysqlClusterOddities(f mysqltest.Flavor) []oddity {
	return []oddity{
		{name: "asynchronous", lossy: true},
		{name: "writable-at-start", unfenced: f == mysqltest.MariaDB},
		{name: "cascade", excludes: []string{"no-log-updates", "dead-replica", "exhausted-replica", "purged-logs", "wrong-password"}},
		{name: "client-certificates", apply: doMySQL(func(c *mysqlCluster, _ *server) {
			c.everywhere("ALTER USER repl REQUIRE X509")
			for _, s := range c.members[1:] {
				reconfigure(s, "CHANGE REPLICATION SOURCE TO "+c.tls[1:])
			}
		})},
		{name: "relaxed-durability", lossy: true, apply: doMySQL(func(c *mysqlCluster, _ *server) {
			for _, s := range c.members {
				s.Exec("SET GLOBAL sync_binlog=0")
			}
		})},
		{name: "semi-sync-fallback", lossy: true, excludes: []string{"asynchronous"}, apply: doMySQL(func(c *mysqlCluster, _ *server) {
			for _, s := range c.members {
				s.Exec("SET GLOBAL rpl_semi_sync_source_timeout=100", "STOP REPLICA IO_THREAD")
			}
			c.insert()
			for _, s := range c.members[1:] {
				s.Exec("START REPLICA IO_THREAD")
			}
		})},
		{name: "events", announces: "app.tick", excludes: []string{"exhausted-primary"}, apply: onMySQL(scheduleEvent)},
		{name: "purged-logs", onReplica: true, unfit: true, silent: true, excludes: []string{"no-log-updates"}, apply: doMySQL(purgeLogs)},
	}
}

func mysqlLayoutOddities() []oddity {
	return []oddity{
		{name: "report-host", onReplica: true},
		// MariaDB only reports a newer version. MySQL runs from $GAUSSKIT_NEWER_MYSQL_HOME, if that is set.
		{name: "newer-version", onReplica: true},
		{name: "co-primary", onReplica: true, apply: doMySQL(func(c *mysqlCluster, s *server) {
			primary := c.members[0]
			if c.Flavor == mysqltest.MariaDB {
				primary.Exec("SET GLOBAL gtid_slave_pos=@@gtid_binlog_pos")
			}
			c.Sync(primary, s)
			c.addChannel(primary, "", s.Port, c.tls)
			primary.Exec("START REPLICA")
		})},
		{name: "leftover-channel", excludes: []string{"co-primary"}, apply: doMySQL(func(c *mysqlCluster, s *server) {
			closed, err := freeport.Take(1)
			testkit.Must(c.t, err)
			c.addChannel(s, "old", closed[0], "")
		})},
		{name: "named-channel", onReplica: true, apply: doMySQL(func(c *mysqlCluster, s *server) {
			s.Exec("STOP REPLICA", "RESET REPLICA ALL")
			c.addChannel(s, "main", c.members[0].Port, c.tls+", SOURCE_HEARTBEAT_PERIOD=0.2")
			s.Exec("START REPLICA FOR CHANNEL 'main'")
		})},
		{name: "second-source", onReplica: true, unfit: true, withholds: true, apply: onMySQL(addSecondSource)},
		{name: "file-position", onReplica: true, unfit: true, apply: doMySQL(func(c *mysqlCluster, s *server) {
			c.Sync(c.members[0], s)
			reconfigure(s, "CHANGE REPLICATION SOURCE TO "+c.pick("SOURCE_AUTO_POSITION=0", "MASTER_USE_GTID=no"))
		})},
		{name: "no-log-updates", onReplica: true, unfit: true, withholds: true},
		{name: "exhausted-primary", late: true, apply: doMySQL(func(c *mysqlCluster, s *server) {
			testkit.Must(c.t, c.write(c.t.Context(), 0, -1000)) // the client keeps this connection
			c.exhaust(s)
		})},
	}
}

func mysqlReplicaOddities() []oddity {
	const delay, unacknowledging = "CHANGE REPLICATION SOURCE TO SOURCE_DELAY=3600", "SET GLOBAL rpl_semi_sync_replica_enabled=OFF"
	delayed := func(statements ...string) func(cluster, int) func() error {
		return onMySQL(func(c *mysqlCluster, s *server) func() error {
			reconfigure(s, statements...)
			return c.keeps(s, "SQL_Delay", "3600")
		})
	}
	all := []oddity{
		{name: "delayed", unfit: true, apply: delayed(delay)},
		{name: "delayed-unacknowledging", unfit: true, silent: true, apply: delayed(delay, unacknowledging)},
		{name: "unacknowledging", silent: true, apply: doMySQL(func(_ *mysqlCluster, s *server) { reconfigure(s, unacknowledging) })},
		{name: "filtered", unfit: true, withholds: true, apply: onMySQL(func(c *mysqlCluster, s *server) func() error {
			reconfigure(s, c.pick("CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE=(app.ledger)", "SET GLOBAL replicate_ignore_table='app.ledger'"))
			return c.keeps(s, "Replicate_Ignore_Table", "app.ledger")
		})},
		{name: "errant", unfit: true, withholds: true, apply: doMySQL(func(c *mysqlCluster, s *server) {
			s.Exec(c.pick("FLUSH PRIVILEGES", "SET STATEMENT gtid_domain_id=9 FOR ANALYZE TABLE app.ledger"))
		})},
		{name: "broken", unfit: true, withholds: true, apply: doMySQL(func(c *mysqlCluster, s *server) {
			c.Sync(c.members[0], s)
			session, err := s.DB.Conn(c.t.Context())
			testkit.Must(c.t, err)
			_, errOff := session.ExecContext(c.t.Context(), "SET sql_log_bin=0")
			_, errRow := session.ExecContext(c.t.Context(), "INSERT INTO app.ledger VALUES (1), (2), (3)") // the client's first rows
			testkit.Must(c.t, errors.Join(errOff, errRow, session.Close()))
		})},
		{name: "writable-replica", apply: doMySQL(func(_ *mysqlCluster, s *server) { s.Exec("SET GLOBAL read_only=OFF") })},
		{name: "stopped-applier", slow: true, apply: doMySQL(func(_ *mysqlCluster, s *server) { s.Exec("STOP REPLICA SQL_THREAD") })},
		{name: "stopped", silent: true, apply: doMySQL(func(_ *mysqlCluster, s *server) { s.Exec("STOP REPLICA") })},
		{name: "wrong-password", silent: true, withholds: true, apply: doMySQL(func(_ *mysqlCluster, s *server) {
			reconfigure(s, "CHANGE REPLICATION SOURCE TO SOURCE_USER='reader', SOURCE_PASSWORD='changed'")
		})},
		{name: "backup-lock", slow: true, apply: doMySQL(func(c *mysqlCluster, s *server) { c.hold(s, "FLUSH TABLES WITH READ LOCK", "TRUE") })},
		{name: "table-lock", slow: true, apply: doMySQL(func(c *mysqlCluster, s *server) { c.hold(s, "LOCK TABLES app.ledger READ", "time > 1") })},
		{name: "exhausted-replica", slow: true, late: true, apply: doMySQL((*mysqlCluster).exhaust)},
	}
	for i := range all {
		all[i].onReplica = true
	}
	return all
}

// scheduleEvent creates an event whose definer may write to a read-only MariaDB server.
func scheduleEvent(c *mysqlCluster, primary *server) func() error {
	c.everywhere("GRANT EVENT"+c.pick("", ", SUPER")+" ON *.* TO gausskit", "CREATE TABLE app.ticks (id BIGINT UNSIGNED PRIMARY KEY)",
		"CREATE EVENT app.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.ticks VALUES (UUID_SHORT())")
	for _, s := range c.members {
		s.Exec("SET GLOBAL event_scheduler=ON")
	}
	return func() error {
		if c.Flavor == mysqltest.MariaDB && primary.Running() && primary.Value("SELECT @@event_scheduler") != "OFF" {
			return errors.New("the event scheduler is still running on the old primary")
		}
		return nil
	}
}

// purgeLogs leaves a replica behind, and removes what it lacks from the logs of all other members.
func purgeLogs(c *mysqlCluster, behind *server) {
	behind.Exec("STOP REPLICA IO_THREAD")
	others := slices.DeleteFunc(slices.Clone(c.members), func(s *server) bool { return s == behind })
	c.insert()
	c.Sync(c.members[0], others[1:]...)
	for _, s := range others {
		s.Exec("FLUSH LOCAL BINARY LOGS")
	}
	for _, s := range others {
		mysqltest.Eventually(c.t, "the purge", func() error { // a purge skips a log that is still in use
			c.insert()
			s.Exec("PURGE BINARY LOGS TO 'binlog.000002'")
			if s.Try("SHOW BINLOG EVENTS IN 'binlog.000001' LIMIT 1") == nil {
				return errors.New("the first log still exists")
			}
			return nil
		})
	}
	behind.Exec("START REPLICA IO_THREAD")
}

// addSecondSource feeds a replica from a server outside the cluster, which keeps writing.
func addSecondSource(c *mysqlCluster, s *server) func() error {
	if c.Flavor == mysqltest.MariaDB {
		c.outsider.Exec("SET GLOBAL gtid_domain_id=7")
		c.outsider.DB.SetMaxIdleConns(0) // only new sessions use the domain
	}
	c.outsider.Exec("SET GLOBAL read_only=OFF", "SET GLOBAL event_scheduler=ON", "CREATE DATABASE feed", "CREATE TABLE feed.t (id BIGINT UNSIGNED PRIMARY KEY)",
		"CREATE EVENT feed.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO feed.t VALUES (UUID_SHORT())")
	c.addChannel(s, "feed", c.outsider.Port, "")
	s.Exec("START REPLICA FOR CHANNEL 'feed'")
	s.Await("SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'feed'", "1")
	return func() error {
		i := slices.Index(c.channels(s, c.pick("Source_Port", "Master_Port")), fmt.Sprint(c.outsider.Port))
		if i < 0 || c.channels(s, c.pick("Replica_IO_Running", "Slave_IO_Running"))[i] != "Yes" {
			return fmt.Errorf("%s no longer replicates from its second source", s.Address)
		}
		return nil
	}
}
