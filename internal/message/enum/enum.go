// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package enum formats and parses the values of small enumerations.
package enum

import (
	"fmt"
	"strings"
)

// Name returns the table's name for v. For an unknown value it returns the type name and the
// number, such as "Kind(7)".
func Name[E ~uint8 | ~uint32 | ~int | ~int32](v E, names []string) string {
	if v >= 0 && uint64(v) < uint64(len(names)) {
		return names[v]
	}
	kind := fmt.Sprintf("%T", v)
	return fmt.Sprintf("%s(%d)", kind[strings.LastIndexByte(kind, '.')+1:], int64(v))
}
