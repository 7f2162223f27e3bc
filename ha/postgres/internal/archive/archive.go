// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"context"
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// Archiver is the archiver of the local server.
type Archiver interface {
	// Settings reads the archiving settings. The server need not be running.
	Settings(ctx context.Context) (Settings, error)
	// Wake tells the archiver to check for work.
	Wake(ctx context.Context) error
	// LastFailed returns the name of the last file that could not be archived, or "".
	LastFailed(ctx context.Context) (string, error)
}

// Config holds the dependencies of an Archive. All fields are required.
type Config struct {
	Dir      *pgdata.Dir
	Control  *pgdata.ControlFile
	Files    *pgconf.Files
	Archiver Archiver
	Env      func() []string             // environment of the archive and restore commands
	Go       func(func(context.Context)) // runs a function in the background
}

// Archive is the WAL archive of one server. Its methods are safe for concurrent use.
type Archive struct {
	dir      *pgdata.Dir
	control  *pgdata.ControlFile
	conf     *pgconf.Files
	archiver Archiver
	env      func() []string
	run      func(func(context.Context))
	log      *zap.Logger

	flushing, completing atomic.Bool   // set while FlushBacklog or Complete, respectively, is running
	watchingGaps         atomic.Bool   // set while WatchGaps is running
	fetches              atomic.Uint32 // counter for naming the files that fetchHistory creates
	watch                foreignWatch
	outage               outage
}

// New returns the archive of a server. It starts no work.
func New(cfg Config) *Archive {
	return &Archive{dir: cfg.Dir, control: cfg.Control, conf: cfg.Files, archiver: cfg.Archiver, env: cfg.Env, run: cfg.Go, log: cfg.Dir.Log}
}
