// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"os/exec"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/engine"
)

// product holds what a member does differently for each kind of server. The rest of the package uses these fields, and does not test
// [Config].Engine. Only "gausskit init", whose output is different text for each engine, is an exception.
type product struct {
	name        string // in messages
	defaultUser string // of the operating system
	// gauss is for the packages that support both engines themselves.
	gauss bool

	// The engine:
	engineType ha.Engine // a nil pointer, whose optional interfaces the settings are checked against
	newEngine  func(*Config, engineValues) (Engine, error)
	backups    backup.Engine

	// The member file:
	validate func(k *checker, complete *Config) // complete has defaults in place of missing keys
	check    func(*checker)                     // inspects this host
	warnings func(*Config) []*Problem

	// The local server and its programs:
	loginName    func(localHost) string // of the superuser
	socketDir    func(h localHost, port int) string
	findPrograms func(context.Context, localHost, engine.Account) (bin string, env []string, err error)
	client       func(s sqlClient, ctx context.Context, local localServer, to DSN, args []string) (*exec.Cmd, error)
	rootCert     func(*Config) string                 // for that client
	logFiles     func(dataDir string) func() []string // of the logging collector
	ports        int                                  // that the server uses, from its address on

	handBack handBackTarget

	reloadsCertificates bool // a reload makes the server read them again
	copiesInClearText   bool
	needsWALLimit       bool // the server cannot limit the WAL of its slots by the free space
	splitsCommands      bool // archive_command is split at white space, and runs without a shell
	toolsNeedVariables  bool // they do not start without those of findPrograms
	trustsLoopback      bool // members on the loopback address log in as the server's own user
}

// handBackTarget is the manager to which a cluster can be handed back.
type handBackTarget struct {
	refusal func(*ha.Cluster) string // "" if there is none
	steps   func(last bool) []string
	words   func(me ha.MemberID, cluster *ha.Cluster) []string // the content of the marker file
}

// product makes the choice. Validate reports an engine that does not exist.
func (c *Config) product() product {
	switch {
	case c.Engine != OpenGauss:
		return postgresProduct()
	case c.Settings.Arbitration == ha.ArbitrationStorage:
		return sharedProduct()
	}
	return gaussProduct()
}
