// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// peersVariable makes BenchmarkIdleConnections act as the clients and the server. Its value is the proxy's
// address and the number of connections.
const peersVariable = "GAUSSKIT_TEST_IDLE_PEERS"

// BenchmarkIdleConnections prints the resident memory of a proxy whose connections have exchanged a full
// buffer in both directions and are now idle. The clients and the server run in a child process. It opens
// 10,000 connections, or as many as the limit of open files allows: the proxy needs two for each.
func BenchmarkIdleConnections(b *testing.B) {
	if order := os.Getenv(peersVariable); order != "" {
		holdConnections(b, order)
		return
	}
	const wanted, spareFiles = 10_000, 20
	var limit syscall.Rlimit
	testkit.Must(b, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	count := int(min(wanted, (limit.Cur-spareFiles)/2))
	if count < wanted {
		b.Logf("the limit of open files is %d, but %d connections need %d", limit.Cur, wanted, 2*wanted+spareFiles)
	}
	server, front, manager := listen(b), listen(b), routetest.New(b, "a")
	manager.Set(1, "a")
	p, err := proxy.New(proxy.Config{MaxConnections: count, Route: route.Config{Members: []route.Member{{Address: server.Addr().String(), Manager: manager.URL}}}})
	testkit.Must(b, err)
	registry := prometheus.NewRegistry()
	testkit.Must(b, registry.Register(p))
	var serving sync.WaitGroup
	b.Cleanup(serving.Wait)
	b.Cleanup(p.Close)
	serving.Go(func() { _ = p.Serve(b.Context(), front, route.Write) }) // a failure ends the child process

	before := residentKiB(b)
	socket, err := server.(*net.TCPListener).File()
	testkit.Must(b, err)
	peers := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=^BenchmarkIdleConnections$", "-test.benchtime=1x")
	peers.Env = append(os.Environ(), fmt.Sprintf("%s=%s %d", peersVariable, front.Addr(), count))
	peers.ExtraFiles, peers.Stderr = []*os.File{socket}, os.Stderr
	hold, err := peers.StdinPipe()
	testkit.Must(b, err)
	output, err := peers.StdoutPipe()
	testkit.Must(b, err)
	testkit.Must(b, errors.Join(peers.Start(), socket.Close(), server.Close()))
	defer func() { testkit.Must(b, errors.Join(hold.Close(), peers.Wait())) }()
	for lines := bufio.NewScanner(output); lines.Text() != peersVariable; {
		if !lines.Scan() {
			b.Fatal("the child process ended before it had opened all connections")
		}
	}
	awaitMetric(b, registry, "connections", float64(count))
	after := residentKiB(b)
	b.ReportMetric(float64(count), "connections")
	b.ReportMetric(float64(after)/1024, "MiB")
	b.ReportMetric(float64(after-before)/float64(count), "KiB/connection")
}

// holdConnections opens connections through a proxy to the inherited listener. It then prints
// peersVariable, and keeps them until its input ends.
func holdConnections(b *testing.B, order string) {
	check := func(err error) {
		if err != nil {
			fmt.Fprintln(os.Stderr, "cannot open the connections:", err) // the parent consumes the standard output
			b.FailNow()
		}
	}
	var address string
	var count int
	_, err := fmt.Sscan(order, &address, &count)
	check(err)
	server, err := net.FileListener(os.NewFile(3, "listener"))
	check(err)
	check(server.(*net.TCPListener).SetDeadline(time.Now().Add(5 * time.Minute)))
	message := make([]byte, 16<<10)
	send := func(from, to net.Conn) {
		_, err := from.Write(message)
		check(err)
		_, err = io.ReadFull(to, message)
		check(err)
	}
	for range count {
		client, err := net.Dial("tcp", address)
		check(err)
		defer client.Close()
		_, err = client.Write([]byte{1})
		check(err)
		backend, err := server.Accept()
		check(err)
		defer backend.Close()
		_, err = backend.Read(message[:1])
		check(err)
		send(client, backend)
		send(backend, client)
	}
	fmt.Print("\n", peersVariable, "\n")
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
}

func residentKiB(b *testing.B) int {
	text, err := os.ReadFile("/proc/self/statm")
	testkit.Must(b, err)
	var size, resident int
	_, err = fmt.Sscan(string(text), &size, &resident)
	testkit.Must(b, err)
	return resident * os.Getpagesize() / 1024
}
