// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
)

// lab holds an in-process cluster of simulated servers, and the environment that commands run in.
type lab struct {
	t       *testing.T
	store   *memory.Store
	servers *hatest.Servers
	nodes   map[ha.MemberID]*ha.Node
	env     map[string]string
}

// openStore wraps a store so that a command's Close does not affect the test.
type openStore struct{ *memory.Store }

func (openStore) Close() error { return nil }

func newLab(t *testing.T, members ...ha.MemberID) *lab {
	t.Helper()
	l := &lab{t: t, store: memory.New(), servers: hatest.NewServers(), nodes: map[ha.MemberID]*ha.Node{}}
	l.env = map[string]string{"GAUSSKIT_ETCD": "127.0.0.1:2379", "GAUSSKIT_CLUSTER": "orders", "USER": "anna"}
	for _, name := range members {
		l.startMember(name, ha.Tags{})
	}
	if len(members) > 0 {
		l.eventually(func(s *ha.ClusterStatus) bool {
			if _, blocked := s.WritesBlocked(); len(members) == 1 {
				return s.Writable && blocked // the primary has no standby to confirm a commit
			}
			return s.Writable && len(s.Alarms()) == 0
		})
	}
	return l
}

func (l *lab) startMember(name ha.MemberID, tags ha.Tags) {
	l.t.Helper()
	l.startMemberOn(l.store, name, tags)
}

func (l *lab) startMemberOn(store dcs.Store, name ha.MemberID, tags ha.Tags) {
	t := l.t
	t.Helper()
	server := l.servers.Server(name)
	node, err := ha.Start(t.Context(), ha.Config{
		Cluster: "orders", Name: name, Address: server.Address(), Engine: server, Store: store, Tags: tags,
		Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}},
	})
	if err != nil {
		t.Fatal(err)
	}
	l.nodes[name] = node
	t.Cleanup(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel() // stop the nodes immediately; no switchover is needed
		_ = node.Close(ctx)
	})
}

// eventually waits until the cluster meets a condition.
func (l *lab) eventually(good func(*ha.ClusterStatus) bool) ha.ClusterStatus {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	var last ha.ClusterStatus
	for s := range ha.NewAdmin(l.store, "orders", "test").Watch(ctx) {
		if last = s; good(&s) {
			return s
		}
	}
	text, err := json.MarshalIndent(last, "", "  ")
	l.t.Fatalf("the cluster did not become what the test needs: %v\n%s", err, text)
	return last
}

// answer is the result of a command line.
type answer struct {
	code        exitCode
	out, errOut string
}

func (a answer) String() string { return fmt.Sprintf("code %d\n%s%s", a.code, a.out, a.errOut) }

// run executes a command line non-interactively, as a script would.
func (l *lab) run(args ...string) answer {
	l.t.Helper()
	return l.start(l.t.Context(), screen{}, "", args...)
}

// answer runs a command line interactively, with the given lines as typed input.
func (l *lab) answer(typed string, args ...string) answer {
	l.t.Helper()
	return l.start(l.t.Context(), screen{in: true}, typed, args...)
}

func (l *lab) start(ctx context.Context, s screen, typed string, args ...string) answer {
	var out, errOut bytes.Buffer
	code := l.program(s, typed, &out, &errOut).run(ctx, args)
	return answer{exitCode(code), out.String(), errOut.String()}
}

func (l *lab) program(s screen, typed string, out, errOut io.Writer) *program {
	return &program{
		in: strings.NewReader(typed), out: out, errOut: errOut, env: func(name string) string { return l.env[name] }, screen: s,
		open: func(_ context.Context, cfg etcd.Config) (store, error) {
			if err := cfg.Validate(); err != nil {
				return nil, err
			}
			return openStore{l.store}, nil
		},
	}
}

// TestInvalidArgumentsAreUsageErrors verifies that an invalid command line exits with the usage
// code, and prints the problem and a pointer to the help.
func TestInvalidArgumentsAreUsageErrors(t *testing.T) {
	l := newLab(t)
	for args, want := range map[string]string{
		"lst":                       `unknown command "lst"; did you mean dsn or lint or list?`,
		"list --al":                 "unknown flag: --al",
		"status m1":                 `gausskit status takes no arguments, but got "m1"`,
		"status -o yaml":            `-o "yaml": want table or json`,
		"status --etcd host":        `Endpoints[0]: "host": want host:port`,
		"status --cluster=":         "no cluster is selected",
		"list --all orders":         "cannot be combined with cluster names",
		"status --etcd= --cluster=": "no store is configured",
	} {
		if got := l.run(strings.Fields(args)...); got.code != exitUsage || !strings.Contains(got.errOut, want) || !strings.Contains(got.errOut, "--help for usage") {
			t.Errorf("%s: want %q:\n%v", args, want, got)
		}
	}
}
