// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/host/command"
)

// oldestPgBackRest returns the first release that reads the control file of a major version of PostgreSQL,
// according to pgBackRest's change history. Releases before 2.45 are not tested.
func oldestPgBackRest(major int) string {
	switch {
	case major >= 19:
		return "2.59"
	case major == 18:
		return "2.55"
	case major == 17:
		return "2.53.1"
	case major == 16:
		return "2.46"
	}
	return "2.45"
}

var releaseText = regexp.MustCompile(`\d+(\.\d+)*`) // read-only

// releaseNumbers returns the parts of the first version number in a text, or nil.
func releaseNumbers(text string) (numbers []int) {
	for part := range strings.SplitSeq(releaseText.FindString(text), ".") {
		if n, err := strconv.Atoi(part); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// CheckRelease returns an error if the tool is too old for a major version of PostgreSQL. gs_probackup is installed
// with its server, and always fits.
func (s Setup) CheckRelease(ctx context.Context, major int) error {
	if s.Gauss || major == 0 {
		return nil
	}
	out, err := s.run(ctx, shortTimeout, command.Cmd{Path: s.Program, Args: []string{"version"}})
	if err != nil {
		return fmt.Errorf("cannot run %s: %w", s.Program, err)
	}
	installed, needed := releaseText.FindString(string(out)), oldestPgBackRest(major)
	if installed != "" && slices.Compare(releaseNumbers(installed), releaseNumbers(needed)) < 0 {
		return fmt.Errorf("%s is release %s, but PostgreSQL %d needs pgBackRest %s or later; upgrade pgBackRest on every host", s.Program, installed, major, needed)
	}
	return nil
}

// ServerMajor returns the major version of the member's PostgreSQL programs, or 0 if that is unknown.
func (s Setup) ServerMajor(ctx context.Context) int {
	if s.Gauss {
		return 0
	}
	out, _ := s.run(ctx, shortTimeout, command.Cmd{Path: s.BinDir + "/postgres", Args: []string{"--version"}}) // the engine reports an error
	return append(releaseNumbers(string(out)), 0)[0]
}
