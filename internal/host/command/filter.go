// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import "bytes"

// lineFilter collects output, except for the complete lines for which consume returns true.
type lineFilter struct {
	kept    *bytes.Buffer
	consume func(line string) bool
	start   int // where the current line begins in kept
}

func (f *lineFilter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		f.kept.Write(part)
		if line, complete := bytes.CutSuffix(f.kept.Bytes()[f.start:], []byte("\n")); complete {
			if f.consume(string(line)) {
				f.kept.Truncate(f.start)
			}
			f.start = f.kept.Len()
		}
	}
	return len(p), nil
}
