// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/host/command"
)

// localHost locates the server's user, directories and programs on this host. A reload changes none of its values.
type localHost struct {
	product
	address         string
	dataDir         string
	runDir          string
	dssHome         string // empty without shared storage
	osUser          string
	superuser       string
	programs        string
	upgradePrograms string
	env             map[string]Secret
	origin          *origin
}

func (c *Config) host() localHost {
	s := &c.Server
	return localHost{
		product: c.product(), address: c.Address, dataDir: c.DataDir, runDir: c.runDir(), osUser: s.OSUser, superuser: s.Superuser,
		programs: s.Programs, upgradePrograms: s.UpgradePrograms, env: s.Env, origin: c.origin, dssHome: c.Storage.DSSHome,
	}
}

// dsn implements [Config.LocalDSN].
func (h localHost) dsn() DSN {
	_, port := splitAddress(h.address)
	return DSN{Addresses: []string{net.JoinHostPort(h.socketDir(h, port), strconv.Itoa(port))}, Database: "postgres", User: h.loginName(h)}
}

// gaussSocketDir returns the directory of the server's Unix socket. A server on shared storage,
// or one that another program started, may have it outside the run directory.
func (h localHost) gaussSocketDir(port int) string {
	text, _ := os.ReadFile(filepath.Join(h.dataDir, "postmaster.pid")) // missing unless the server runs
	file, err := opengauss.ParsePIDFile(string(text))
	switch {
	case err != nil || file.SocketDir == "" || file.Port != port:
		return h.runDir
	case filepath.IsAbs(file.SocketDir):
		return file.SocketDir
	}
	return filepath.Join(h.dataDir, file.SocketDir)
}

// account returns the operating system user that runs the server.
func (h localHost) account() (engine.Account, error) {
	return engine.FindAccount(h.osUser, h.name, h.defaultUser, "nobody")
}

// provideUser gives the server's programs a passwd entry for the current user, if the host has none.
func (h localHost) provideUser() error {
	if as, _ := h.account(); as.Unlisted { // the engine reports an error
		return command.ProvideUser(as.Name, h.runDir)
	}
	return nil
}

// localServer describes how to run the database's client programs on this host.
type localServer struct {
	dsn     DSN
	account engine.Account
	bin     string   // the directory of the programs
	env     []string // the variables that the programs need
}

// findServer finds the programs for the data directory, which may need to run them.
func (h localHost) findServer(ctx context.Context) (s localServer, err error) {
	s.dsn = h.dsn()
	if s.account, err = h.account(); err == nil {
		err = h.provideUser()
	}
	if err != nil {
		return s, h.origin.problem("server.osUser", "%v", err)
	}
	if s.bin, s.env, err = h.findPrograms(ctx, h, s.account); err != nil {
		return s, h.origin.problem("server.programs", "%v", err)
	}
	return s, nil
}

// gaussInstallation returns the programs that run this member's database, so that backups use them too.
func (h localHost) gaussInstallation(ctx context.Context, as engine.Account) (opengauss.Installation, error) {
	in, err := opengauss.FindInstallation(h.programs)
	if err != nil || h.upgradePrograms == "" {
		return in, err
	}
	version := func(home string) int {
		server := command.Cmd{Path: filepath.Join(home, "bin", "gaussdb"), Env: engine.GaussEnvironment(home), User: as.User}
		return new(gausscatalog.VersionCache).Of(ctx, server)
	}
	pin, _ := gausscatalog.ReadPin(h.dataDir) // a client may have no access, and can use either release
	if pin.PrefersSecond(version(in.Home), version(h.upgradePrograms)) {
		return opengauss.FindInstallation(h.upgradePrograms)
	}
	return in, nil
}

// mayRunServer reports whether the data directory has the lock file of a server.
func (h localHost) mayRunServer() bool {
	_, err := os.Stat(filepath.Join(h.dataDir, "postmaster.pid"))
	return err == nil
}
