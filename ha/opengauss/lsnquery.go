// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// LSNQuery is the output of "gs_ctl query -L", which reads the WAL files and needs no server. Its
// exit code is always 0.
type LSNQuery struct {
	Max    ha.LSN // start of the last complete WAL record on disk
	Report string // the tool's report on the requested position
}

// ParseLSNQuery parses the output. Source: pg_ctl.cpp (do_lsn_query).
func ParseLSNQuery(output string) (LSNQuery, error) {
	_, answer, ok := strings.Cut(plain(output), "LSN query result:")
	// In complete output, a report follows the LSN. Without a newline, the LSN may be truncated.
	line, report, ended := strings.Cut(strings.TrimLeft(answer, " \t\r\n"), "\n")
	text, isMax := strings.CutPrefix(strings.TrimSpace(line), "MAX_LSN: ")
	if !ok || !ended || !isMax {
		return LSNQuery{}, fmt.Errorf("%w: gs_ctl query -L: the output has no MAX_LSN", ErrFormat)
	}
	lsn, err := ha.ParseLSN(text)
	if err != nil {
		return LSNQuery{}, fmt.Errorf("%w: gs_ctl query -L: %w", ErrFormat, err)
	}
	return LSNQuery{Max: lsn, Report: strings.TrimSpace(report)}, nil
}

// String formats the result as gs_ctl prints it.
func (q LSNQuery) String() string {
	return "LSN query result:\n   MAX_LSN: " + q.Max.String() + "\n" + q.Report + "\n"
}
