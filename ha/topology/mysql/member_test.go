// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
)

// captured loads responses that were recorded from a real server. Each line of the testdata file
// holds the result of one query.
func captured(t *testing.T, name, server string) *reading {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name+".jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	r := &reading{variables: row{}, status: row{}}
	for line := range strings.Lines(string(text)) {
		var answer struct {
			On, Query string
			Columns   []string
			Rows      [][]string
		}
		if err := json.Unmarshal([]byte(line), &answer); err != nil {
			t.Fatal(err)
		}
		var rows []row
		for _, values := range answer.Rows {
			rows = append(rows, row{})
			for i, column := range answer.Columns {
				rows[len(rows)-1][canonical(strings.TrimPrefix(strings.TrimPrefix(column, "@@"), "global."))] = values[i]
			}
		}
		switch q := answer.Query; {
		case answer.On != server:
		case strings.HasPrefix(q, "SELECT @@"):
			maps.Copy(r.variables, rows[0])
			r.release, r.gtids = parseRelease(rows[0]["version"]), row{"executed": rows[0]["gtid_executed"]}
		case strings.HasPrefix(q, "SHOW GLOBAL VARIABLES"):
			maps.Copy(r.variables, pairs(rows))
		case strings.HasPrefix(q, "SHOW GLOBAL STATUS"):
			r.status = pairs(rows)
		case q == r.sql("SHOW REPLICA STATUS"):
			r.channels = rows
		case q == r.sql("SHOW REPLICAS"):
			r.replicas = rows
		case strings.Contains(q, "processlist"):
			r.threads = rows
		}
	}
	return r
}

func (r *reading) mustMember(t *testing.T) topology.Member {
	t.Helper()
	m, err := r.member("")
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestStatusOfOtherReleasesIsParsed(t *testing.T) {
	for version, timeout := range map[string]string{"5.7.20": "master_timeout", "8.0.33": "source_timeout", "9.6.0": "source_timeout"} {
		r := captured(t, "mysql-"+version, "primary")
		primary, replica := r.mustMember(t), captured(t, "mysql-"+version, "replica1").mustMember(t)
		if primary.Version != version || primary.Role != topology.Primary || !primary.Writable || replica.Writable {
			t.Errorf("%s: primary %+v; want a writable primary of version %v, and a read-only replica", version, primary, version)
		}
		if s := primary.Sync; s.Required != 1 || s.Connected != 2 || s.FellBack || s.Gaps[0] != "rpl_semi_sync_"+timeout+" = 10000" {
			t.Errorf("%s: semi-sync = %+v, want 1 required, 2 connected, no fallback, and %s as the first gap", version, s, timeout)
		}
		// The second replica has no report_host.
		if d := primary.Downstreams; len(d) != 2 || d[0].ID != replica.ID || !strings.HasPrefix(fmt.Sprint(d[1].Addresses), "[127.0.0.1:") {
			t.Errorf("%s: downstreams %+v; want two, with the replica first", version, d)
		}
		if !replica.Replicating() || !replica.Binlog.UsesGTID || replica.Received.Compare(primary.Received) != topology.Equal {
			t.Errorf("%s: replica %+v; want a replica that uses GTIDs and has caught up", version, replica)
		}
		if u := replica.Upstream; u.ID != primary.ID || u.Address != "127.0.0.1:"+r.variables["port"] {
			t.Errorf("%s: upstream %+v; want the primary's ID and address", version, u)
		}
	}
}

func TestGaleraIsRecognized(t *testing.T) {
	r := captured(t, "galera", "galera")
	m := r.mustMember(t)
	if want := (topology.Group{Kind: topology.Galera, Name: "my_wsrep_cluster", Size: 1, HasQuorum: true}); m.Group == nil || *m.Group != want {
		t.Fatalf("group %+v", m.Group)
	}
	if New(Config{}).Supports(topology.OpFence, m) || !m.Writable || len(m.Peers) > 0 {
		t.Errorf("member %+v; want a writable member without peers, which cannot be fenced", m)
	}
	r.variables["port"], r.variables["wsrep_cluster_address"] = "3306", "gcomm://a,b:4567,[fd00::1]?pc.wait_prim=no"
	r.status["wsrep_cluster_size"], r.status["wsrep_cluster_status"] = "3", "non-Primary"
	r.status["wsrep_incoming_addresses"] = "AUTO,a:3306,b:0"
	if m = r.mustMember(t); m.Writable || m.Group.HasQuorum || fmt.Sprint(m.Peers) != "[a:3306 b:3306 [fd00::1]:3306]" {
		t.Errorf("without a quorum: %+v", m)
	}
}

func TestArgumentsAreNotTranslated(t *testing.T) {
	got := parseRelease("5.7.20-log").sql("CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD = %s", quote(`REPLICA\'%s`))
	if want := `CHANGE MASTER TO MASTER_PASSWORD = 'REPLICA\\''%s'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOwnedGTIDsOfSeveralOrigins(t *testing.T) {
	const a, b = "11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"
	for owned, want := range map[string]string{
		"":                          "",
		a + ":3#12:4#13":            a + ":3-4",
		a + ":3#12" + b + ":1#9":    a + ":3," + b + ":1",
		a + ":3#12,\n" + b + ":1#9": a + ":3," + b + ":1",
	} {
		if got, err := topology.ParseGTIDSet(ownedGTIDs(owned)); err != nil || got.String() != want {
			t.Errorf("gtid_owned %q is read as %q (%v), want %q", owned, got, err, want)
		}
	}
}
