// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// param is one keyword of a libpq connection string.
type param struct{ key, value string }

// formatConninfo formats a libpq connection string, with the keywords in the given sequence.
func formatConninfo(params []param) string {
	pairs := make([]string, len(params))
	for i, p := range params {
		pairs[i] = pgformat.Pair(p.key, p.value)
	}
	return strings.Join(pairs, " ")
}

// splitAddress parses host:port.
func splitAddress(address string) (host string, port uint16, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, fmt.Errorf("address %q: want host:port", address)
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 || host == "" {
		return "", 0, fmt.Errorf("address %q: want host:port with a port from 1 to 65535", address)
	}
	return host, uint16(n), nil
}
