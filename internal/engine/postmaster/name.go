// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"fmt"
	"hash/fnv"
)

// StandbyName returns the name that a standby uses when connecting to its upstream. The second
// argument is the server's limit on name length, which must be at least 17 bytes. A longer name is
// shortened to a prefix, a slash and a hash.
func StandbyName(name string, most int) string {
	if len(name) <= most {
		return name
	}
	return fmt.Sprintf("%s/%016x", name[:most-17], Hash(name))
}

// Hash returns the hash used to shorten a name that is too long.
func Hash(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum64()
}
