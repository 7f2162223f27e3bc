// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Setting is the original value of a database parameter, saved before a tool changed it.
type Setting struct {
	Name, Value string
	Run         TraceID
}

// Saved is the content of the file [Names].Saved: the values to restore when the relation ends. The
// tools only append lines, so the first line for a parameter holds its original value.
type Saved []Setting

// ParseSaved parses the file's text, ignoring an incomplete last line. If the text is malformed, it
// returns an error that matches [ErrInvalid], along with the lines that could be parsed.
func ParseSaved(text string) (Saved, error) {
	var all Saved
	err := eachLine(text, func(line string) bool {
		name, rest, ok := strings.Cut(line, ",")
		comma := strings.LastIndexByte(rest, ',')
		if !ok || comma < 0 {
			return false
		}
		run, err := ParseTraceID(strings.TrimSpace(rest[comma+1:]))
		if err != nil || name == "" {
			return false
		}
		all = append(all, Setting{strings.TrimSpace(name), strings.TrimSpace(rest[:comma]), run})
		return true
	}, "name,value,trace id")
	return all, err
}

// Get returns the value that a parameter had before disaster recovery was set up.
func (s Saved) Get(name string) (value string, ok bool) {
	i := slices.IndexFunc(s, func(x Setting) bool { return x.Name == name })
	if i < 0 {
		return "", false
	}
	return s[i].Value, true
}

// With adds a value, unless the parameter already has one.
func (s Saved) With(x Setting) Saved {
	if _, ok := s.Get(x.Name); ok {
		return s
	}
	return append(slices.Clip(s), x)
}

// String returns the file's text. If a parameter has several entries, only the first is written,
// because gs_sdr would otherwise pick one arbitrarily.
func (s Saved) String() string {
	var b strings.Builder
	seen := map[string]bool{}
	for _, x := range s {
		if !seen[x.Name] {
			fmt.Fprintf(&b, "%s,%s,%s\n", x.Name, x.Value, x.Run)
		}
		seen[x.Name] = true
	}
	return b.String()
}

// Kept is a server's original wal_keep_segments, saved before the start task increased the setting.
type Kept struct {
	Instance int // for example 6001
	Segments int
}

// Keep is the content of the file [Names].Keep. As with [Saved], the first line of an instance has
// the original value.
type Keep []Kept

// ParseKeep reads the file's text as [ParseSaved] does.
func ParseKeep(text string) (Keep, error) {
	var all Keep
	err := eachLine(text, func(line string) bool {
		id, value, ok := strings.Cut(line, ":")
		n, err := strconv.ParseUint(strings.TrimSpace(id), 10, 31)
		m, err2 := strconv.ParseUint(strings.TrimSpace(value), 10, 31)
		all = append(all, Kept{int(n), int(m)})
		if !ok || err != nil || err2 != nil {
			all = all[:len(all)-1]
			return false
		}
		return true
	}, "instance:segments")
	return all, err
}

// Get returns the wal_keep_segments value that an instance had before the start task raised it.
func (k Keep) Get(instance int) (segments int, ok bool) {
	i := slices.IndexFunc(k, func(x Kept) bool { return x.Instance == instance })
	if i < 0 {
		return 0, false
	}
	return k[i].Segments, true
}

// With adds a value, unless the instance already has one.
func (k Keep) With(x Kept) Keep {
	if _, ok := k.Get(x.Instance); ok {
		return k
	}
	return append(slices.Clip(k), x)
}

// String returns the file's text. If an instance has several entries, only the first is written,
// because gs_sdr would otherwise restore the value in the last one.
func (k Keep) String() string {
	var b strings.Builder
	seen := map[int]bool{}
	for _, x := range k {
		if !seen[x.Instance] {
			fmt.Fprintf(&b, "%d:%d\n", x.Instance, x.Segments)
		}
		seen[x.Instance] = true
	}
	return b.String()
}

// eachLine calls read for each non-empty line. The tools terminate every line, so text after the
// last newline is a partial write. It is skipped because a truncated number would still parse.
func eachLine(text string, read func(string) bool, form string) error {
	number := 0
	for line := range strings.Lines(text) {
		number++
		s := strings.TrimSpace(line)
		if s != "" && strings.HasSuffix(line, "\n") && !read(s) {
			return fmt.Errorf("%w: line %d: %q: want %s", ErrInvalid, number, s, form)
		}
	}
	return nil
}
