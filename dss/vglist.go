// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"slices"
	"strconv"
	"strings"
)

// Space is the space usage of a volume group, as "dsscmd lsvg" shows it. Sizes are in bytes.
type Space struct {
	Name        string
	VolumeCount int
	Size        int64
	Free        int64
	Used        int64
	UsedPercent float64 // as printed, with two decimal places
	Recycle     int64   // the part of Free that is in the recycle area; -1 if the output omits it
	Volumes     []Volume
}

// Volume is one volume of a group. Used space is counted in whole areas, so the sum over all
// volumes differs from the used space reported for the group.
type Volume struct {
	Path             string
	Size, Free, Used int64
}

// ParseSpace parses the output of "dsscmd lsvg" in table (-t t) or detailed (-t d) form. The
// argument m is the unit given with option -m, or [MeasureBytes] without that option.
//
// Before 6.0.2, the table has room for names of 13 characters. A longer name runs into the next
// column, and the output is rejected if the two cannot be separated. The detailed form does not
// have this problem.
func ParseSpace(text string, m Measure) ([]Space, error) {
	lines := outputLines(text)
	i := slices.IndexFunc(lines, func(l outputLine) bool { return strings.HasPrefix(l.text, "vg_name") })
	switch {
	case i < 0:
		return nil, &OutputError{Verb: "lsvg", Reason: "want a line that begins with vg_name"}
	case strings.HasPrefix(lines[i].text, "vg_name:"):
		return parseSpaceDetail(lines[i:], m)
	default:
		return parseSpaceTable(lines[i:], m)
	}
}

// spaceColumns lists the required columns.
var spaceColumns = [...]string{"vg_name", "volume_count", "size", "free", "used", "percent(%)"}

func parseSpaceTable(lines []outputLine, m Measure) ([]Space, error) {
	header := strings.Fields(lines[0].text)
	var at [len(spaceColumns)]int
	for i, name := range spaceColumns {
		at[i] = slices.Index(header, name)
		if at[i] < 0 {
			return nil, lines[0].bad("lsvg", "want a column named "+name)
		}
	}
	all := []Space{}
	for _, line := range lines[1:] {
		if isSummary(line.text) {
			return all, nil
		}
		fields := strings.Fields(line.text)
		if len(fields) == len(header)-1 && at[0] == 0 && at[1] == 1 {
			name, count, ok := mergedColumns(fields[0])
			if !ok {
				return nil, line.bad("lsvg", "the name and volume_count columns cannot be told apart; use the detailed output format")
			}
			fields = slices.Insert(fields[1:], 0, name, count)
		}
		if len(fields) < len(header) {
			return nil, line.bad("lsvg", "want "+itoa(len(header))+" columns")
		}
		s := Space{Name: fields[at[0]], Recycle: -1}
		r := fieldReader{}
		s.VolumeCount = r.count(fields[at[1]])
		s.Size = r.size(fields[at[2]], m)
		s.Free = r.size(fields[at[3]], m)
		s.Used = r.size(fields[at[4]], m)
		s.UsedPercent = r.float(fields[at[5]])
		if r.bad || !isName(s.Name) {
			return nil, line.bad("lsvg", "want a name, a count, sizes and a percentage")
		}
		all = append(all, s)
	}
	return nil, &OutputError{Verb: "lsvg", Reason: "the output is truncated"}
}

// mergedColumns separates a name from the volume count that follows it. This is possible only if the
// name does not end in a digit.
func mergedColumns(text string) (name, count string, ok bool) {
	name = strings.TrimRight(text, "0123456789")
	count = text[len(name):]
	// Only a name longer than 13 characters runs into the count. The count can be up to 256, so with
	// several trailing digits it is unclear where the name ends.
	return name, count, len(name) > 13 && len(count) == 1 && count != "0"
}

// isSummary reports whether a line is the status message that ends a command's output.
func isSummary(line string) bool {
	return strings.HasPrefix(line, "Succeed to ") || strings.HasPrefix(line, "Success to ")
}

// fieldReader parses numbers and records whether any was invalid.
type fieldReader struct{ bad bool }

func (r *fieldReader) size(text string, m Measure) int64 {
	n, err := measured(text, m)
	r.bad = r.bad || err != nil
	return n
}

func (r *fieldReader) count(text string) int { return int(r.uint(text, 31)) }

func (r *fieldReader) uint(text string, bits int) uint64 {
	n, err := strconv.ParseUint(text, 10, bits)
	r.bad = r.bad || err != nil
	return n
}

func (r *fieldReader) float(text string) float64 {
	f, err := strconv.ParseFloat(text, 64)
	r.bad = r.bad || err != nil || f != f
	return f
}

// parseSpaceDetail parses "key:value" lines. Each vg_name starts a group, and each volume_name
// starts a volume. Unknown keys are ignored.
func parseSpaceDetail(lines []outputLine, m Measure) ([]Space, error) {
	const verb = "lsvg"
	all := []Space{}
	seen := map[string]bool{}
	complete := func(line outputLine) error {
		for _, key := range [...]string{"volume_count", "vg_size", "vg_free", "vg_used", "vg_used_percent"} {
			if !seen[key] {
				return line.bad(verb, "before this line "+key+" is missing")
			}
		}
		if s := all[len(all)-1]; len(s.Volumes) != s.VolumeCount {
			return line.bad(verb, "the number of volumes before this line differs from volume_count")
		}
		return nil
	}
	for _, line := range lines {
		if isSummary(line.text) {
			return all, complete(line)
		}
		key, value, ok := strings.Cut(strings.TrimSpace(line.text), ":")
		if !ok {
			return nil, line.bad(verb, "want key:value")
		}
		if key == "vg_name" {
			if len(all) > 0 {
				if err := complete(line); err != nil {
					return nil, err
				}
			}
			clear(seen)
			all = append(all, Space{Name: value, Recycle: -1})
			continue
		}
		seen[key] = true
		if !all[len(all)-1].detail(key, value, m) {
			return nil, line.bad(verb, "want a number after "+key)
		}
	}
	return nil, &OutputError{Verb: verb, Reason: "the output is truncated"}
}

// detail stores one line's value and reports whether it was valid.
func (s *Space) detail(key, value string, m Measure) bool {
	r := fieldReader{}
	last := &Volume{}
	if n := len(s.Volumes); n > 0 {
		last = &s.Volumes[n-1]
	}
	switch key {
	case "volume_name":
		s.Volumes = append(s.Volumes, Volume{Path: value})
	case "volume_count":
		s.VolumeCount = r.count(value)
	case "volume_size":
		last.Size = r.size(value, m)
	case "volume_free":
		last.Free = r.size(value, m)
	case "volume_used":
		last.Used = r.size(value, m)
	case "recycle_size":
		s.Recycle = r.size(value, m)
	case "vg_size":
		s.Size = r.size(value, m)
	case "vg_free":
		s.Free = r.size(value, m)
	case "vg_used":
		s.Used = r.size(value, m)
	case "vg_used_percent":
		s.UsedPercent = r.float(value)
	}
	return !r.bad
}
