// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"maps"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/test/testbed"
)

// engine is the kind of database server.
type engine uint8

// The engines.
const (
	onPostgres engine = iota
	onGauss           // the installation of $GAUSSHOME, or the simulated gaussdb
	numEngines
)

var engineNames = [numEngines]string{"postgres", "opengauss"} // read-only

// String returns the command-line value.
func (e engine) String() string { return engineNames[e] }

func parseEngine(word string) (engine, error) {
	for e := range numEngines {
		if e.String() == word {
			return e, nil
		}
	}
	return 0, fmt.Errorf("-engine %q: want postgres or opengauss", word)
}

// binaries finds PostgreSQL's programs, if they are needed.
func (e engine) binaries(ctx context.Context) (postgres.Binaries, error) {
	if e != onPostgres {
		return postgres.Binaries{}, nil
	}
	return postgres.FindBinaries(ctx)
}

// gauss finds the openGauss installation, or builds the simulated one under dir. It does nothing if
// the engine is not openGauss.
func (e engine) gauss(ctx context.Context, dir string) (testbed.Gauss, error) {
	if e != onGauss {
		return testbed.Gauss{}, nil
	}
	return testbed.FindGauss(ctx, dir)
}

// title returns a display name for the database servers under test.
func (e engine) title(bin postgres.Binaries) string {
	if e == onPostgres {
		return fmt.Sprintf("PostgreSQL %d", bin.Major)
	}
	return "openGauss"
}

// parameters returns the server settings. The test kills processes but never the operating system,
// so written data survives even if it has not been flushed to disk.
func (e engine) parameters() map[string]string {
	p := map[string]string{"fsync": "off", "autovacuum": "off"}
	if e == onPostgres {
		maps.Copy(p, map[string]string{"min_wal_size": "4MB", "max_wal_size": "64MB", "wal_keep_size": "64MB"})
	}
	return p
}
