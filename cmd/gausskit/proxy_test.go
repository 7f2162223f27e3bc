// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

func TestProxyTrustsTheManagerCA(t *testing.T) {
	manager := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		httpkit.WriteJSON(w, http.StatusOK, route.Report{Cluster: "orders", Member: "m1", Term: 1, Holder: "m1", Promoted: true, Primary: true})
	}))
	defer manager.Close()
	complete := func(ca []byte) (route.Config, error) {
		o := proxyOptions{Config: proxy.Config{MaxConnections: 1, Wait: time.Second}, write: "127.0.0.1:0", read: "off", http: "off", managerCA: filepath.Join(t.TempDir(), "ca.pem")}
		if err := os.WriteFile(o.managerCA, ca, 0o600); err != nil {
			t.Fatal(err)
		}
		err := o.complete([]string{"127.0.0.1=" + manager.Listener.Addr().String()})
		return o.Route, err
	}
	if _, err := complete(manager.Certificate().Raw); err == nil || !strings.Contains(err.Error(), "no PEM certificate") {
		t.Errorf("a certificate in DER format: %v", err)
	}
	cfg, err := complete(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: manager.Certificate().Raw}))
	if err != nil {
		t.Fatal(err)
	}
	router, err := route.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer router.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := router.Await(ctx, route.Write); err != nil {
		t.Error(err)
	}
}
