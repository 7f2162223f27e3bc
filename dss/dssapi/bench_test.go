// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/dssstub"
)

// span is the part of the file that the benchmarks read and write.
const span = 64 << 20

// BenchmarkCall measures the same library call in four ways: from C, through a helper process, in
// process, and in process on a pinned thread. With DSSSTUB_DIRECT=1 the stub uses direct disk I/O,
// like the real library.
//
// best-ns/op is the mean of the fastest 16 consecutive calls, which approximates the cost on an
// idle machine. Compared with C, a call should take at most 15 us longer through the helper and
// 300 ns longer on a pinned thread. Transfers of 8 KiB or more should reach 85% and 95% of the
// throughput of C, respectively.
func BenchmarkCall(b *testing.B) {
	cfg := config(b)
	c, err := dss.Open(context.Background(), cfg)
	if err != nil {
		b.Fatal(err)
	}
	dir := newDir(b, c)
	path := dir + "/f"
	create(b, c, path, random(span))
	b.Cleanup(func() { check(b, removeAll(context.Background(), c, dir)); check(b, c.Close()) })
	bench := benchProgram(b)
	for _, call := range []struct {
		name string
		size int
	}{
		{"fstat", 0}, {"status", 0}, {"stat", 0},
		{"read", 512}, {"read", 8192}, {"read", 65536}, {"read", 1 << 20}, {"randread", 8192}, {"randread", 65536},
		{"write", 512}, {"write", 8192}, {"write", 65536}, {"write", 1 << 20}, {"randwrite", 8192}, {"randwrite", 65536},
	} {
		name := call.name
		if call.size > 0 {
			name += "-" + strconv.Itoa(call.size)
		}
		b.Run(name+"/C", func(b *testing.B) {
			args := []string{shared.library, shared.url, path, call.name, strconv.Itoa(call.size), strconv.Itoa(b.N)}
			out, err := exec.CommandContext(b.Context(), bench, args...).CombinedOutput()
			var ns, best int64
			_, err2 := fmt.Sscan(string(out), &ns, &best)
			if err != nil || err2 != nil {
				b.Fatalf("the C benchmark printed %q, %v; want two durations", out, err)
			}
			report(b, call.size, ns, best)
		})
		b.Run(name+"/helper", func(b *testing.B) { loop(b, withHelper(b, cfg), path, call.name, call.size) })
		b.Run(name+"/process", func(b *testing.B) { loop(b, inProcess(b, cfg), path, call.name, call.size) })
		b.Run(name+"/pinned", func(b *testing.B) {
			c := inProcess(b, cfg)
			check(b, c.Pin(b.Context(), func(p *dss.Client) error {
				loop(b, p, path, call.name, call.size)
				return nil
			}))
		})
	}
}

// batch is the number of calls that are timed together.
const batch = 16

// report reports the time per call and, if the call transfers data, the throughput.
func report(b *testing.B, size int, ns, best int64) {
	b.ReportMetric(float64(ns)/float64(b.N), "ns/op")
	if best > 0 {
		b.ReportMetric(float64(best)/batch, "best-ns/op")
		if size > 0 {
			b.ReportMetric(float64(size)*batch/float64(best)*1000, "best-MB/s")
		}
	}
}

// loop is the Go equivalent of csrc/bench.c.
func loop(b *testing.B, c *dss.Client, path, call string, size int) {
	ctx := context.Background()
	f, err := c.OpenFile(ctx, path, 2) // os.O_RDWR
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	buf := dss.AlignedBuffer(max(size, 1))
	seed, blocks := uint64(1), uint64(1)
	if size > 0 {
		blocks = uint64(span / size)
	}
	b.ReportAllocs()
	b.ResetTimer()
	begin := time.Now()
	last, best := begin, time.Duration(0)
	for i := range b.N {
		seed = seed*6364136223846793005 + 1442695040888963407
		at := uint64(i) % blocks
		if strings.HasPrefix(call, "rand") {
			at = (seed >> 33) % blocks
		}
		switch offset := int64(at) * int64(size); {
		case strings.HasSuffix(call, "read"):
			_, err = f.ReadAt(buf, offset)
		case strings.HasSuffix(call, "write"):
			_, err = f.WriteAt(buf, offset)
		case call == "fstat":
			_, err = f.Stat()
		case call == "stat":
			_, err = c.Stat(ctx, path)
		default:
			_, err = c.Status(ctx)
		}
		if err != nil {
			b.Fatal(err)
		}
		if i%batch == batch-1 {
			now := time.Now()
			if d := now.Sub(last); best == 0 || d < best {
				best = d
			}
			last = now
		}
	}
	b.StopTimer()
	report(b, size, time.Since(begin).Nanoseconds(), best.Nanoseconds())
}

// benchProgram returns the program that makes the calls from C.
func benchProgram(b *testing.B) string {
	b.Helper()
	path, err := dssstub.BuildBench(b.Context(), b.TempDir())
	if err != nil {
		b.Skip(err)
	}
	return path
}
