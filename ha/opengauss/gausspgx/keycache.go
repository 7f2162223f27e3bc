// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"crypto/sha256"
	"sync"
)

// cachedKeys is the capacity of a keyCache. A small cache is enough, because a program rarely logs
// in as more than a few users, and a user's salt is the same on all members of a cluster.
const cachedKeys = 32

// keyCache caches derived keys, so that a pool that reconnects after a failover computes the slow
// hash once instead of once per connection. Each login has a new token, so no response is ever
// repeated on the wire.
type keyCache struct {
	mu struct {
		sync.Mutex
		entries map[cacheKey]*cacheEntry
	}
}

// cacheKey holds a digest of the password, so that map operations leave no copies of the password
// in memory.
type cacheKey struct {
	method     Method
	password   [sha256.Size]byte
	salt       [saltSize]byte
	iterations int
}

// cacheEntry is computed by the first caller that needs it. Other callers wait for the result.
type cacheEntry struct {
	once sync.Once
	keys keys
	err  error
}

// derive is deriveKeys with caching. A nil cache stores nothing.
func (c *keyCache) derive(method Method, password string, salt [saltSize]byte, iterations int) (keys, error) {
	if c == nil {
		return deriveKeys(method, password, salt, iterations)
	}
	e := c.entry(cacheKey{method, sha256.Sum256([]byte(password)), salt, iterations})
	e.once.Do(func() { e.keys, e.err = deriveKeys(method, password, salt, iterations) })
	return e.keys, e.err
}

func (c *keyCache) entry(key cacheKey) *cacheEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.mu.entries[key]; ok {
		return e
	}
	if len(c.mu.entries) >= cachedKeys {
		clear(c.mu.entries) // a full cache probably holds salts from nonexistent users or a fake server
	}
	if c.mu.entries == nil {
		c.mu.entries = make(map[cacheKey]*cacheEntry)
	}
	e := new(cacheEntry)
	c.mu.entries[key] = e
	return e
}
