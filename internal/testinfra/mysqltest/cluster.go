// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysqltest

import (
	"fmt"
	"slices"
	"testing"
)

// Options describe a cluster. The zero value is one server with the settings that the manual
// recommends: lossless semi-synchronous replication, fast heartbeats, read-only after a restart.
type Options struct {
	// Parents holds the index of each replica's source. Server 0 is the primary, so {0, 0, 1} means
	// two direct replicas, and a third that follows the first. A server whose source is -1 stands alone.
	Parents []int
	// Async leaves semi-synchronous replication off.
	Async bool
	// SlowHeartbeat keeps the server's defaults for heartbeats and for the pause between reconnections.
	SlowHeartbeat bool
	// Proxied puts a proxy in front of each server. It is required for [Server.Cut].
	Proxied bool
	// Arguments are additional options for every server.
	Arguments []string
	// Own holds further options for single servers, by index.
	Own map[int][]string
	// Programs holds the path of another release's server program for single servers, by index.
	Programs map[int]string
}

// replication returns the server options for replication.
func (f Flavor) replication(o Options) []string {
	options := []string{"--log-slave-updates", "--gtid-strict-mode=ON"}
	if f == MySQL {
		options = []string{
			"--mysqlx=OFF", "--gtid-mode=ON", "--enforce-gtid-consistency=ON",
			"--plugin-load-add=semisync_source.so", "--plugin-load-add=semisync_replica.so", "--plugin-load-add=mysql_clone.so",
			"--performance-schema-digests-size=0", "--performance-schema-error-size=0",
			"--performance-schema-events-statements-history-long-size=0", "--performance-schema-events-statements-history-size=0",
		}
	}
	if !o.Async {
		for _, option := range []string{"replica_enabled=ON", "source_timeout=4000000000", "source_wait_point=AFTER_SYNC"} {
			options = append(options, f.Dialect("--rpl_semi_sync_"+option))
		}
	}
	return options
}

// Cluster is a primary with its replicas.
type Cluster struct {
	Flavor  Flavor
	Servers []*Server // Servers[i] has server_id i+1

	options Options
}

// NewCluster starts a cluster and waits until all replicas are connected. The servers are killed
// when the test ends.
func NewCluster(t testing.TB, f Flavor, o Options) *Cluster {
	t.Helper()
	c := &Cluster{Flavor: f, options: o}
	for i := range len(o.Parents) + 1 {
		c.Servers = append(c.Servers, newServer(t, f, i+1, o))
	}
	c.Reset()
	return c
}

// Reset returns the cluster to its initial state, with empty data directories.
func (c *Cluster) Reset() {
	f, o := c.Flavor, c.options
	for _, s := range c.Servers {
		s.wipe()
	}
	for _, s := range c.Servers {
		s.launch(nil)
	}
	for _, s := range c.Servers {
		s.awaitStart()
	}
	primary := c.Servers[0]
	semiSync := !o.Async && slices.Contains(o.Parents, 0)
	if semiSync {
		primary.Exec("SET GLOBAL rpl_semi_sync_source_enabled=ON")
	}
	direct := 0
	var replicas []*Server
	for i, parent := range o.Parents {
		if parent < 0 {
			continue
		}
		c.Follow(c.Servers[i+1], c.Servers[parent])
		replicas = append(replicas, c.Servers[i+1])
		if parent == 0 {
			direct++
		}
	}
	if semiSync {
		primary.Await(f.Status("rpl_semi_sync_source_clients"), fmt.Sprint(direct))
	}
	if primary.Value("SELECT @@read_only") != "0" { // a needless SET would hide the value at the start
		primary.Exec("SET GLOBAL read_only=OFF")
	}
	primary.Exec("INSERT INTO app.ledger VALUES (0)", "DELETE FROM app.ledger")
	c.Sync(primary, replicas...)
}

// Follow points a replica at a source as an administrator would, without any check.
func (c *Cluster) Follow(replica, source *Server) {
	replica.t.Helper()
	change := fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%d, SOURCE_USER='%s', SOURCE_PASSWORD=%q, SOURCE_AUTO_POSITION=1",
		source.Port, Replication, Password)
	if c.Flavor == MySQL {
		change += ", GET_SOURCE_PUBLIC_KEY=1, SOURCE_RETRY_COUNT=86400"
	}
	if !c.options.SlowHeartbeat {
		change += ", SOURCE_HEARTBEAT_PERIOD=0.2, SOURCE_CONNECT_RETRY=1"
	}
	replica.Exec("STOP REPLICA", change, "START REPLICA")
}

// Sync waits until the replicas have applied everything in the binary log of source.
func (c *Cluster) Sync(source *Server, replicas ...*Server) {
	source.t.Helper()
	position, wait := "SELECT @@global.gtid_executed", "SELECT WAIT_FOR_EXECUTED_GTID_SET('%s', 1)"
	if c.Flavor == MariaDB {
		position, wait = "SELECT @@gtid_binlog_pos", "SELECT MASTER_GTID_WAIT('%s', 1)"
	}
	wait = fmt.Sprintf(wait, source.Value(position))
	for _, r := range replicas {
		r.Await(wait, "0")
	}
}
