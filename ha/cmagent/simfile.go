// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// SimFile is a file that simulates the cluster manager (CM). Development builds of DSS
// (DebugDsstest) and DMS (DMSTest) read it from CM_CONFIG_PATH instead of querying CM. It provides
// no fencing, locks or quorum, so a wrong value results in two primaries. Release builds do not
// read it.
//
// Each change is applied to the file's current content and replaces the file atomically. The
// database kernel also rewrites the file during a switchover, and its changes are preserved. DSS
// reads the file every 300 ms and DMS every 5 s, so wait for one change to take effect before
// making the next.
//
// Source: CBB cd67bf7, cm_res_mgr (simulation); openGauss-server, src/test/ss.
type SimFile struct {
	Path string
}

// SimState is the content of a [SimFile].
type SimState struct {
	Reformer int    // instance number of the leader, 0 to 63
	Online   uint64 // bitmap in which bit n is set if instance n is online
}

// Has reports whether an instance is online.
func (s SimState) Has(id int) bool { return id >= 0 && id < 64 && s.Online&(1<<id) != 0 }

// Instances returns the online instances.
func (s SimState) Instances() []int {
	var out []int
	for left := s.Online; left != 0; left &= left - 1 {
		out = append(out, bits.TrailingZeros64(left))
	}
	return out
}

// ErrOffline means that the instance is not online.
var ErrOffline = errors.New("cmagent: instance is not online")

// The keys of the file. VERSION_ONLINE is rejected: only DMS knows that key, and DSS silently keeps
// its old values if the file contains it.
const (
	keyReformer = "REFORMER_ID"
	keyOnline   = "BITMAP_ONLINE"
)

// ParseSim parses the file's text. Both keys are required, because DSS and DMS have different
// defaults. The error names every invalid line.
func ParseSim(text string) (SimState, error) {
	s, _, err := parseSim(text)
	return s, err
}

// maxRewrites is how many times a change is retried after a concurrent rewrite of the file. The
// database kernel rewrites it once per switchover.
const maxRewrites = 10

// parseSim is like ParseSim, but also returns the line number of each key.
func parseSim(text string) (SimState, map[string]int, error) {
	var s SimState
	var bad []error
	lines := map[string]int{}
	for i, line := range strings.Split(text, "\n") {
		wrong := func(format string, args ...any) {
			bad = append(bad, fmt.Errorf("line %d: %s", i+1, fmt.Sprintf(format, args...)))
		}
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		key, value, found := strings.Cut(line, "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if !found {
			wrong("%q: want KEY = number", line)
			continue
		}
		if _, twice := lines[key]; twice {
			wrong("%s appears twice", key)
			continue
		}
		var err error
		switch key {
		case keyReformer:
			if s.Reformer, err = strconv.Atoi(value); err != nil || s.Reformer < 0 || s.Reformer > 63 {
				wrong("%s = %q: want 0 to 63", key, value)
			}
		case keyOnline:
			if s.Online, err = strconv.ParseUint(value, 10, 64); err != nil {
				wrong("%s = %q: want a decimal number", key, value)
			}
		default:
			wrong("%s: unknown key; DSS would ignore the file and keep its old values", key)
		}
		lines[key] = i
	}
	for _, key := range []string{keyReformer, keyOnline} {
		if _, ok := lines[key]; !ok {
			bad = append(bad, fmt.Errorf("%s is missing", key))
		}
	}
	return s, lines, errors.Join(bad...)
}

// Format returns the state as the text of a [SimFile], without comments.
func (s SimState) Format() string {
	return fmt.Sprintf("%s = %d\n%s = %d\n", keyReformer, s.Reformer, keyOnline, s.Online)
}

// Join marks an instance as online. It must be running or about to be started.
func (f SimFile) Join(id int) error {
	return f.change("join", id, func(s *SimState) error {
		s.Online |= 1 << id
		return nil
	})
}

// Leave marks an instance as offline. The instance is not fenced, so the caller must make sure that
// it has stopped. If it was the leader, call Lead after the other instances have noticed that it is
// offline.
func (f SimFile) Leave(id int) error {
	return f.change("leave", id, func(s *SimState) error {
		s.Online &^= 1 << id
		return nil
	})
}

// Lead makes an instance the leader. It fails while the previous leader is online, because both
// would be primary until each had read the file. In a switchover the database kernel rewrites the
// file itself.
func (f SimFile) Lead(id int) error {
	return f.change("lead", id, func(s *SimState) error {
		switch {
		case !s.Has(id):
			return ErrOffline
		case s.Reformer != id && s.Has(s.Reformer):
			return fmt.Errorf("instance %d is the leader and is still online", s.Reformer)
		}
		s.Reformer = id
		return nil
	})
}

// change applies the callback to the file's state. It rewrites only the REFORMER_ID and
// BITMAP_ONLINE lines.
func (f SimFile) change(what string, id int, do func(*SimState) error) error {
	if id < 0 || id > 63 {
		return fmt.Errorf("cmagent: %s: %s: instance %d: want 0 to 63", f.Path, what, id)
	}
	edit := func(text string) (string, error) {
		s, at, err := parseSim(text)
		if err != nil {
			return "", err
		}
		old := s
		if err := do(&s); err != nil || s == old {
			return text, err
		}
		lines := slices.Collect(strings.SplitSeq(text, "\n"))
		if s.Reformer != old.Reformer {
			lines[at[keyReformer]] = keyReformer + " = " + strconv.Itoa(s.Reformer)
		}
		if s.Online != old.Online {
			lines[at[keyOnline]] = keyOnline + " = " + strconv.FormatUint(s.Online, 10)
		}
		return strings.Join(lines, "\n"), nil
	}
	err := atomicfile.Edit(f.Path, edit)
	for range maxRewrites {
		if !errors.Is(err, atomicfile.ErrChanged) {
			break
		}
		err = atomicfile.Edit(f.Path, edit) // retry on the content that the kernel wrote
	}
	if err != nil {
		return fmt.Errorf("cmagent: %s: %s: instance %d: %w", f.Path, what, id, err)
	}
	return nil
}
