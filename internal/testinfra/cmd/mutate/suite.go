// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// suite is the test binary of one package.
type suite struct {
	dir, binary string
	tests       []test // those that have caught a mutant, the latest first; then the fastest first
}

type test struct {
	name    string
	took    time.Duration
	reaches map[int]bool // by the IDs of mutants
}

// newSuite builds a package's tests, and runs each without a mutant to see which mutants it reaches.
func newSuite(ctx context.Context, out io.Writer, o *options, work, dir string) (*suite, error) {
	s := &suite{dir: filepath.Join(o.root, dir), binary: filepath.Join(work, dir, "test")}
	if _, err := goCommand(ctx, o.root, "test", "-c", "-vet=off", "-overlay", filepath.Join(work, dir, overlayFile), "-o", s.binary, "./"+dir); err != nil {
		return nil, err
	}
	list, err := s.execute(ctx, -1, time.Minute, "-test.list=^(Test|Example|Fuzz)")
	if err != nil {
		return nil, fmt.Errorf("list the tests of %s: %w", dir, err)
	}
	slow := 0
	for name := range strings.FieldsSeq(list) {
		if !o.run.MatchString(name) || o.skip.MatchString(name) {
			continue
		}
		began := time.Now()
		output, err := s.execute(ctx, 0, o.slowest, "-test.run=^"+name+"$")
		t := test{name: name, took: time.Since(began), reaches: map[int]bool{}}
		if t.took >= o.slowest {
			slow++
			continue
		}
		var log strings.Builder
		for line := range strings.Lines(output) {
			var id int
			if _, err := fmt.Sscanf(line, "reached mutant %d", &id); err != nil {
				log.WriteString(line)
			}
			t.reaches[id] = true
		}
		if err != nil {
			return nil, fmt.Errorf("%s of %s fails without a mutant: %w\n%s", name, dir, err, &log)
		}
		s.tests = append(s.tests, t)
	}
	slices.SortFunc(s.tests, func(a, b test) int { return cmp.Compare(a.took, b.took) })
	fmt.Fprintf(out, "%s: using %d tests; %d others take more than %v\n", dir, len(s.tests), slow, o.slowest)
	return s, nil
}

// catch returns the first test that fails or hangs with the mutant, or "".
func (s *suite) catch(ctx context.Context, m mutant) (string, error) {
	for i, t := range s.tests {
		if !t.reaches[m.id] {
			continue
		}
		_, err := s.execute(ctx, m.id, 10*(t.took+time.Second), "-test.run=^"+t.name+"$")
		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			s.tests = slices.Insert(slices.Delete(s.tests, i, i+1), 0, t) // it probably catches the next mutant too
			return t.name, ctx.Err()
		}
		if err != nil {
			return "", fmt.Errorf("run %s: %w", t.name, err)
		}
	}
	return "", nil
}

// execute runs the binary with a mutant. The ID 0 traces the mutants instead, and -1 does neither.
func (s *suite) execute(ctx context.Context, id int, timeout time.Duration, selection string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.binary, "-test.failfast", selection)
	cmd.Dir, cmd.WaitDelay = s.dir, time.Second
	cmd.Env = append(os.Environ(), "GAUSSKIT_MUTANT="+strconv.Itoa(id), "TMPDIR="+filepath.Dir(s.binary)) // a killed test leaves its files
	output, err := cmd.CombinedOutput()
	return string(output), err
}
