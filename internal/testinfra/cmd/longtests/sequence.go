// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strings"
)

// rootModule is the import path of the repository's root directory.
const rootModule = "github.com/gausskit/gausskit"

// test is a top-level test.
type test struct {
	dir  string // directory of its package, relative to the root
	name string
	file string // name of the file that declares it
}

// parseList reads the output of "testall -list-long".
func parseList(text string) ([]test, error) {
	var tests []test
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) != 3 || !strings.HasPrefix(fields[1], rootModule) {
			return nil, fmt.Errorf("line %q does not have a module, a package of %s and a test", line, rootModule)
		}
		tests = append(tests, test{dir: path.Join(".", strings.TrimPrefix(fields[1], rootModule)), name: fields[2]})
	}
	return tests, nil
}

// sequence sorts the tests for one run. While relevant tests remain, they take three of every four
// places, the most relevant first.
//
// Each test has a fixed position on a ring, and a run starts at a position that depends on its
// turn. A new test therefore does not move the others. The start advances by the golden ratio of
// the ring, which leaves no part uncovered, however few tests fit into a run.
func sequence(tests []test, relevant map[test]float64, turn uint32) []test {
	const goldenRatio = 0x9E3779B9
	position := func(t test) uint32 {
		sum := sha256.Sum256([]byte(t.dir + " " + t.name))
		return binary.BigEndian.Uint32(sum[:]) - turn*goldenRatio
	}
	var first, rest, queue []test
	for _, t := range slices.SortedFunc(slices.Values(tests), func(a, b test) int { return cmp.Compare(position(a), position(b)) }) {
		if relevant[t] > 0 {
			first = append(first, t)
		} else {
			rest = append(rest, t)
		}
	}
	slices.SortStableFunc(first, func(a, b test) int { return cmp.Compare(relevant[b], relevant[a]) })
	for some := range slices.Chunk(first, 3) {
		n := min(1, len(rest))
		queue, rest = slices.Concat(queue, some, rest[:n]), rest[n:]
	}
	return append(queue, rest...)
}
