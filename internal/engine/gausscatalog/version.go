// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/internal/host/command"
)

// Oldest is the catalog version of 5.0.0. Upgrades from earlier releases need steps that are not in their scripts.
const Oldest = 92848

// VersionCache remembers the catalog version of a gaussdb program until the file is replaced.
type VersionCache struct {
	last atomic.Pointer[programVersion]
}

type programVersion struct {
	link, file os.FileInfo
	version    int
}

// Of returns 0 if the program does not report a version. The program names its version when it rejects a greater
// one, before it looks for a data directory (postmaster.cpp: PostmasterMain).
func (c *VersionCache) Of(ctx context.Context, gaussdb command.Cmd) int {
	const timeout = 10 * time.Second
	var now programVersion
	now.link, _ = os.Lstat(gaussdb.Path) // nil matches no file
	now.file, _ = os.Stat(gaussdb.Path)
	same := func(a, b os.FileInfo) bool { return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) }
	if last := c.last.Load(); last != nil && same(last.link, now.link) && same(last.file, now.file) {
		return last.version
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	gaussdb.Args = []string{"-u", "2147483647", "-C", "port"} // with -C, a program that accepts the number still starts no server
	out, _ := gaussdb.Run(ctx)
	_, number, _ := strings.Cut(string(out.Stderr), "GRAND_VERSION_NUM is ")
	if _, err := fmt.Sscan(number, &now.version); err == nil {
		c.last.Store(&now)
	}
	return now.version
}
