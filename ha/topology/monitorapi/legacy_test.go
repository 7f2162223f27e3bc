// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// pick returns the value at a path such as "Details.0.Key" as text. A "*" in the path selects every
// element of a list.
func pick(v any, path string) string {
	if path == "" {
		return fmt.Sprint(v)
	}
	step, rest, _ := strings.Cut(path, ".")
	list, isList := v.([]any)
	if object, ok := v.(map[string]any); ok {
		return pick(object[step], rest)
	} else if i, err := strconv.Atoi(step); err == nil && i < len(list) {
		return pick(list[i], rest)
	} else if !isList || step != "*" {
		return "<nil>"
	}
	var all []string
	for _, item := range list {
		all = append(all, pick(item, rest))
	}
	return strings.Join(all, " ")
}

func basicAuth() string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte("anyone:"+operatorToken))
}

// legacy sends a request as orchestrator-client would, and checks the response. The want arguments
// are alternating JSON paths and expected values.
func (b *bed) legacy(line string, want ...string) {
	b.Helper()
	w := b.send(line, "", "Authorization", basicAuth(), "User-Agent", "curl/8.5.0")
	var v any
	if err := json.Unmarshal(w.Body.Bytes(), &v); err != nil || (w.Code == http.StatusOK) == (pick(v, "Code") == "ERROR") {
		b.Fatalf("%s: status %d, %v: %s; want JSON whose Code agrees with the status", line, w.Code, err, w.Body)
	}
	for i := 0; i < len(want); i += 2 {
		if got := pick(v, want[i]); got != want[i+1] {
			b.Errorf("%s: %s is %q, want %q; message: %s", line, want[i], got, want[i+1], pick(v, "Message"))
		}
	}
}

func TestOrchestratorAPIReads(t *testing.T) {
	withCanned(t, func(b *bed) {
		b.legacy("GET /api/problems", "", "[]")
		b.legacy("GET /api/replication-analysis", "Details", "[]")
		b.crash("billing-3:5432")
		b.legacy("GET /api/clusters", "*", "billing-1:5432 shop-1:5432")
		b.legacy("GET /api/clusters-info", "*.ClusterAlias", "billing shop", "1.CountInstances", "3", "0.DatabaseType", "opengauss")
		for _, hint := range []string{"shop", "shop-2:5432", "shop-3", "alias/shop", "instance/SHOP-2/5432"} {
			b.legacy("GET /api/cluster/"+hint, "*.Key.Hostname", "shop-1 shop-2 shop-3", "*.MasterKey.Port", "0 5432 5432")
		}
		b.legacy("GET /api/instance/shop-2/5432", "ReadOnly", "true", "ReplicationIOThreadRuning", "true", "ReplicationSQLThreadState", "1",
			"SecondsBehindMaster.Valid", "true", "SemiSyncReplicaStatus", "true", "UpstreamKey.Hostname", "shop-1", "Role", "standby", "PromotionRule", "neutral")
		b.legacy("GET /api/master/shop", "Key.Hostname", "shop-1", "Replicas.*.Hostname", "shop-2 shop-3", "ReplicationIOThreadState", "-1")
		b.legacy("GET /api/masters", "*.Key.Hostname", "billing-1 shop-1")
		b.legacy("GET /api/instance-replicas/shop-1/5432", "*.Key.Hostname", "shop-2 shop-3")
		b.legacy("GET /api/search?s=ing-2%0A", "*.Key.Hostname", "billing-2")
		b.legacy("GET /api/problems", "*.Key.Hostname", "billing-3", "0.Problems", "[last_check_invalid]", "0.SecondsBehindMaster.Valid", "false")
		b.legacy("GET /api/problems/shop", "", "[]")
		b.legacy("GET /api/topology/billing", "Details", "billing-1:5432   [0s,ok,16.4,rw,WAL,semi:master]\n"+
			"+ billing-2:5432 [0s,ok,16.4,ro,WAL,semi:replica]\n- billing-3:5432 [unknown,invalid,16.4,ro,WAL]")
		b.legacy("GET /api/opengauss/analysis/billing", "HttpStatus", "200", "Detail.0.AnalyzedInstanceKey.Hostname", "billing-3", "Detail.0.Analysis", "DeadStandby")

		for _, replica := range []string{"shop-2:5432", "shop-3:5432"} {
			b.servers.Edit(replica, func(m *topology.Member) { m.Upstream.State = topology.Connecting })
		}
		b.servers.Edit("shop-1:5432", func(m *topology.Member) { m.Failure = topology.Refused })
		b.await("shop", "a dead primary", func(c monitor.Cluster) bool { return c.Worst == topology.DeadPrimary })
		b.legacy("GET /api/replication-analysis/instance/shop-1/5432", "Details.*.Analysis", "DeadMaster", "Details.0.ClusterDetails.ClusterName", "shop-1:5432",
			"Details.0.CountValidReplicas", "2", "Details.0.CountValidReplicatingReplicas", "0")
		for _, path := range []string{"cluster/none", "instance/none/1", "instance/shop-1/x", "instance-replicas/none/1", "master/none", "set-read-only/shop-1/5432"} {
			b.legacy("GET /api/"+path, "Code", "ERROR")
		}
	})
}

func TestOrchestratorAPIChanges(t *testing.T) {
	withCanned(t, func(b *bed) {
		b.legacy("GET /api/begin-downtime/shop-2/5432/root%0A/disk%2Fraid%20swap%0A/2d", "Details.Hostname", "shop-2")
		b.legacy("GET /api/downtimed/", "*.DowntimeReason", "disk/raid swap (root)", "0.DowntimeEndTimestamp", timestamp(time.Now().Add(48*time.Hour)))
		b.legacy("GET /api/end-downtime/shop-2/5432", "Code", "OK")
		b.legacy("GET /api/end-downtime/shop-2/5432", "Code", "OK")
		for _, duration := range []string{"10", "0m", "-1h", "1hh", "99999999w"} {
			b.legacy("GET /api/begin-downtime/shop-2/5432/a/b/"+duration, "Code", "ERROR")
		}
		b.legacy("GET /api/downtimed", "", "[]")
		<-time.After(time.Second)
		for range 2 {
			b.legacy("GET /api/register-candidate/shop-3/5432/must_not", "Details.Port", "5432")
		}
		b.legacy("GET /api/instance/shop-3/5432", "PromotionRule", "must_not")
		b.legacy("GET /api/audit/instance/shop-3/5432", "*.AuditType", "edit")
		b.legacy("GET /api/audit/99999999999999999", "", "[]")
		b.legacy("GET /api/tag/shop-3/5432?tag=use%3Dbackup%0A", "Code", "OK")
		b.legacy("GET /api/untag/shop-3/5432?tag=use=other", "Details", "[]")
		b.legacy("GET /api/tags/shop-3/5432", "*", "use=backup")
		b.legacy("GET /api/untag/shop-3/5432?tag=use", "Details.*.Hostname", "shop-3")
		b.legacy("GET /api/tags/shop-3/5432", "", "[]")
		b.legacy("GET /api/ack-recovery/cluster/shop?comment=seen%0A", "Details", "shop-1:5432")

		b.servers.Add("crm", topology.OpenGauss)
		b.legacy("PATCH /api/opengauss/discover/c7/crm-2/5432", "Detail.Key.ClusterId", "c7", "Detail.Key.DBType", "opengauss")
		b.legacy("GET /api/discover/crm-3/5432", "Details.Key.Hostname", "crm-3")
		b.legacy("GET /api/forget-cluster/c7", "Code", "OK")
		b.legacy("GET /api/clusters", "*", "billing-1:5432 shop-1:5432")
	})
}

func TestLegacyTagsAndAliases(t *testing.T) {
	withCanned(t, func(b *bed) {
		b.legacy("GET /api/tag/shop-2/5432/use/backup", "Code", "OK")
		b.legacy("GET /api/tag/shop-3/5432?tag=use%3Dreports", "Code", "OK")
		b.legacy("GET /api/tag/shop-3/5432?tag=osc%3Dfalse", "Code", "OK")
		b.legacy("GET /api/tag/billing-2/5432?tag=use", "Code", "OK")
		for filter, want := range map[string]string{
			"use%0A": "billing-2 shop-2 shop-3", "use=backup": "shop-2", "~use=backup": "billing-2 shop-3", "use,!osc": "billing-2 shop-2",
			"~use": "billing-1 billing-3 shop-1", "none": "",
		} {
			b.legacy("GET /api/tagged/?tag="+filter, "*.Hostname", want)
		}
		b.legacy("GET /api/tagged?tag=use,", "Code", "ERROR")
		b.legacy("GET /api/tag-value/shop-2/5432?tag=use%0A", "", "backup")
		b.legacy("GET /api/tag-value/shop-1/5432/use", "Code", "ERROR")
		b.legacy("GET /api/topology-tags/shop", "Details", "shop-1:5432   [0s,ok,16.4,rw,WAL,semi:master] []\n"+
			"+ shop-2:5432 [0s,ok,16.4,ro,WAL,semi:replica] [use=backup]\n+ shop-3:5432 [0s,ok,16.4,ro,WAL] [osc=false,use=reports]")
		b.legacy("GET /api/cluster-osc-replicas/shop", "*.Key.Hostname", "shop-2")
		b.legacy("GET /api/untag-all?tag=~use", "Code", "ERROR")
		b.legacy("GET /api/untag-all?tag=use=backup", "Details.*.Hostname", "shop-2")
		b.legacy("GET /api/tagged?tag=use", "*.Hostname", "billing-2 shop-3")

		b.legacy("GET /api/set-cluster-alias/shop-1:5432?alias=store", "Code", "OK")
		b.legacy("GET /api/cluster-info/alias/store", "ClusterName", "shop-1:5432")
		b.legacy("GET /api/set-cluster-alias/billing?alias=store", "Code", "ERROR")
		b.legacy("GET /api/set-cluster-alias/store", "Code", "ERROR")
	})
}

func TestLegacyGlobalSwitchAndDetections(t *testing.T) {
	withCanned(t, func(b *bed) {
		b.legacy("GET /api/check-global-recoveries", "Details", "enabled")
		b.legacy("GET /api/disable-global-recoveries", "Details", "disabled")
		b.legacy("GET /api/check-global-recoveries", "Details", "disabled")
		b.legacy("GET /api/enable-global-recoveries", "Details", "enabled")
		b.legacy("GET /api/ack-all-recoveries?comment=seen%0A", "Details", "seen")

		b.legacy("GET /api/audit-failure-detection", "", "[]")
		for _, replica := range []string{"shop-2:5432", "shop-3:5432"} {
			b.servers.Edit(replica, func(m *topology.Member) { m.Upstream.State = topology.Connecting })
		}
		b.servers.Edit("shop-1:5432", func(m *topology.Member) { m.Failure = topology.Refused })
		b.await("shop", "a dead primary", func(c monitor.Cluster) bool { return c.Worst == topology.DeadPrimary })
		b.legacy("GET /api/audit-failure-detection/alias/shop", "*.AnalysisEntry.Analysis", "DeadMaster", "0.AnalysisEntry.AnalyzedInstanceKey.Hostname", "shop-1")
	})
}

func TestBrowsersCannotChangeByGet(t *testing.T) {
	withCanned(t, func(b *bed) {
		const path = " /api/begin-downtime/shop-2/5432/a/b"
		for name, value := range map[string]string{
			"Sec-Fetch-Site": "none", "Origin": "http://127.0.0.1", "Referer": "http://wiki.example/", "User-Agent": "Mozilla/5.0 (X11; Linux x86_64)",
		} {
			if w := b.send("GET"+path, "", "Authorization", basicAuth(), name, value); w.Code != http.StatusForbidden {
				b.Errorf("%s: status %d; want StatusForbidden", name, w.Code)
			}
			if w := b.send("GET /api/clusters", "", "Authorization", basicAuth(), name, value); w.Code != http.StatusOK {
				b.Errorf("a read with %s: status %d; want StatusOK", name, w.Code)
			}
		}
		if w := b.send("HEAD"+path, "", "Authorization", basicAuth()); w.Code != http.StatusMethodNotAllowed {
			b.Errorf("HEAD: status %d; want StatusMethodNotAllowed", w.Code)
		}
		if w := b.send("GET"+path, ""); strings.Contains(w.Header().Get("WWW-Authenticate"), "Basic") {
			b.Error("the challenge makes browsers save a password")
		}
		b.legacy("GET /api/downtimed", "", "[]")
		// PowerShell sends a browser-like User-Agent header, but must still be accepted.
		if w := b.send("GET"+path, "", "Authorization", "Bearer "+operatorToken, "User-Agent", "Mozilla/5.0"); w.Code != http.StatusOK {
			b.Errorf("with a bearer token: status %d", w.Code)
		}
	})
}

func TestNodeActionsCheckTheRole(t *testing.T) {
	c := &monitor.Cluster{Summary: monitor.Summary{Primary: "p:1"}, Snapshot: topology.Snapshot{Members: []topology.Member{
		{Address: "p:1", Role: topology.Primary}, {Address: "old:1", Role: topology.Primary},
		{Address: "s:1", Role: topology.Replica, Parent: "p:1"}, {Address: "c:1", Role: topology.Replica, Parent: "s:1"},
	}}}
	for action, want := range map[string]string{
		"start p:1 primary": "start p:1 ", "start p:1 standby": "", "start s:1 standby": "start s:1 ", "start s:1 primary": "",
		"start old:1 primary": "", "start old:1 standby": "rejoin old:1 ", "start c:1 cascade": "start c:1 ", "start c:1 standby": "",
		"rebuild c:1 cascade": "rebuild c:1 s:1", "rebuild c:1 standby": "rebuild c:1 ", "rebuild s:1 cascade": "", "rebuild old:1 standby": "rebuild old:1 ",
		"stop s:1 ": "stop s:1 ", "switchover s:1 ": "switchover  s:1", "failover s:1 ": "failover  s:1",
	} {
		words, got := strings.Split(action, " "), ""
		if r, err := nodeRequest(subject{Cluster: c, member: c.Snapshot.Member(words[1])}, recovery.Operation(words[0]), words[2]); err == nil {
			got = fmt.Sprintf("%s %s %s", r.Operation, r.Member, r.To)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", action, got, want)
		}
	}
}
