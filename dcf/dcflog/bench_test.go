// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"fmt"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
	"github.com/gausskit/gausskit/internal/testinfra/dcfstub"
)

const window = 64 // number of entries in flight

// BenchmarkWrites measures commits on the leader of a three-node group whose followers run in
// separate processes. It compares three writers: a loop in C; 64 goroutines that call Write; and
// Submit with Events.Entry, which is equivalent to the C loop. One operation is one write. Compare
// writes/s, because the ns/op figure for the C loop includes the time to start the group.
func BenchmarkWrites(b *testing.B) {
	for _, size := range []int{16, 1024, 16384} {
		b.Run(fmt.Sprintf("%d/C", size), func(b *testing.B) { benchC(b, size) })
		b.Run(fmt.Sprintf("%d/Write", size), func(b *testing.B) {
			m := benchLeader(b, dcflog.Events{})
			measure(b, writeAll, m.Log(dcf.ServerStream), size)
		})
		b.Run(fmt.Sprintf("%d/Submit", size), func(b *testing.B) {
			free := make(chan struct{}, window)
			m := benchLeader(b, dcflog.Events{Entry: func(dcflog.Entry) { <-free }})
			measure(b, func(b *testing.B, log *dcflog.Log, size int) { submitAll(b, log, size, free) }, m.Log(dcf.ServerStream), size)
		})
	}
}

// measure times b.N writes.
func measure(b *testing.B, write func(*testing.B, *dcflog.Log, int), log *dcflog.Log, size int) {
	b.ResetTimer()
	begin := time.Now()
	write(b, log, size)
	b.ReportMetric(float64(b.N)/time.Since(begin).Seconds(), "writes/s")
	b.StopTimer()
}

func writeAll(b *testing.B, log *dcflog.Log, size int) {
	var all sync.WaitGroup
	var next atomic.Int64
	for range window {
		all.Go(func() {
			data := make([]byte, size)
			for next.Add(1) <= int64(b.N) {
				if _, err := log.Write(b.Context(), data); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
}

func submitAll(b *testing.B, log *dcflog.Log, size int, free chan struct{}) {
	data := make([]byte, size)
	for i := range uint64(b.N) {
		free <- struct{}{}
		if _, err := log.Submit(i, data); err != nil {
			b.Fatal(err)
		}
	}
	for range window { // wait for the last commit
		free <- struct{}{}
	}
	for range window {
		<-free
	}
}

// benchFollowers starts nodes 2 and 3.
func benchFollowers(b *testing.B) (dcf.Config, dcflog.Config) {
	b.Helper()
	group := groupOf(b, 3)
	cfg := configOf(b, group, 1)
	launchAll(b, processes(b, group)[1:])
	return group, cfg
}

// benchLeader starts a leader in this process.
func benchLeader(b *testing.B, events dcflog.Events) *dcflog.Node {
	b.Helper()
	_, cfg := benchFollowers(b)
	cfg.Events, cfg.FileSize = events, 0
	n, err := dcflog.Start(cfg)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { n.Close() })
	log := n.Log(dcf.ServerStream)
	if _, err := log.AwaitLeader(b.Context()); err != nil {
		b.Fatal(err)
	}
	if role, _, _ := log.Role(); role != dcf.RoleLeader {
		if err := log.Promote(b.Context(), n.ID()); err != nil {
			b.Fatal(err)
		}
	}
	if err := log.AwaitWritable(b.Context()); err != nil {
		b.Fatal(err)
	}
	return n
}

func benchC(b *testing.B, size int) {
	library(b, 1)
	program, err := dcfstub.BuildBench(b.Context(), b.TempDir())
	if err != nil {
		b.Skip(err)
	}
	group, cfg := benchFollowers(b)
	out, err := exec.CommandContext(b.Context(), program, cfg.Library, "1", group.Canonical(), cfg.DataDir, cfg.LogDir,
		strconv.Itoa(b.N), strconv.Itoa(size), strconv.Itoa(window)).Output()
	var speed float64
	if _, err2 := fmt.Sscan(string(out), &speed); err != nil || err2 != nil {
		b.Fatalf("the C benchmark printed %q, %v; want a speed", out, err)
	}
	b.ReportMetric(speed, "writes/s")
}
