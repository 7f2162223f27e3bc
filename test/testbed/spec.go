// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"fmt"
	"maps"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
)

// spec describes a member. The manager reads it from the first line of standard input.
type spec struct {
	storeAccess // access to the store through this member's proxies

	Cluster    string               `json:"cluster"`
	Name       ha.MemberID          `json:"name"`
	Base       string               `json:"base"` // directory of the cluster
	Keep       bool                 `json:"keep"` // keep the directory after the testbed exits
	BinDir     string               `json:"binDir"`
	Gauss      Gauss                `json:"gauss"` // used if Gauss.Home is set
	Port       int                  `json:"port"`
	Peers      map[ha.MemberID]peer `json:"peers"`
	Settings   ha.Settings          `json:"settings"`
	Parameters map[string]string    `json:"parameters"`
	Unguarded  bool                 `json:"unguarded"`
	Asks       bool                 `json:"asks"` // whether the manager sends and answers peer queries
}

func (s spec) path(suffix string) string { return filepath.Join(s.Base, string(s.Name)+suffix) }

func (s spec) address() string { return fmt.Sprintf("127.0.0.1:%d", s.Port) }

// server returns the PostgreSQL configuration for the member's server.
func (s spec) server(log *zap.Logger) postgres.Config {
	parameters := map[string]string{
		"shared_buffers": "16MB", "max_connections": "100",
		// Keep dynamic shared memory in the data directory, so that a killed server leaves nothing
		// elsewhere.
		"dynamic_shared_memory_type": "mmap",
	}
	maps.Copy(parameters, s.Parameters)
	return postgres.Config{
		Member: s.Name, DataDir: s.path(""), RunDir: s.path(".run"), Port: s.Port, BinDir: s.BinDir,
		// The member that creates the database generates a replication password, and all members
		// read the same file.
		Replication: postgres.Replication{PassFile: filepath.Join(s.Base, "replication.pass")},
		Parameters:  parameters,
		InitOptions: []string{"--wal-segsize=1"}, // in megabytes; small segments make copies faster
		Logger:      log,
	}
}
