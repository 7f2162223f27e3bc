// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// lab is a test fixture with a proxy in front of two members, "a" and "b". Each member's server
// sends its name and then echoes its input.
type lab struct {
	*testing.T
	a, b     *routetest.Manager
	ports    [2]string
	registry *prometheus.Registry
	workers  sync.WaitGroup
}

func (l *lab) listen() net.Listener { return listen(l.T) }

func listen(t testing.TB) net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

func (l *lab) server(name string) string {
	listener := l.listen()
	l.workers.Go(func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			l.workers.Go(func() {
				defer c.Close()
				_, _ = io.Copy(c, io.MultiReader(strings.NewReader(name), c)) // the client checks the result
			})
		}
	})
	return listener.Addr().String()
}

func newLab(t *testing.T, cfg proxy.Config) *lab {
	t.Parallel()
	l := &lab{T: t, a: routetest.New(t, "a"), b: routetest.New(t, "b"), registry: prometheus.NewPedanticRegistry()}
	t.Cleanup(l.workers.Wait)
	cfg.Route.Members = []route.Member{{Address: l.server("a"), Manager: l.a.URL}, {Address: l.server("b"), Manager: l.b.URL}}
	p, err := proxy.New(cfg)
	testkit.Must(l, err)
	t.Cleanup(p.Close)
	testkit.Must(l, l.registry.Register(p))
	for _, purpose := range []route.Purpose{route.Write, route.Read} {
		listener := l.listen()
		l.ports[purpose] = listener.Addr().String()
		l.workers.Go(func() {
			if err := p.Serve(t.Context(), listener, purpose); err != nil {
				t.Error(err)
			}
		})
	}
	return l
}

func (l *lab) dial(purpose route.Purpose) net.Conn {
	c, err := net.Dial("tcp", l.ports[purpose])
	testkit.Must(l, err)
	l.Cleanup(func() { _ = c.Close() })
	testkit.Must(l, c.SetDeadline(time.Now().Add(time.Minute)))
	return c
}

func (l *lab) expect(c net.Conn, want []byte) {
	l.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, want) {
		l.Fatalf("read %.20q, %v; want %.20q", got, err, want)
	}
}

func (l *lab) expectClosed(c net.Conn) {
	l.Helper()
	if _, err := c.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		l.Fatalf("the connection is still open: %v", err)
	}
}

// awaitMetric waits until the sum of a metric over both ports has the given value.
func (l *lab) awaitMetric(name string, want float64) {
	l.Helper()
	awaitMetric(l.T, l.registry, name, want)
}

func awaitMetric(t testing.TB, registry *prometheus.Registry, name string, want float64) {
	t.Helper()
	testkit.Must(t, testkit.Retry(time.Minute, 5*time.Millisecond, func() error {
		families, err := registry.Gather()
		testkit.Must(t, err)
		sums := map[string]float64{}
		for _, f := range families {
			for _, m := range f.GetMetric() {
				sums[f.GetName()] += m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
		if got, ok := sums["gausskit_proxy_"+name]; !ok || got != want {
			return fmt.Errorf("%s is not %v: %v", name, want, sums)
		}
		return nil
	}))
}

func TestConnectionsAreHeldForwardedAndClosed(t *testing.T) {
	l := newLab(t, proxy.Config{})
	held, data := l.dial(route.Write), make([]byte, 1<<20)
	rand.Read(data)
	l.workers.Go(func() { _, _ = held.Write(data) }) // a failed write is detected when the echo is checked
	l.awaitMetric("waiting_connections", 1)
	l.a.Set(1, "a")
	l.b.Set(1, "a")
	l.expect(held, append([]byte("a"), data...))
	l.awaitMetric("sent_bytes_total", 1<<20)
	l.expect(l.dial(route.Read), []byte("b"))

	l.b.Set(2, "b") // member a still claims to be the primary
	l.expectClosed(held)
	l.expect(l.dial(route.Write), []byte("b"))
}

func TestConnectionLimit(t *testing.T) {
	l := newLab(t, proxy.Config{MaxConnections: 1, Wait: time.Hour})
	first := l.dial(route.Write)
	l.awaitMetric("waiting_connections", 1)
	l.expectClosed(l.dial(route.Write))
	l.awaitMetric("rejected_total", 1)
	testkit.Must(l, first.Close())
	l.awaitMetric("connections", 0)
}

func TestWaitLimit(t *testing.T) {
	l := newLab(t, proxy.Config{Wait: time.Millisecond})
	l.expectClosed(l.dial(route.Write))
	l.awaitMetric("timed_out_total", 1)
}

func TestPageListsTheMetrics(t *testing.T) {
	l := newLab(t, proxy.Config{})
	page, err := os.ReadFile("../../docs/deploy/proxy.md")
	testkit.Must(l, err)
	families, err := l.registry.Gather()
	testkit.Must(l, err)
	for _, f := range families {
		if !bytes.Contains(page, []byte("`"+f.GetName()+"`")) {
			t.Errorf("docs/deploy/proxy.md lacks %s", f.GetName())
		}
	}
}
