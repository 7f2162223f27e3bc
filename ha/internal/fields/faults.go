// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fields

import "fmt"

// Faults collects validation messages.
type Faults []string

// Report appends a message if wrong is true.
func (f *Faults) Report(wrong bool, format string, args ...any) {
	if wrong {
		*f = append(*f, fmt.Sprintf(format, args...))
	}
}
