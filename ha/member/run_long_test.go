// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// read returns a member's response body, or "" on failure.
func read(at, path string) string {
	answer, err := http.Get("http://" + at + path)
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body) // a partial body is acceptable
	return string(text)
}

// TestStartWithAnUnreachableStore verifies that a member can start, respond, reload its
// configuration and stop while etcd is unreachable.
func TestStartWithAnUnreachableStore(t *testing.T) {
	cfg := newConfig(t)
	cfg.HTTP.OpenRead = true
	cfg.Partner = &member.Partner{Cluster: "south", Store: &member.Store{Endpoints: cfg.Store.Endpoints}, RPO: ha.Duration(30 * time.Second)}
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	testkit.Await(t, limit, "an answer", func() bool { return lives(cfg.HTTP.Listen) })
	testkit.Await(t, limit, "the store's problem", func() bool { return m.Node().Status().StoreProblem != "" })

	// Polling exceeds the API's rate limit, which would always reject the second of two consecutive requests.
	for path, want := range map[string]string{"/api/v1/sites": `"south is unreachable: `, "/metrics": `gausskit_site_seen{cluster="south"} 0`} {
		testkit.Await(t, limit, "the unreachable partner in "+path, func() bool { return strings.Contains(read(cfg.HTTP.Listen, path), want) })
	}

	testkit.Must(t, os.Rename(cfg.Log.File, cfg.Log.File+".1"))
	next := cfg
	ports, err := freeport.Take(1)
	testkit.Must(t, err)
	next.HTTP.Listen = fmt.Sprint("127.0.0.1:", ports[0])
	next.Hooks.Changed.Run = []string{"/bin/true"}
	next.Tags.Zone = "b"
	next.Settings.TTL = 10 * time.Second
	next.Server.Parameters = map[string]string{"shared_buffers": "17MB"}
	done, err := m.Reload(t.Context(), next)
	testkit.Must(t, err)
	want := member.Reloaded{
		Changed: []string{"hooks.changed", "http.listen", "server.parameters"}, Restart: []string{"tags.zone"}, Ignored: []string{"settings.ttl"},
	}
	if !slices.Equal(done.Changed, want.Changed) || !slices.Equal(done.Restart, want.Restart) || !slices.Equal(done.Ignored, want.Ignored) {
		t.Errorf("reloaded %+v, want %+v", done, want)
	}
	testkit.Await(t, limit, "an answer at the new address", func() bool { return lives(next.HTTP.Listen) })
	if lives(cfg.HTTP.Listen) {
		t.Error("it still answers at the old address")
	}
	if _, err := os.Stat(cfg.Log.File); err != nil {
		t.Errorf("the log was not opened anew: %v", err)
	}
	answers := make(chan error)
	stop, enough := context.WithCancel(t.Context())
	go func() { // a load balancer, which marks a member down after two consecutive failures
		failed := 0
		var err error
		for stop.Err() == nil && failed < 2 {
			if err = ask(next.HTTP.Listen); err != nil {
				failed++
			} else {
				failed = 0
			}
		}
		if failed < 2 {
			err = nil
		}
		answers <- err
	}()
	for range 3 {
		_, err := m.Reload(t.Context(), next)
		testkit.Must(t, err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	defer taken.Close()
	elsewhere := next
	elsewhere.HTTP.Listen = taken.Addr().String()
	if _, err := m.Reload(t.Context(), elsewhere); err == nil || !strings.Contains(err.Error(), "http.listen") {
		t.Errorf("an address that is taken: %v", err)
	}
	enough()
	testkit.Must(t, <-answers)

	bad := next
	bad.Server.Parameters = map[string]string{"primary_conninfo": "x"}
	if _, err := m.Reload(t.Context(), bad); err == nil || m.Config().Server.Parameters["shared_buffers"] != "17MB" {
		t.Errorf("a wrong configuration: %v, and %v are in force", err, m.Config().Server.Parameters)
	}
	ctx, end := context.WithCancel(t.Context())
	end()
	testkit.Must(t, m.Wait(ctx))
	if _, err := m.Reload(t.Context(), next); err == nil {
		t.Error("a member that has ended takes a configuration")
	}
}
