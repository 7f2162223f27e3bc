// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package metrics_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/metrics"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestDashboardQueriesReturnData makes a real Prometheus scrape three members. Every dashboard
// query must return data, except the queries about failures.
func TestDashboardQueriesReturnData(t *testing.T) {
	program, err := exec.LookPath("prometheus")
	if err != nil {
		longtest.Missing(t, "prometheus is not installed")
	}
	store, servers, targets := memory.New(), hatest.NewServers(), []string{}
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		server := servers.Server(name)
		node, err := ha.Start(t.Context(), ha.Config{Cluster: "orders", Name: name, Address: server.Address(), Engine: server, Store: store})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			ended, cancel := context.WithCancel(context.Background())
			cancel()
			if err := node.Close(ended); err != nil && !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
		page := httptest.NewServer(metrics.Handler(node))
		t.Cleanup(page.Close)
		targets = append(targets, strings.TrimPrefix(page.URL, "http://"))
	}
	dir := t.TempDir()
	config, err := json.Marshal(map[string]any{ // JSON is valid YAML
		"global":         map[string]any{"scrape_interval": "1s"},
		"scrape_configs": []any{map[string]any{"job_name": "gausskit", "static_configs": []any{map[string]any{"targets": targets}}}},
	})
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "prometheus.yml"), config, 0o600)
	}
	ports, perr := freeport.Take(1)
	if err := errors.Join(err, perr); err != nil {
		t.Fatal(err)
	}
	at := fmt.Sprintf("127.0.0.1:%d", ports[0])
	var output bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, "--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+at)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // killed at the end of the test
		if t.Failed() {
			t.Log(output.String())
		}
	})

	ask := func(question string) (answers int, err error) {
		answer, err := http.Get("http://" + at + "/api/v1/query?query=" + url.QueryEscape(question))
		if err != nil {
			return 0, err
		}
		defer answer.Body.Close()
		var a struct {
			Error string
			Data  struct{ Result []any }
		}
		if err := json.NewDecoder(answer.Body).Decode(&a); err != nil {
			return 0, err
		}
		if a.Error != "" {
			return 0, errors.New(a.Error)
		}
		return len(a.Data.Result), nil
	}
	const timeout = time.Minute
	until := time.Now().Add(timeout)
	await := func(question string) {
		for {
			answers, err := ask(question)
			if answers > 0 {
				return
			}
			if time.Now().After(until) {
				t.Errorf("%s: no answer: %v", question, err)
				return
			}
			<-time.After(200 * time.Millisecond)
		}
	}
	await("up")
	for _, e := range expressions(t) {
		question := strings.NewReplacer("$cluster", ".*", "$__rate_interval", "10s").Replace(e) // as Grafana does for "All"
		if !strings.HasSuffix(e, "> 0") {
			await(question)
		} else if _, err := ask(question); err != nil {
			t.Errorf("query %s failed: %v", question, err)
		}
	}
}
