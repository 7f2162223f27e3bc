// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
)

// Gauss is an installation of openGauss. The zero value means none.
type Gauss struct {
	Home      string `json:"home,omitempty"`
	Simulated bool   `json:"simulated,omitempty"`
	// Password is the password of the initial user, generated for each run.
	Password string `json:"password,omitempty"`
}

// FindGauss returns the installation in $GAUSSHOME, or builds the simulated one below dir. Building
// needs the go command, and the current directory must be inside a clone of the project.
func FindGauss(ctx context.Context, dir string) (Gauss, error) {
	g := Gauss{Home: os.Getenv("GAUSSHOME"), Password: "Gk_" + rand.Text()}
	if g.Home != "" {
		g.Simulated = gaussdbsim.IsIn(g.Home)
		return g, nil
	}
	g.Home, g.Simulated = filepath.Join(dir, "app"), true
	// The servers are not under test, so build them without the race detector.
	if err := gaussdbsim.InstallPlain(ctx, g.Home); err != nil {
		return Gauss{},
			fmt.Errorf("cannot build the simulated gaussdb (this works inside a clone of the project, with the go command; for a real one set GAUSSHOME): %w", err)
	}
	return g, nil
}

// gaussPorts lists the additional ports that an openGauss server uses, as offsets from its main
// port.
func gaussPorts() []int { return []int{1, 4, 5} }

// addGauss creates two proxies from one member to another, for SQL and for replication. The engine
// derives the replication port from the SQL port, so the proxy ports must be the same distance
// apart as the server's. Proxying works because openGauss checks only a peer's address against its
// replication channels, not the port (postmaster.cpp: IsChannelAdapt). The server's heartbeats are
// not needed and are not proxied.
func (n *Network) addGauss(port int, from, to ha.MemberID, addr string) error {
	_, text, err := net.SplitHostPort(addr)
	if err != nil {
		return err
	}
	target, err := strconv.Atoi(text)
	if err != nil {
		return err
	}
	for _, d := range []int{0, 1} {
		err = errors.Join(err, n.AddAt(port+d, Party(from), Party(to), fmt.Sprintf("127.0.0.1:%d", target+d)))
	}
	return err
}

// openGauss creates an engine whose replication connections go through the proxies.
func (s spec) openGauss(log *zap.Logger) (*opengauss.Engine, error) {
	cfg := opengauss.Config{
		Member: s.Name, DataDir: s.path(""), RunDir: s.path(".run"), Port: s.Port, Home: s.Gauss.Home,
		Password: opengauss.Secret(s.Gauss.Password), Parameters: maps.Clone(s.Parameters),
		InitOptions: []string{"--locale=C", "-E", "UTF8"}, Logger: log,
	}
	for name, p := range s.Peers {
		port, err := strconv.Atoi(p.Via[len("127.0.0.1:"):])
		if err != nil {
			return nil, err
		}
		cfg.Peers = append(cfg.Peers, opengauss.Peer{Member: name, Host: "127.0.0.1", Port: port})
	}
	if s.Gauss.Simulated {
		cfg.ReadRecord = ReadSimulatedRecord
	}
	return opengauss.New(cfg)
}

// ReadSimulatedRecord reads the WAL of the simulated server, whose positions refer to the end of a
// record.
func ReadSimulatedRecord(dataDir string, at ha.LSN) (opengauss.LogRecord, error) {
	l, err := xlog.Open(filepath.Join(dataDir, "pg_xlog"))
	if err != nil {
		return opengauss.LogRecord{}, err
	}
	m := l.Before(uint64(at))
	return opengauss.LogRecord{End: at, Term: ha.Term(m.Term)}, errors.Join(l.Close())
}
