// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/monitortest"
)

const (
	operatorToken = "operator-0123456789"
	readerToken   = "reader-0123456789abc"
	shop          = "/api/v1/clusters/shop"
)

// bed is a test fixture that holds a monitor and its HTTP handler.
type bed struct {
	*testing.T
	monitor *monitor.Monitor
	handler *Handler
	servers *monitortest.Canned // nil with real servers
}

func newBed(t *testing.T, cfg monitor.Config) *bed {
	t.Helper()
	m := monitortest.Start(t, cfg)
	h, err := New(Config{Monitor: m, Clients: []httpapi.Client{{Name: "ops", Token: operatorToken}, {Name: "viewer", Token: readerToken, ReadOnly: true}}})
	if err != nil {
		t.Fatal(err)
	}
	return &bed{T: t, monitor: m, handler: h}
}

// withCanned runs a test in virtual time, on the canned clusters "shop" and "billing".
func withCanned(t *testing.T, test func(*bed)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		servers := &monitortest.Canned{}
		clusters := []monitor.ClusterSettings{servers.Add("shop", topology.PostgreSQL), servers.Add("billing", topology.OpenGauss)}
		b := newBed(t, monitor.Config{Drivers: []topology.Driver{servers}, Settings: monitor.Settings{Clusters: clusters}})
		b.servers = servers
		for _, c := range clusters {
			b.await(c.Name, "three members", func(c monitor.Cluster) bool { return c.Up == 3 && c.Primary != "" })
		}
		test(b)
	})
}

func (b *bed) await(cluster, what string, holds func(monitor.Cluster) bool) monitor.Cluster {
	b.Helper()
	return monitortest.AwaitCluster(b.T, b.monitor, cluster, what, holds)
}

// crash takes a canned replica down, and waits until the monitor has noticed.
func (b *bed) crash(address string) {
	b.Helper()
	b.servers.Edit(address, func(m *topology.Member) { m.Failure = topology.Refused })
	b.await(address, "a dead replica", func(c monitor.Cluster) bool { return c.Worst == topology.DeadReplica })
}

// send sends a request. The line argument has the form "METHOD path", and headers holds alternating
// names and values.
func (b *bed) send(line, body string, headers ...string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(line, " ")
	r := httptest.NewRequestWithContext(b.Context(), method, "http://127.0.0.1"+path, strings.NewReader(body))
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	return w
}

// call sends a request as the operator, checks the status, and decodes the response.
func call[T any](b *bed, status int, line, body string) (answer T) {
	b.Helper()
	w := b.send(line, body, "Authorization", "Bearer "+operatorToken)
	if err := json.Unmarshal(w.Body.Bytes(), &answer); err != nil || w.Code != status {
		b.Fatalf("%s: status %d, want %d; %v: %s", line, w.Code, status, err, w.Body)
	}
	return answer
}

// example replaces the wildcards in a route pattern with sample values.
func example(pattern string) string {
	return strings.NewReplacer("{cluster}", "shop", "{member}", "shop-2:5432", "{host}", "shop-2", "{port}", "5432", "{toHost}", "shop-3", "{toPort}", "5432", "{", "", "}", "").Replace(pattern)
}

func TestEveryRouteIsGuarded(t *testing.T) {
	withCanned(t, func(b *bed) {
		before := call[[]monitor.Event](b, http.StatusOK, "GET /api/v1/audit", "")
		for _, r := range append(append(b.handler.routes(), b.handler.legacyRoutes()...), route{pattern: "GET /metrics"}) {
			<-time.After(time.Second) // wait for the rate limiter to refill
			line := example(r.pattern)
			expect := func(what string, w *httptest.ResponseRecorder, statuses ...int) {
				if w.Code != statuses[0] && w.Code != statuses[len(statuses)-1] {
					b.Errorf("%s %s: status %d: %s; want %d or %d", line, what, w.Code, w.Body, statuses[0], statuses[len(statuses)-1])
				}
			}
			expect("without a token", b.send(line, ""), http.StatusUnauthorized)
			expect("with a wrong token", b.send(line, "", "Authorization", "Bearer "+operatorToken+"x"), http.StatusUnauthorized)
			if !r.changes {
				continue
			}
			expect("as a reader", b.send(line, "{}", "Authorization", "Bearer "+readerToken), http.StatusForbidden)
			w := b.send(line+"?dry=true", "{}", "Authorization", "Bearer "+operatorToken)
			if expect("with an unknown parameter", w, http.StatusBadRequest, http.StatusInternalServerError); !strings.Contains(w.Body.String(), "unknown query parameter") {
				b.Errorf("%s with an unknown parameter: %s", line, w.Body)
			}
			if _, path, _ := strings.Cut(line, " "); !isLegacy(path) {
				expect("with an unknown field", b.send(line, `{"dryRun": true}`, "Authorization", "Bearer "+operatorToken), http.StatusBadRequest)
				expect("from another site", b.send(line, "{}", "Authorization", "Bearer "+operatorToken, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden)
			}
		}
		if after := call[[]monitor.Event](b, http.StatusOK, "GET /api/v1/audit", ""); len(after) != len(before) {
			b.Errorf("a rejected request has changed something: %+v", after)
		}
		if w := b.send("GET "+shop, "", "Authorization", "Bearer "+readerToken); w.Code != http.StatusOK {
			b.Errorf("a reader cannot read: %s", w.Body)
		}
		for _, open := range []string{"/", "/health", "/api/lb-check", "/api/leader-check"} {
			if w := b.send("GET "+open, ""); w.Code != http.StatusOK || strings.Contains(w.Body.String(), "shop") {
				b.Errorf("%s: status %d; want 200, without a cluster's name", open, w.Code)
			}
		}
	})
}

func TestListAndDetail(t *testing.T) {
	withCanned(t, func(b *bed) {
		b.servers.Edit("shop-2:5432", func(m *topology.Member) { m.Applied.LSN -= 2048 })
		b.crash("shop-3:5432")
		list := call[List](b, http.StatusOK, "GET /api/v1/clusters", "")
		if len(list.Clusters) != 2 || !list.Monitor.Active || list.Monitor.Problem != "" {
			b.Fatalf("list = %+v, want 2 clusters and an active monitor without a problem", list)
		}
		if s := list.Clusters[0]; s.Name != "shop" || s.Up != 2 || len(s.Addresses) != 3 || s.Problems[0] != topology.DeadReplica {
			b.Errorf("the worst cluster is %+v", s)
		}
		c := call[Cluster](b, http.StatusOK, "GET /api/v1/clusters/shop-2:5432", "")
		if r := c.Replication["shop-2:5432"]; !r.Synchronous || !r.Replicating || r.LagText != "2.0 KiB" {
			b.Errorf("replication of the synchronous replica: %+v", r)
		}
		if r, ok := c.Replication["shop-3:5432"]; ok {
			b.Errorf("a dead replica has the outdated state %+v", r)
		}
		b.servers.Edit("shop-1:5432", func(m *topology.Member) { m.Failure = topology.Unreachable })
		b.await("shop", "a dead primary", func(c monitor.Cluster) bool { return c.Up == 1 })
		if r := call[Cluster](b, http.StatusOK, "GET "+shop, "").Replication["shop-2:5432"]; r.Synchronous || r.Lag != nil {
			b.Errorf("replication from a dead primary: %+v", r)
		}
	})
}

func TestEditsAreAudited(t *testing.T) {
	withCanned(t, func(b *bed) {
		const member = shop + "/members/shop-2:5432"
		if c := call[Cluster](b, http.StatusOK, "PATCH "+shop, `{"alias": "web shop/eu", "recovery": "on"}`); c.Alias != "web shop/eu" || !c.Recovery {
			b.Errorf("cluster after PATCH = %+v, want the new alias and recovery on", c.Summary)
		}
		if c := call[Cluster](b, http.StatusOK, "PATCH /api/v1/clusters/web%20shop%2Feu", `{"alias": ""}`); c.Alias != "" {
			b.Errorf("cluster after PATCH = %+v, want no alias", c.Summary)
		}
		c := call[Cluster](b, http.StatusOK, "PATCH "+member, `{"zone": "a", "promotion": "never", "tags": {"use": "backup"}}`)
		if traits := c.Traits["shop-2:5432"]; traits.Zone != "a" || traits.Promotion != recovery.Never || traits.Tags["use"] != "backup" {
			b.Errorf("traits = %+v, want zone a, no promotion and the tag use=backup", traits)
		}
		c = call[Cluster](b, http.StatusOK, "PUT "+member+"/downtime", `{"reason": "disk", "duration": "1h"}`)
		if len(c.Downtimes) != 1 || c.Downtimes[0].Actor != "ops" || time.Until(c.Downtimes[0].Until) != time.Hour {
			b.Errorf("downtimes = %+v, want one of an hour by ops", c.Downtimes)
		}
		if c = call[Cluster](b, http.StatusOK, "DELETE "+member+"/downtime", ""); len(c.Downtimes) != 0 {
			b.Errorf("downtimes after DELETE = %+v, want none", c.Downtimes)
		}
		<-time.After(time.Second)
		call[Cluster](b, http.StatusOK, "POST "+shop+"/acknowledge", `{"reason": "seen"}`)
		if events := call[[]monitor.Event](b, http.StatusOK, "GET /api/v1/audit?cluster=shop&limit=2", ""); len(events) != 2 || events[0].Kind != "acknowledge" || events[0].Actor != "ops" {
			b.Errorf("audit events = %+v, want 2, the first an acknowledgement by ops", events)
		}

		b.servers.Add("crm", topology.PostgreSQL)
		if c = call[Cluster](b, http.StatusOK, "POST /api/v1/clusters", `{"address": "crm-3:5432", "name": "crm"}`); c.Name != "crm" || c.Members != 3 {
			b.Errorf("added cluster = %+v, want crm with 3 members", c.Summary)
		}
		call[struct{}](b, http.StatusOK, "DELETE /api/v1/clusters/crm", "")
		call[httpapi.Error](b, http.StatusNotFound, "GET /api/v1/clusters/crm", "")
	})
}

func TestErrorsHaveCodeAndAdvice(t *testing.T) {
	withCanned(t, func(b *bed) {
		for _, c := range []struct {
			line, body string
			status     int
			message    string
		}{
			{"GET /api/v1/clusters/none", "", 404, `"none"`},
			{"GET /api/v1/operations/none", "", 404, `"none"`},
			{"GET /api/v1/nothing", "", 404, "no such path"},
			{"PUT " + shop, "", 405, "PUT"},
			{"GET /api/v1/audit?limit=0", "", 400, "limit"},
			{"GET /api/v1/history?cluser=shop", "", 400, "cluser"},
			{"POST /api/v1/clusters", `{"address": "postgres://u:secret@h/db"}`, 400, "invalid address"},
			{"POST /api/v1/clusters", `{"address": "nowhere:1"}`, 409, "refused"},
			{"PATCH " + shop, `{"recovery": "on", "Recovery": "off"}`, 400, "twice"},
			{"PATCH " + shop, `{"alias": "billing"}`, 409, "belongs to"},
			{"PATCH " + shop, `{"alias": "` + strings.Repeat("x", 1<<17) + `"}`, 413, "longer"},
			{"PUT " + shop + "/downtime", `{"reason": "x", "duration": "10"}`, 400, "duration"},
			{"PUT " + shop + "/members/other:1/downtime", `{"reason": "x"}`, 404, "other:1"},
			{"POST " + shop + "/operations?wait=1h", `{"operation": "switchover"}`, 400, "wait"},
			{"POST " + shop + "/operations?dryRun=yes", `{"operation": "switchover"}`, 400, "dryRun"},
			{"POST " + shop + "/cancel", "", 409, "no operation"},
		} {
			e := call[httpapi.Error](b, c.status, c.line, c.body)
			if !strings.Contains(e.Message, c.message) || strings.Contains(e.Message, "secret") || e.Code == "" || e.Do == "" {
				b.Errorf("%s = %+v, want a code, advice and a message with %q and no secret", c.line, e, c.message)
			}
		}
	})
	if _, err := New(Config{Clients: []httpapi.Client{{Name: "a", Token: "short"}}}); !errors.Is(err, httpapi.ErrConfig) {
		t.Errorf("a short token: %v; want ErrConfig", err)
	}
}

func TestStandbyInstanceForwardsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		servers, store := &monitortest.Canned{}, memory.New()
		cfg := monitor.Config{Name: "a", Store: store, Drivers: []topology.Driver{servers}}
		cfg.Clusters, cfg.Lease = []monitor.ClusterSettings{servers.Add("shop", topology.PostgreSQL)}, 3*time.Second
		active := newBed(t, cfg)
		active.await("shop", "three members", func(c monitor.Cluster) bool { return c.Up == 3 })
		cfg.Name = "b"
		b := newBed(t, cfg)
		if c := call[Cluster](b, http.StatusOK, "PATCH "+shop, `{"alias": "store"}`); c.Alias != "store" || c.Monitor.Leader.Name != "a" {
			t.Errorf("forwarded PATCH = %+v from monitor %+v, want alias store and leader a", c.Summary, c.Monitor)
		}
		statuses := func() string {
			return fmt.Sprint(b.send("GET /health", "").Code, b.send("GET /api/leader-check/503", "").Code, b.send("GET /api/routed-leader-check", "").Code)
		}
		if got := statuses(); got != "200 503 200" {
			t.Errorf("checks of a standby: %s; want \"200 503 200\"", got)
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		b.await("shop", "the store error", func(c monitor.Cluster) bool { return c.Up == 3 && b.monitor.Status().StoreError != "" })
		if got := statuses(); got != "503 503 404" {
			t.Errorf("checks without a store: %s; want \"503 503 404\"", got)
		}
		if list := call[List](b, http.StatusOK, "GET /api/v1/clusters", ""); len(list.Clusters) != 1 || list.Monitor.Problem == "" {
			t.Errorf("list without the store = %+v, want 1 cluster and a problem", list)
		}
		call[httpapi.Error](b, http.StatusServiceUnavailable, "PATCH "+shop, `{"alias": "other"}`)
	})
}
