// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
)

// BenchmarkIdleConnections prints the resident memory for each connection that has exchanged a full buffer
// in both directions and is now idle. The figure includes the benchmark's own ends of the connections. It
// opens 10,000 connections, or as many as the limit of open files allows.
func BenchmarkIdleConnections(b *testing.B) {
	var limit syscall.Rlimit
	must(b, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	count := min(10_000, (int(limit.Cur)-100)/4)
	server, err := net.Listen("tcp", "127.0.0.1:0")
	must(b, err)
	defer server.Close()
	front, err := net.Listen("tcp", "127.0.0.1:0")
	must(b, err)
	manager := routetest.New(b, "a")
	manager.Set(1, "a")
	p, err := proxy.New(proxy.Config{MaxConnections: count, Route: route.Config{Members: []route.Member{{Address: server.Addr().String(), Manager: manager.URL}}}})
	must(b, err)
	var serving sync.WaitGroup
	b.Cleanup(serving.Wait)
	b.Cleanup(p.Close)
	serving.Go(func() { _ = p.Serve(b.Context(), front, route.Write) }) // a failure closes the connections below

	before, message := residentKiB(b), make([]byte, 16<<10)
	send := func(from, to net.Conn, data []byte) {
		_, err := from.Write(data)
		must(b, err)
		_, err = io.ReadFull(to, data)
		must(b, err)
	}
	for range count {
		client, err := net.Dial("tcp", front.Addr().String())
		must(b, err)
		defer client.Close()
		_, err = client.Write([]byte{1})
		must(b, err)
		backend, err := server.Accept()
		must(b, err)
		defer backend.Close()
		_, err = backend.Read(message[:1])
		must(b, err)
		send(client, backend, message)
		send(backend, client, message)
	}
	b.ReportMetric(float64(count), "connections")
	b.ReportMetric(float64(residentKiB(b)-before)/float64(count), "KiB/connection")
}

func residentKiB(b *testing.B) int {
	text, err := os.ReadFile("/proc/self/statm")
	must(b, err)
	var size, resident int
	_, err = fmt.Sscan(string(text), &size, &resident)
	must(b, err)
	return resident * os.Getpagesize() / 1024
}
