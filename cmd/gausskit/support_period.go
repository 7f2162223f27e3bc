// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// pastHelp lists the accepted formats of a time in the past.
const pastHelp = "2h (ago), 03:00 (last occurrence), \"2026-12-24 03:00\" or 2026-12-24T03:00:00+01:00"

// period limits the logs of a support bundle. A zero time sets no limit.
type period struct{ since, until time.Time }

func parsePeriod(since, until string, now time.Time) (p period, err error) {
	if p.since, err = parsePast(since, now); err != nil {
		return p, err
	}
	if p.until, err = parsePast(until, now); err != nil {
		return p, err
	}
	if p.since.After(now) || (until != "" && !p.until.After(p.since)) {
		return p, errors.New("--since must be in the past, and before --until")
	}
	return p, nil
}

func parsePast(text string, now time.Time) (time.Time, error) {
	if d, err := time.ParseDuration(text); err == nil && d > 0 {
		return now.Add(-d), nil
	}
	at, err := parseOptionalWhen(text, now)
	if err != nil {
		return at, fmt.Errorf("invalid time %q: want %s", text, pastHelp)
	}
	if _, err := time.Parse("15:04", text); err == nil {
		at = at.AddDate(0, 0, -1)
	}
	return at, nil
}

func (p period) format(value func(time.Time) string) (flags []string) {
	if !p.since.IsZero() {
		flags = append(flags, "--since="+value(p.since))
	}
	if !p.until.IsZero() {
		flags = append(flags, "--until="+value(p.until))
	}
	return flags
}

// flags returns the period for the command on a host in any time zone.
func (p period) flags() []string {
	return p.format(func(t time.Time) string { return t.Format(time.RFC3339) })
}

func (p period) journalFlags() []string {
	if p.since.IsZero() {
		return append(p.format(journalTime), "-n", "10000")
	}
	return p.format(journalTime)
}

func journalTime(t time.Time) string { return t.Local().Format(time.DateTime) }

// withRotated adds the earlier files of the server's logging collector that were written during the period.
func (p period) withRotated(logs []string) []string {
	if p.since.IsZero() || len(logs) < 2 {
		return logs
	}
	current := logs[1]
	entries, _ := os.ReadDir(filepath.Dir(current)) // the current file reports the error
	for _, entry := range entries {
		path := filepath.Join(filepath.Dir(current), entry.Name())
		info, err := entry.Info()
		isLog := filepath.Ext(path) == filepath.Ext(current) && !slices.Contains(logs, path)
		if err == nil && isLog && info.ModTime().After(p.since) {
			logs = append(logs, path)
		}
	}
	return logs
}

// stamp matches the time near the start of a line in any of the logs.
var stamp = regexp.MustCompile(`^.{0,60}?(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:\.\d+)?(?: ?(Z|UTC|GMT|[+-]\d\d):?(\d\d)?)?`) // read-only

// timeOf returns the time of a log line. Without an offset, that is local time.
func timeOf(line string) (time.Time, bool) {
	m := stamp.FindStringSubmatch(line)
	if m == nil {
		return time.Time{}, false
	}
	at, err := time.ParseInLocation(time.DateTime, m[1]+" "+m[2], time.Local)
	if zone := strings.NewReplacer("UTC", "+00", "GMT", "+00", "Z", "+00").Replace(m[3]); zone != "" {
		at, err = time.Parse(time.DateTime+"-0700", m[1]+" "+m[2]+(zone + m[4] + "00")[:5])
	}
	return at, err == nil
}

// lines returns the lines of the period, up to a size. A line without a time belongs to the one before it.
func (p period) lines(log io.Reader, limit int) (string, error) {
	var kept strings.Builder
	isWithin := p.since.IsZero()
	for reader := bufio.NewReader(log); kept.Len() < limit; {
		line, err := reader.ReadString('\n')
		if at, ok := timeOf(line); ok {
			isWithin = !at.Before(p.since.Truncate(time.Second)) && (p.until.IsZero() || !at.After(p.until))
		}
		if isWithin {
			kept.WriteString(line)
		}
		if errors.Is(err, io.EOF) {
			return kept.String(), nil
		} else if err != nil {
			return "", err
		}
	}
	return kept.String() + "the rest is omitted; choose a shorter period\n", nil
}
