// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestReloadInterruptsNothing reloads the configuration repeatedly while all kinds of clients send
// requests. Every request must get its response.
func TestReloadInterruptsNothing(t *testing.T) {
	cfg := newConfig(t)
	cfg.HTTP.OpenRead = true
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	testkit.Await(t, limit, "an answer", func() bool { return lives(cfg.HTTP.Listen) })

	ctx, enough := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer enough()
	for i := range 8 {
		clients.Go(func() {
			transport := &http.Transport{DisableKeepAlives: i%2 == 0}
			defer transport.CloseIdleConnections()
			client := http.Client{Transport: transport}
			path := []string{"/liveness", "/metrics"}[i/2%2]
			for n := 0; ctx.Err() == nil; n++ {
				answer, err := client.Get("http://" + cfg.HTTP.Listen + path)
				if err == nil {
					_, err = io.Copy(io.Discard, answer.Body)
					_ = answer.Body.Close()
					if err == nil && answer.StatusCode != http.StatusOK {
						err = fmt.Errorf("%s", answer.Status)
					}
				}
				if err != nil {
					t.Errorf("%s, keeping connections: %v, request %d: %v", path, i%2 != 0, n, err)
					return
				}
			}
		})
	}
	for range 100 {
		_, err := m.Reload(t.Context(), cfg)
		testkit.Must(t, err)
	}
}
