// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func loadText(t *testing.T, text string) *Config {
	t.Helper()
	c, err := LoadFunc("postgresql.conf", func(string) ([]byte, error) { return []byte(text), nil })
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestLintChecksValuesBeyondHighAvailability(t *testing.T) {
	for line, refused := range map[string]bool{
		"cstore_buffers = 1MB": true, "cstore_buffers = 16MB": false,
		"maintenance_work_mem = 2G": true, "maintenance_work_mem = 2GB": false,
		"work_mem = 64mb": true, "Work_Mem = 64MB": false,
		"enable_seqscan = maybe": true, "enable_seqscan = off": false,
		"cursor_tuple_fraction = 1.5": true, "cursor_tuple_fraction = 0.5": false,
		"log_statement = some": true, "log_statement = DDL": false,
	} {
		found := Lint(loadText(t, line+"\n"), release.V600)
		if (len(found) > 0) != refused || (refused && found[0].Reason != ReasonValue) {
			t.Errorf("Lint(%q) = %v, want rejected with ReasonValue: %v", line, found, refused)
		}
		if newer := Lint(loadText(t, line+"\n"), release.V700); refused && (len(newer) == 0 || newer[0].Reason.IsFatal()) {
			t.Errorf("%s, for a release that is newer than the tables: %v", line, newer)
		}
	}
}

func TestUnchecked(t *testing.T) {
	c := loadText(t, "work_mem = 1MB\nDateStyle = 'x'\nlog_line_prefix = 'x'\nmy.option = 1\nno_such = 1\ndatestyle = 'y'\n")
	if got, want := Unchecked(c), []string{"datestyle", "my.option"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestLimitsAreWellFormed verifies that each parameter accepts its own minimum, or its first
// allowed keyword.
func TestLimitsAreWellFormed(t *testing.T) {
	for name, p := range limitsByName() {
		value := strconv.FormatFloat(p.Min, 'f', -1, 64)
		if p.Kind == KindEnum {
			value, _, _ = strings.Cut(p.Values, "|")
		}
		if err := p.Check(value); err != nil || p.Unit >= numUnits {
			t.Errorf("%s, unit %d: %v; want a known unit, and a valid minimum", name, p.Unit, err)
		}
	}
}
