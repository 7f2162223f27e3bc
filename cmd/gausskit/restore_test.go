// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRestoreRejectsUnclearRequests(t *testing.T) {
	for want, args := range map[string][]string{
		"want one of":     nil,
		"one of --to":     {"--to=latest", "--undo"},
		"a UTC offset":    {"--to=2026-03-14 09:30:00"},
		"want a date":     {"--to="},
		"need --to":       {"--undo", "--backup=full"},
		"--without needs": {"--discard", "--without=m1"},
	} {
		p := &restoreCommand{program: &program{}}
		cmd := p.command()
		testkit.Must(t, cmd.ParseFlags(args))
		if _, err := p.request(cmd); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the flags %q give the error %v, want %q", args, err, want)
		}
	}
}
