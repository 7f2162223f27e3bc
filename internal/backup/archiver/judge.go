// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import (
	"fmt"
	"strconv"
	"strings"
)

// Verdict says what becomes of a segment if the archive has another of that name.
type Verdict uint8

// The verdicts.
const (
	Replace  Verdict = iota // it replaces the other, which is kept
	SetAside                // it is kept outside the archive
	Refuse                  // the server must not archive any further
)

// Judge decides between two different segments of one name. It takes the term of the member that offers one, and the names of the
// recorded terms, which must be listed after the other segment was found. byServer is false for a copy that the manager has saved.
// Unless the verdict is Replace, later is a term that has superseded the member's.
//
// For example, the archive has the terms 9 and 10. The primary of term 10 or 11 replaces a segment. The server of term 9 is
// refused, and its manager sets its copy aside.
func Judge(term uint32, recorded []string, byServer bool) (v Verdict, later string) {
	switch list := Later(term, recorded); {
	case len(list) == 0:
		return Replace, ""
	case byServer:
		return Refuse, list[0]
	default:
		return SetAside, list[0]
	}
}

// Later returns those names that are numbers above a term.
func Later(term uint32, names []string) (later []string) {
	for _, name := range names {
		if n, err := strconv.ParseUint(name, 10, 64); err == nil && n > uint64(term) {
			later = append(later, name)
		}
	}
	return later
}

// nextVersion returns the name under which a bucket gets a segment, after its last version, which may be empty. Of two names
// with the same number, that of the later term sorts last.
func nextVersion(last string, term uint32, sum string) (string, error) {
	const first = 1000 // so that the numbers sort as text
	number := first - 1
	if last != "" {
		text, _, _ := strings.Cut(last, "-")
		n, err := strconv.Atoi(text)
		if err != nil {
			return "", fmt.Errorf("the archive has the object %q, which is not a version of a segment", last)
		}
		number = n
	}
	return fmt.Sprintf("%d-%010d-%s.gz", number+1, term, sum), nil
}
