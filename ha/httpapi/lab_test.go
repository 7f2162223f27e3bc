// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
)

const (
	operatorToken = "operator-0123456789"
	readerToken   = "reader-0123456789abc"
	memberToken   = "member-0123456789abc"
)

// lab is a cluster of real nodes over simulated servers in virtual time, with a handler
// for each member.
type lab struct {
	*testing.T
	store   *memory.Store
	servers *hatest.Servers
	admin   *ha.Admin
	nodes   map[ha.MemberID]*ha.Node
	apis    map[ha.MemberID]*httpapi.Handler
	log     *observer.ObservedLogs
	gate    atomic.Pointer[chan struct{}] // blocks changes of primary; nil if they are not blocked
}

// hold blocks changes of primary until the returned channel is closed.
func (l *lab) hold() chan struct{} {
	c := make(chan struct{})
	l.gate.Store(&c)
	return c
}

func (l *lab) hook(ctx context.Context, _ ha.HookInfo) error {
	if c := l.gate.Load(); c != nil {
		select {
		case <-*c:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// inLab runs a test against a cluster of the given size that has a primary.
func inLab(t *testing.T, members int, change func(*httpapi.Config), test func(*lab)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		core, logs := observer.New(zapcore.DebugLevel)
		l := &lab{
			T: t, store: memory.New(), servers: hatest.NewServers(), nodes: map[ha.MemberID]*ha.Node{}, apis: map[ha.MemberID]*httpapi.Handler{}, log: logs,
		}
		l.admin = ha.NewAdmin(l.store, "orders", "test")
		for i := range members {
			name := ha.MemberID(fmt.Sprintf("m%d", i+1))
			server := l.servers.Server(name)
			node, err := ha.Start(t.Context(), ha.Config{
				Cluster: "orders", Name: name, Address: server.Address(), Engine: server, Store: l.store, Hook: l.hook,
				Settings: ha.Settings{Durability: ha.Durability{K: min(members-1, 1), Quorum: members > 2}},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				ended, cancel := context.WithCancel(context.Background())
				cancel()
				if err := node.Close(ended); err != nil && !errors.Is(err, context.Canceled) {
					t.Error(err)
				}
			}()
			cfg := httpapi.Config{
				Node: node, Logger: zap.New(core), Sites: twoSites,
				Clients: []httpapi.Client{{Name: "anna", Token: operatorToken}, {Name: "eyes", Token: readerToken, ReadOnly: true}, {Name: "members", Token: memberToken, Member: true}},
			}
			if change != nil {
				change(&cfg)
			}
			api, err := httpapi.New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer api.Close()
			l.nodes[name], l.apis[name] = node, api
		}
		l.eventually("a writable primary with all standbys streaming", func() bool {
			s := l.status()
			streams := 0
			for _, m := range s.Members {
				if m.Status.Streaming && l.nodes[m.Name].Status().Sync == (members > 1) {
					streams++
				}
			}
			// The primary's report in the store can be one heartbeat older than its own status.
			_, blocked := s.WritesBlocked()
			return s.Writable && !blocked && streams == members-1 && l.nodes[s.Primary].Status().TakesWrites
		})
		test(l)
	})
}

func (l *lab) status() ha.ClusterStatus {
	l.Helper()
	s, err := l.admin.Status(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return s
}

// eventually waits for a condition in virtual time.
func (l *lab) eventually(what string, is func() bool) {
	l.Helper()
	if !testkit.Poll(time.Minute, is) {
		l.Fatalf("not within a minute: %s\n%+v", what, l.status())
	}
}

func (l *lab) standby() ha.MemberID {
	for name := range l.nodes {
		if name != l.status().Primary {
			return name
		}
	}
	return ""
}

// ask sends a request with a token, or without one if token is "". It decodes the response into the
// last argument unless that is nil.
func (l *lab) ask(to ha.MemberID, token, method, path, body string, into any) int {
	l.Helper()
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Host = "10.0.0.1:8008"
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return l.send(to, r, into)
}

func (l *lab) send(to ha.MemberID, r *http.Request, into any) int {
	l.Helper()
	w := httptest.NewRecorder()
	l.apis[to].ServeHTTP(w, r)
	if into != nil {
		if err := json.Unmarshal(w.Body.Bytes(), into); err != nil {
			l.Fatalf("%s %s returned status %d and a body that cannot be decoded: %v:\n%s", r.Method, r.URL, w.Code, err, w.Body)
		}
	}
	return w.Code
}

// twoSites returns a sample status from a monitor of package sdr.
func twoSites() (sdr.Status, bool) {
	return sdr.Status{
		At: time.Now(), Primary: "orders", Standby: "south", Safe: time.Now().Add(-time.Minute), Task: &sdr.TaskStatus{Name: "switchover from orders to south"},
		Sites: [2]sdr.Seen{
			{State: sdr.State{Cluster: "orders", Role: sdr.RolePrimary, Writable: true, End: 4096, Members: []sdr.Member{{Name: "m1", Seen: true}}}},
			{State: sdr.State{Cluster: "south", Role: sdr.RoleStandby, Partner: "orders", End: 1024}},
		},
		RPO: sdr.Measure{Known: true, Bytes: 3072, Time: time.Minute}, Targets: sdr.Targets{RPO: 30 * time.Second},
		Alarms: []string{"RPO is 3 kB, 1m0s, and its target is 30s"},
	}, true
}
