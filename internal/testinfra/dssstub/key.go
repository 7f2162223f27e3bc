// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssstub

import (
	"fmt"
	"net"
)

// The range of _SHM_KEY for this package's servers. Pools that run without test hosts use 1 to 32.
const (
	firstKey = 33
	lastKey  = 64
)

// reserveKey returns a shared memory key that no other caller on this machine gets until release is called.
// Two servers with the same key replace each other's shared memory. The lock is an abstract Unix socket,
// which the kernel also releases when the process exits.
func reserveKey() (key int, release func(), err error) {
	for key = lastKey; key >= firstKey; key-- {
		var lock net.Listener
		lock, err = net.Listen("unix", fmt.Sprint("@gausskit-test-dss-key-", key))
		if err == nil {
			return key, func() { _ = lock.Close() }, nil
		}
	}
	return 0, nil, fmt.Errorf("dssstub: reserve a shared memory key: %w", err)
}
