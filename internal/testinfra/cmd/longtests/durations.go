// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

// durationsFile has a directory, a test and its seconds on each line. The test "*" stands for those
// of the directory that have no line. The durations affect only the order and size of the batches.
const durationsFile = ".ci/durations.txt"

// usualDuration is assumed for a test if its directory has no line for "*".
const usualDuration = 3 * time.Second

// durations maps a directory and a test, separated by a space, to the time that the test takes.
type durations map[string]time.Duration

func readDurations(file string) (durations, error) {
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	d := durations{}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		var dir, name string
		var seconds uint32
		if _, err := fmt.Sscan(line, &dir, &name, &seconds); err != nil {
			return nil, fmt.Errorf("read %s: line %q needs a directory, a test and seconds: %w", file, line, err)
		}
		d[dir+" "+name] = time.Duration(seconds) * time.Second
	}
	return d, nil
}

func (d durations) of(t test) time.Duration {
	for _, key := range []string{t.String(), t.dir + " *"} {
		if took, ok := d[key]; ok {
			return took
		}
	}
	return usualDuration
}

// update writes the table with new measurements. It omits tests that no longer exist, and those that
// are quick enough for the usual duration.
func (d durations) update(file string, all []test, measured durations) error {
	maps.Copy(d, measured)
	var lines []string
	for _, t := range all {
		_, hasDefault := d[t.dir+" *"]
		for _, key := range []string{t.String(), t.dir + " *"} {
			if took, ok := d[key]; ok && (hasDefault || took > 2*usualDuration) {
				lines = append(lines, fmt.Sprintln(key, math.Ceil(took.Seconds())))
			}
		}
	}
	slices.Sort(lines)
	return os.WriteFile(file, []byte(strings.Join(slices.Compact(lines), "")), 0o644)
}
