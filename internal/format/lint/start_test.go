// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/format/lint"
)

// trial is a row of starts.tsv: a change to a data directory, and whether the server starts with it.
type trial struct {
	starts bool
	kind   string // "rule" for pg_hba.conf, "value" for one setting, or "start" for settings separated by semicolons
	text   string
}

func trials(t *testing.T) (all []trial) {
	t.Helper()
	text, err := os.ReadFile("testdata/starts.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		fields := strings.Split(row, "\t")
		all = append(all, trial{fields[0] == "yes", fields[1], fields[2]})
	}
	return all
}

// files returns the data directory of a trial. A setting replaces the usual line, and #name removes it.
func (c trial) files() files {
	settings := []string{"wal_level = hot_standby", "hot_standby = on", "max_wal_senders = 4", "max_connections = 30"}
	rules := "local all omm trust\n"
	if c.kind == "rule" {
		rules += c.text + "\n"
	} else {
		for line := range strings.SplitSeq(c.text, "; ") {
			name, _, _ := strings.Cut(strings.TrimPrefix(line, "#"), " ")
			settings = append(slices.DeleteFunc(settings, func(s string) bool { return strings.HasPrefix(s, name+" ") }), line)
		}
	}
	return files{"db/PG_VERSION": "9.2\n", "db/pg_hba.conf": rules, "db/postgresql.conf": strings.Join(settings, "\n") + "\n"}
}

func TestLintAgreesWithRecordedStarts(t *testing.T) {
	all := trials(t)
	t.Chdir(t.TempDir())
	for _, c := range all {
		found := c.files().checkFor(t, "6.0.2")
		refused := slices.ContainsFunc(found, func(f lint.Finding) bool { return strings.HasPrefix(f.Effect, "the server does not start") })
		hasError := slices.ContainsFunc(found, func(f lint.Finding) bool { return !f.Warning })
		if refused == c.starts || (c.starts && hasError) {
			t.Errorf("the server starts: %t, but lint reports %q for %s", c.starts, found, c.text)
		}
	}
}
