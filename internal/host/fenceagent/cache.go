// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fenceagent

import (
	"context"
	"os"
	"sync"
)

// Cache keeps the metadata of agents until their files change, so that a power-off does not wait for it.
// The zero value is ready for concurrent use.
type Cache struct {
	agents sync.Map // of described, by path
}

type described struct {
	file     os.FileInfo
	metadata Metadata
}

// Describe is like [Device.Describe].
func (c *Cache) Describe(ctx context.Context, d Device) (Metadata, error) {
	file, err := os.Stat(d.Agent)
	if err != nil {
		return Metadata{}, err
	}
	value, _ := c.agents.Load(d.Agent)
	if known, ok := value.(described); ok && unchanged(known.file, file) {
		return known.metadata, nil
	}
	metadata, err := d.Describe(ctx)
	if err == nil {
		c.agents.Store(d.Agent, described{file, metadata})
	}
	return metadata, err
}

func unchanged(a, b os.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
