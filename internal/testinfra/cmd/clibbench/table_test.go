// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
)

func TestTable(t *testing.T) {
	const results = `goos: linux
BenchmarkCall/fstat/C-2         	   20000	        29.77 ns/op	        20.00 best-ns/op
BenchmarkCall/fstat/helper-2    	   20000	    124810 ns/op	     16520 best-ns/op	     217 B/op	       4 allocs/op
BenchmarkCall/fstat/process     	   20000	     29927 ns/op	      9020 best-ns/op	     208 B/op	       2 allocs/op
BenchmarkCall/fstat/pinned-2    	   20000	      7591 ns/op	       240.0 best-ns/op	     209 B/op	       2 allocs/op
BenchmarkCall/read-8192/C-2     	   20000	     11267 ns/op	      5106 best-MB/s	      9000 best-ns/op
BenchmarkCall/read-8192/helper-2         	    20	    100594 ns/op	      1810 best-MB/s	     10000 best-ns/op
BenchmarkCall/read-8192/pinned-2         	    20	     11881 ns/op	      3262 best-MB/s	     10000 best-ns/op
BenchmarkCall/read-8192/process-2        	     2	     11881 ns/op
BenchmarkCall/stat/C-2     	   20000	     11267 ns/op	      9000 best-ns/op
BenchmarkCall/stat/pinned-2     	   20000	     11267 ns/op	      8700 best-ns/op
BenchmarkWrites/16/C-2  	       1	    200000 writes/s
BenchmarkWrites/16/Write-2  	       1	 123 ns/op	    150000 writes/s
PASS
`
	const want = `
DSS call    C        in process, pinned   in process   helper
fstat       20 ns    +220 ns              +9.0 us      +16.5 us !
read-8192   9.0 us   +1.0 us 90% !        -            +1.0 us 90%
stat        9.0 us   -300 ns              -            -

DCF writes/s of   C        Write        Submit
16 bytes          200000   150000 75%   -

! misses`
	var out, rest strings.Builder
	var x table
	if err := x.read(strings.NewReader(results), &rest); err != nil {
		t.Fatal(err)
	}
	if err := x.print(&out); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix("\n"+out.String(), want) {
		t.Errorf("got\n%s\nwant%s", &out, want)
	}
	if got := rest.String(); !strings.HasPrefix(got, "goos") || !strings.HasSuffix(got, "PASS\n") || strings.Contains(got, "fstat") {
		t.Errorf("what is no result:\n%s", got)
	}
}
