// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/backup/inplace"
)

// withRestores assigns each restore and undo to the last term that had begun. Those from before the database was
// restored belong to its first term.
func withRestores(terms []historyTerm, events []inplace.Event) []historyTerm {
	if len(terms) == 0 {
		return terms
	}
	for _, e := range events {
		during := 0
		for i := range terms {
			if terms[i].Wall <= e.Began.UnixNano() && !e.Current {
				during = i
			}
		}
		terms[during].Restores = append(terms[during].Restores, e)
	}
	return terms
}

func (p *historyCommand) writeRestores(events []inplace.Event) {
	for _, e := range events {
		fmt.Fprintf(p.out, "\n%s\n", plain(fmt.Sprintf("At %s, %s.", moment(e.Began.UnixNano()), e)))
	}
}
