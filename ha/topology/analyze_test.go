// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var update = flag.Bool("update", false, "rewrite the tables of docs/reference/problems.md")

// edit changes members of a snapshot.
type edit func(Snapshot)

// cluster builds a healthy cluster from links such as "p p>a a>c".
func cluster(kind Kind, links string, edits ...edit) Snapshot {
	s := Snapshot{Kind: kind}
	for link := range strings.FieldsSeq(links) {
		m := Member{Address: link, Kind: kind, Version: "15.4", Role: Primary, Writable: true, Received: Position{LSN: 1000, Timeline: 1}}
		if parent, address, ok := strings.Cut(link, ">"); ok {
			m.Address, m.Parent, m.Role, m.Writable = address, parent, Replica, false
			m.Upstream = &Upstream{State: Streaming, Applying: true, Acknowledges: true}
		}
		if kind == MySQL {
			m.Received, m.Binlog = executed(":1-9"), &Binlog{ServerID: uint32(len(s.Members) + 1), Enabled: true, LogsApplied: true, Format: "ROW", GTIDMode: "ON", UsesGTID: true}
		}
		m.Applied, m.Settings = m.Received, map[string]string{"max_connections": "100", "wal_level": "replica", "synchronous_commit": "on"}
		s.Members = append(s.Members, m)
	}
	for _, e := range edits {
		e(s)
	}
	return s
}

func executed(intervals string) Position {
	set, _ := ParseGTIDSet("3e11fa47-71ca-11e1-9e33-c80aa9429562" + intervals)
	return Position{GTIDs: &set}
}

func set(addresses string, change func(*Member)) edit {
	return func(s Snapshot) {
		for address := range strings.FieldsSeq(addresses) {
			change(s.Member(address))
		}
	}
}

func failed(addresses string, f Failure) edit {
	return set(addresses, func(m *Member) { m.Failure, m.Error = f, string(f) })
}

func down(addresses string) edit { return failed(addresses, Unreachable) }

func link(addresses string, state LinkState) edit {
	return set(addresses, func(m *Member) { m.Upstream.State = state })
}

func lost(addresses string) edit { return link(addresses, Connecting) }

func lagging(addresses string) edit {
	return set(addresses, func(m *Member) { m.Upstream.Lag = time.Minute })
}

func syncing(s Sync) edit { return set("p", func(m *Member) { m.Sync = s }) }

func format(addresses, name string) edit {
	return set(addresses, func(m *Member) { m.Binlog.Format = name })
}

func grouped(addresses string, g Group) edit { return set(addresses, func(m *Member) { m.Group = &g }) }

func TestAnalyzeFindsEachProblem(t *testing.T) {
	const pair, star, deep, ring = "p p>a", "p p>a p>b", "p p>a p>b a>c a>d", "q>p p>q p>a"
	pg := func(links string, edits ...edit) Snapshot { return cluster(PostgreSQL, links, edits...) }
	my := func(links string, edits ...edit) Snapshot { return cluster(MySQL, links, edits...) }
	writable := func(addresses string, is bool) edit { return set(addresses, func(m *Member) { m.Writable = is }) }
	promoted := func(address string) edit {
		return set(address, func(m *Member) { m.Received = Position{LSN: 2000, Timeline: 2, History: []Fork{{1, 900}}} })
	}
	cases := []struct {
		snapshot Snapshot
		want     string // "member code Orchestrator", separated by commas
	}{
		{pg(deep), ""},
		{my(deep), ""},
		{pg("p"), "p no-replicas MasterWithoutReplicas"},
		{pg("p", down("p")), "p dead-primary-without-replicas DeadMasterWithoutReplicas"},
		{pg(star, down("p"), lost("a b")), "p dead-primary DeadMaster"},
		{pg(star, down("p a b")), "p dead-primary-and-replicas DeadMasterAndReplicas, a dead-replica DownInstance, b dead-replica DownInstance"},
		{pg(star, down("p a"), lost("b")), "p dead-primary-and-some-replicas DeadMasterAndSomeReplicas, a dead-replica DownInstance"},
		{my(pair, down("p"), set("a", func(m *Member) { m.Upstream.Heartbeat, m.Upstream.Silence = time.Second, 3*time.Second })), "p dead-primary DeadMaster"},

		// An unreachable primary counts as dead only if its replicas have lost contact with it too.
		{pg(star, down("p")), "p unreachable-primary UnreachableMaster"},
		{pg(star, down("p"), lost("a")), "p unreachable-primary UnreachableMaster, a replica-not-receiving FirstTierReplicaFailingToConnectToMaster"},
		{pg(star, down("p"), lost("a"), link("b", "")), "p unreachable-primary UnreachableMaster, a replica-not-receiving FirstTierReplicaFailingToConnectToMaster"},
		{pg(pair, down("p"), link("a", Stopped)), "p unreachable-primary UnreachableMaster, a replica-not-receiving"},
		{pg(pair, failed("p", Refused), link("a", Stopped)), "p dead-primary DeadMaster"},
		{pg(pair, down("p"), lagging("a")), "p unreachable-primary UnreachableMasterWithLaggingReplicas, a replica-lagging"},
		{pg(pair, failed("p", Denied), lost("a")), "a replica-not-receiving FirstTierReplicaFailingToConnectToMaster, p login-denied"},
		{pg(pair, failed("p", Unavailable)), "p unavailable-primary"},
		{pg(pair, failed("p", Unresolved)), "p unresolved-host"},
		{pg(star, failed("a", NotAllowed), failed("b", Foreign)), "a address-not-allowed, b foreign-server"},
		{pg(pair, failed("a", Unavailable)), "a unavailable-member"},

		{pg("x>a", lost("a")), "a no-primary, a replica-not-receiving"},
		{pg("x>a", set("a", func(m *Member) { m.Role = MainStandby })), ""},
		{pg(pair, writable("p", false)), "p read-only-primary NoWriteableMasterStructureWarning"},
		{pg("o p p>a"), "o multiple-primaries DuplicatePrimary"},
		{pg("o p", promoted("p")), "o multiple-primaries DuplicatePrimary, o diverged-history"},
		{pg("o p p>a", writable("o", false)), "o stray-primary"},
		{my("o o>a p", down("o"), lost("a")), "o dead-former-primary, a replica-not-receiving FirstTierReplicaFailingToConnectToMaster"},
		// The new primary must be reported as dead even if the former primary is running again.
		{pg("o p p>a", promoted("p a"), down("p"), lost("a")), "p dead-primary DeadMaster, o multiple-primaries DuplicatePrimary"},

		{pg(pair, syncing(Sync{Required: 1, Connected: 1, Waiting: 5})), ""},
		{pg(pair, syncing(Sync{Required: 2, Connected: 1})), "p commits-blocked LockedSemiSyncMasterHypothesis"},
		{pg(star, syncing(Sync{Required: 2, Connected: 2, Waiting: 1}), down("a")), "p commits-blocked LockedSemiSyncMaster, a dead-replica DownInstance"},
		{my(pair, syncing(Sync{Required: 1, Connected: 1, Waiting: 1, LongestWait: time.Minute})), "p commits-blocked LockedSemiSyncMaster"},
		{my(pair, syncing(Sync{Required: 1, FellBack: true, Gaps: []string{"timeout"}})), "p sync-fell-back NotEnoughValidSemiSyncReplicasStructureWarning, p sync-not-strict"},

		{pg(pair, link("a", Stopped)), "p no-replica-replicating MasterSingleReplicaNotReplicating, a replica-not-receiving"},
		{pg(pair, down("a")), "p no-replica-replicating MasterSingleReplicaDead, a dead-replica DownInstance"},
		{pg(star, link("a b", Stopped)), "p no-replica-replicating AllMasterReplicasNotReplicating, a replica-not-receiving, b replica-not-receiving"},
		{pg(star, link("a", Stopped), down("b")), "p no-replica-replicating AllMasterReplicasNotReplicatingOrDead, b dead-replica DownInstance, a replica-not-receiving"},

		{my(ring, writable("p", true)), ""},
		{my(ring, writable("p q", true)), "q multiple-primaries DuplicatePrimary"},
		{my(ring, writable("p", true), down("p"), lost("q a")), "p dead-primary DeadCoMaster"},
		{my(ring, writable("p", true), down("p a"), lost("q")), "p dead-primary-and-some-replicas DeadCoMasterAndSomeReplicas, a dead-replica DownInstance"},
		{my(ring, writable("p", true), down("p")), "p unreachable-primary UnreachableCoMaster"},
		{my("q>p p>q", writable("p", true), link("q", Stopped)), "p no-replica-replicating AllCoMasterReplicasNotReplicating, q replica-not-receiving"},

		{pg(deep, down("a"), lost("c d")), "a dead-intermediate DeadIntermediateMaster"},
		{pg(deep, down("a c"), lost("d")), "a dead-intermediate DeadIntermediateMasterAndSomeReplicas, c dead-replica DownInstance"},
		{pg(star+" a>c", down("a"), lost("c")), "a dead-intermediate DeadIntermediateMasterWithSingleReplicaFailingToConnect"},
		{pg(star+" a>c", failed("a", Refused), link("c", Stopped)), "a dead-intermediate DeadIntermediateMasterWithSingleReplica"},
		{pg(star+" a>c", down("a c")), "a dead-replica DeadIntermediateMasterAndReplicas, c dead-replica DownInstance"},
		{pg(deep, down("a")), "a unreachable-intermediate UnreachableIntermediateMaster"},
		{pg(star+" a>c", down("a"), lagging("c")), "a unreachable-intermediate UnreachableIntermediateMasterWithLaggingReplicas, c replica-lagging"},
		{pg(deep, lost("c"), down("d")), "a broken-cascade AllIntermediateMasterReplicasFailingToConnectOrDead, d dead-replica DownInstance, c replica-not-receiving"},
		{pg(pair+" a>c", link("c", Stopped)), "a broken-cascade AllIntermediateMasterReplicasNotReplicating, c replica-not-receiving"},
		{cluster(OpenGauss, deep, down("b c")), "b dead-replica DeadStandby, c dead-replica DeadCascadeStandby"},
		{cluster(OpenGauss, star, link("a", Failed), set("a", func(m *Member) { m.NeedsRebuild = "WAL segment removed" })), "a needs-rebuild NeedRepair"},

		{pg(star, promoted("p b"), lost("a")), "a diverged-history"},
		{my(star, set("a", func(m *Member) { m.Applied = executed(":1-8:fix:1") })), "a errant-transactions ErrantGTIDStructureWarning"},
		{pg(star, lost("a"), set("p", func(m *Member) { m.Purged.LSN = 1001 })), "a log-purged"},
		{my(star, link("a", Failed), set("p", func(m *Member) { m.Purged = executed(":1-10") })), "a log-purged"},
		{pg(star, set("a", func(m *Member) { m.Upstream.Applying = false })), "a replica-not-applying"},
		{pg(pair, set("p", func(m *Member) { m.Received.LSN += wal.LSN(wal.GiB) })), "a replica-lagging"},
		{pg(pair, lagging("a"), set("a", func(m *Member) { m.Upstream.Delay = time.Hour })), ""},
		{my(pair, writable("a", true)), "a writable-replica"},

		{my("p q", grouped("p q", Group{Kind: Galera, Name: "g", HasQuorum: true})), ""},
		{my(pair, grouped("p", Group{Kind: Galera}), down("p"), lost("a")), "p dead-group-member DeadReplicationGroupMemberWithReplicas"},
		{pg(pair, grouped("p", Group{Kind: DCF, Minority: true})), "p no-quorum, p minority-mode"},
		{pg(pair, set("a", func(m *Member) { m.Downstreams = []Downstream{{Addresses: []string{"x:1"}}} })), "a replica-not-found"},
		{pg(star, set("p a b", func(m *Member) { m.MissingRights = []string{"GRANT"} })), "p missing-rights"},
		{pg(star, set("a", func(m *Member) { m.Labels.Error = "the zone query failed" })), "a query-failed"},
		{pg(pair, set("p", func(m *Member) { m.Slots, m.Archive = []Slot{{Name: "old"}}, &Archive{Failing: true} })), "p inactive-slot, p archive-failing"},
		{pg(pair, set("a", func(m *Member) { m.Settings["wal_level"], m.Version = "logical", "15.9" })), "a configuration-drift"},
		{my(pair, set("a", func(m *Member) { m.Version = "15.9" })), "a mixed-versions MultipleMajorVersionsLoggingReplicasStructureWarning"},
		{my(star, format("a", "STATEMENT"), format("b", "MIXED")), "p mixed-log-formats StatementAndMixedLoggingReplicasStructureWarning"},
		{my(star, format("a", "STATEMENT")), "p mixed-log-formats StatementAndRowLoggingReplicasStructureWarning"},
		{my(star, format("a", "MIXED")), "p mixed-log-formats MixedAndRowLoggingReplicasStructureWarning"},
		{my(star, set("a b", func(m *Member) { m.Binlog.LogsApplied = false })), "p no-logging-replicas NoLoggingReplicasStructureWarning"},
		{my(pair, set("a", func(m *Member) { m.Binlog.UsesGTID, m.Binlog.GTIDMode = false, "OFF" })), "a no-gtid NoFailoverSupportStructureWarning, a mixed-gtid-modes DifferentGTIDModesStructureWarning"},
		{my(pair, set("a p", func(m *Member) { m.Binlog.WritableAtStart = true })), "p writable-at-start"},
		{my(star, set("a b", func(m *Member) { m.Binlog.ServerID = 7 })), "p duplicate-server-id"},
		{my(pair, set("a", func(m *Member) { m.Binlog.Filtered, m.Binlog.Channels, m.Binlog.RetryWindow = true, 2, time.Second })), "a filtered-replica, a several-sources, p short-retry-window"},
		{my(pair, set("p", func(m *Member) { m.Sources = []Upstream{{Address: "x", State: Stopped}} })), "p leftover-source"},
		{my(pair, set("p", func(m *Member) { m.Sources = []Upstream{{Address: "a", State: Streaming}} })), ""},
		{my(pair, set("a", func(m *Member) { m.Hindrance = "its connections are exhausted" })), "a replica-hindered"},
	}
	seen := map[string]bool{}
	for _, code := range []Code{FailoverBlocked, FailoverAtRisk, FailoverBlocksCommits, FailoverUnfenced} {
		seen[string(code)] = true // package recovery reports and tests these
	}
	for i, c := range cases {
		var got []string
		for _, p := range Analyze(c.snapshot, Thresholds{}) {
			got = append(got, strings.TrimSpace(fmt.Sprint(p.Member, " ", p.Code, " ", p.Orchestrator)))
			seen[string(p.Code)], seen[p.Orchestrator] = true, true
			if strings.Contains(p.Evidence, "%!") {
				t.Errorf("case %d: evidence %q", i, p.Evidence)
			}
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("case %d:\n got %s\nwant %s", i, text, c.want)
		}
	}
	for _, rule := range Rules() {
		for _, name := range append(rule.Orchestrator, string(rule.Code)) {
			if !seen[name] {
				t.Errorf("no case reports %s", name)
			}
		}
	}
}

func TestEvidenceUnderCM(t *testing.T) {
	building := set("p", func(m *Member) { m.Downstreams = []Downstream{{Name: "gs_ctl", Addresses: []string{"a"}}} })
	readOnly := set("p", func(m *Member) { m.Manager, m.Writable = CM, false })
	for want, s := range map[string]Snapshot{
		"while gs_ctl builds it from p": cluster(OpenGauss, "p p>a p>b", down("a"), building),
		"while a disk is nearly full":   cluster(OpenGauss, "p p>a", readOnly),
	} {
		if got := Analyze(s, Thresholds{}); len(got) != 1 || !strings.Contains(got[0].Evidence, want) {
			t.Errorf("problems = %+v, want one that says %q", got, want)
		}
	}
}

func TestManualListsEachProblem(t *testing.T) {
	const path, start, end = "../../docs/reference/problems.md", "## Codes\n", "\nThese codes have no counterpart"
	var b strings.Builder
	for _, severity := range []Severity{Critical, Warning, Notice} {
		fmt.Fprintf(&b, "\n### %s\n\n| code | condition | advice |\n|---|---|---|\n", strings.ToUpper(string(severity[:1]))+string(severity[1:]))
		for _, r := range Rules() {
			if r.Severity == severity {
				fmt.Fprintf(&b, "| `%s` | %s | %s |\n", r.Code, r.Condition, r.Advice)
			}
		}
	}
	b.WriteString("\n## Codes of Orchestrator and Ham4DB\n\nIn JSON output, each problem's `orchestrator` field contains the Orchestrator code that matches the specific situation.\n\n| gausskit | Orchestrator, Ham4DB |\n|---|---|\n")
	for _, r := range Rules() {
		if len(r.Orchestrator) > 0 {
			fmt.Fprintf(&b, "| `%s` | %s |\n", r.Code, strings.Join(slices.Sorted(slices.Values(r.Orchestrator)), ", "))
		}
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := strings.Cut(string(page), start)
	_, after, _ := strings.Cut(string(page), end)
	testkit.Golden(t, *update, path, before+start+b.String()+end+after)
}

// BenchmarkAnalyze analyzes 10,000 members, of which every hundredth is down.
func BenchmarkAnalyze(b *testing.B) {
	for _, kind := range []Kind{PostgreSQL, MySQL} {
		for _, size := range []int{10_000, 4} {
			var clusters []Snapshot
			for first := 0; first < 10_000; first += size {
				links := []string{"m0"}
				for i := 1; i < size; i++ {
					links = append(links, fmt.Sprintf("m%d>m%d", (i-1)/10, i))
				}
				s := cluster(kind, strings.Join(links, " "))
				for i := range s.Members {
					if (first+i)%100 == 1 {
						s.Members[i].Failure = Refused
					}
				}
				clusters = append(clusters, s)
			}
			b.Run(fmt.Sprintf("%s/%d-clusters", kind, len(clusters)), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					for _, s := range clusters {
						Analyze(s, Thresholds{})
					}
				}
			})
		}
	}
}
