// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
)

// table holds the results by benchmark name and calling method.
type table struct {
	rows []*row
}

// row holds the cost of one call, from C and through each of the other calling methods.
type row struct {
	bench, call string
	values      map[string]float64 // ns per call, or writes per second
}

// add parses a line of go test -bench and reports whether it is a result, such as:
// BenchmarkCall/read-8192/helper-2  20000  4527 best-ns/op ...
func (t *table) add(line string) bool {
	fields := strings.Fields(line)
	if len(fields) < 4 {
		return false
	}
	name := strings.Split(fields[0], "/")
	if len(name) != 3 {
		return false
	}
	unit := map[string]string{"BenchmarkCall": "best-ns/op", "BenchmarkWrites": "writes/s"}[name[0]]
	way, _, _ := strings.Cut(name[2], "-")
	for i := 2; i+1 < len(fields); i += 2 {
		if v, err := strconv.ParseFloat(fields[i], 64); err == nil && fields[i+1] == unit {
			t.row(name[0], name[1]).values[way] = v
			return true
		}
	}
	return false
}

func (t *table) row(bench, call string) *row {
	for _, r := range t.rows {
		if r.bench == bench && r.call == call {
			return r
		}
	}
	r := &row{bench, call, map[string]float64{}}
	t.rows = append(t.rows, r)
	return r
}

// aim is the performance target for one way of calling the library, relative to calling it from C.
// It specifies the allowed overhead in nanoseconds and, for 8 KiB of data or more, the minimum
// relative throughput.
type aim struct {
	way, title string
	more       float64
	share      float64
}

func aims() []aim {
	return []aim{{"pinned", "in process, pinned", 300, 0.95}, {"process", "in process", 0, 0}, {"helper", "helper", 15000, 0.85}}
}

// least is the smallest data size, in bytes, to which the throughput target applies.
const least = 8192

// print prints the DSS calls and then the DCF writes.
func (t *table) print(to io.Writer) error {
	w := tabwriter.NewWriter(to, 0, 0, 3, ' ', 0)
	fmt.Fprint(w, "DSS call\tC")
	for _, a := range aims() {
		fmt.Fprintf(w, "\t%s", a.title)
	}
	fmt.Fprintln(w)
	for _, r := range t.rows {
		c := r.values["C"]
		if r.bench != "BenchmarkCall" || c == 0 {
			continue
		}
		fmt.Fprintf(w, "%s\t%s", r.call, duration(c))
		for _, a := range aims() {
			fmt.Fprintf(w, "\t%s", a.judge(r, c))
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintf(w, "\nDCF writes/s of\tC\tWrite\tSubmit\n")
	for _, r := range t.rows {
		if r.bench == "BenchmarkWrites" {
			fmt.Fprintf(w, "%s bytes\t%.0f\t%s\t%s\n", r.call, r.values["C"], r.speed("Write"), r.speed("Submit"))
		}
	}
	fmt.Fprintf(w, "\n! misses the aim: pinned at most 300 ns more than C, through the helper 15 us; from 8 KiB on 95%% and 85%% of C's speed\n")
	return w.Flush()
}

// judge formats a call's overhead or throughput relative to the same call from C, and marks the
// result if it misses the target.
func (a aim) judge(r *row, c float64) string {
	v := r.values[a.way]
	if v == 0 {
		return "-"
	}
	_, size, _ := strings.Cut(r.call, "-")
	n, _ := strconv.Atoi(size) // 0 if the call transfers no data
	text, missed := more(v-c), v-c > a.more
	if n >= least {
		text, missed = fmt.Sprintf("%s %.0f%%", text, 100*c/v), c/v < a.share
	}
	if missed && a.more > 0 {
		text += " !"
	}
	return text
}

func (r *row) speed(way string) string {
	if r.values["C"] == 0 || r.values[way] == 0 {
		return "-"
	}
	return fmt.Sprintf("%.0f %.0f%%", r.values[way], 100*r.values[way]/r.values["C"])
}

// more formats a time difference given in nanoseconds.
func more(ns float64) string {
	if ns < 0 {
		return "-" + duration(-ns)
	}
	return "+" + duration(ns)
}

func duration(ns float64) string {
	if ns < 1000 {
		return fmt.Sprintf("%.0f ns", ns)
	}
	return fmt.Sprintf("%.1f us", ns/1000)
}
