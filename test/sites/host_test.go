// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/exchange/logintrial"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	nodeVariable = "GAUSSKIT_TEST_NODE" // if set, the test binary runs the member that this JSON describes
	password     = "Gauss_123"
	queryLimit   = 10 * time.Second
)

func TestMain(m *testing.M) {
	text := os.Getenv(nodeVariable)
	if text == "" {
		os.Exit(m.Run())
	}
	if err := serve(text); err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(1)
	}
}

// member is the configuration of the manager process that runs on one host.
type member struct {
	Cluster string
	Name    ha.MemberID
	Host    string
	Port    int                    // the same on all hosts of a site
	Peers   map[ha.MemberID]string // host of each peer
	Others  []string               // addresses of the other cluster's servers
	Source  *ha.Source             // upstream of a new standby cluster
	Etcd    []string               // this site's etcd endpoints
	DataDir string
	Home    string
	Quorum  bool // the standbys, rather than the lease, decide whether the primary has failed

	DefaultTiming bool // in quorum mode; otherwise the timeouts allow for a busy machine
}

func (m member) engine(log *zap.Logger) (*opengauss.Engine, error) {
	c := opengauss.Config{
		Member: m.Name, DataDir: m.DataDir, Host: m.Host, Port: m.Port, OtherCluster: m.Others, Home: m.Home, Password: password,
		InitOptions: []string{"--locale=C", "-E", "UTF8"}, Logger: log,
		Access: []string{"host all app 10.77.0.254/32 sha256"},
		Setup: func(context.Context) ([]opengauss.Script, error) {
			return []opengauss.Script{{Statements: []opengauss.Secret{"CREATE USER app SYSADMIN PASSWORD '" + password + "'", "CREATE DATABASE orders OWNER app"}}}, nil
		},
	}
	for name, host := range m.Peers {
		c.Peers = append(c.Peers, opengauss.Peer{Member: name, Host: host, Port: m.Port})
	}
	if gaussdbsim.IsIn(m.Home) {
		c.ReadRecord = testbed.ReadSimulatedRecord
	}
	return opengauss.New(c)
}

func (m member) settings() ha.Settings {
	quorum := ha.Durability{K: 1, Quorum: true}
	switch {
	case m.DefaultTiming:
		return ha.Settings{Durability: quorum}
	case m.Quorum: // six servers share one machine
		return ha.Settings{TTL: 10 * time.Second, SuspectAfter: 3 * time.Second, RejoinAfter: 8 * time.Second, Durability: quorum}
	}
	return ha.Settings{TTL: 4 * time.Second, RejoinAfter: 8 * time.Second, Durability: ha.Durability{K: 1, Degrade: time.Second}}
}

// serve runs a node until the test exits, and then stops the node and its server.
func serve(text string) error {
	var m member
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return err
	}
	out := zapcore.NewCore(zapcore.NewConsoleEncoder(zap.NewDevelopmentEncoderConfig()), zapcore.Lock(os.Stderr), zapcore.InfoLevel)
	log := zap.New(out).Named(m.Cluster + "/" + string(m.Name))
	ctx := context.Background()
	e, err := m.engine(log)
	if err != nil {
		return err
	}
	store, err := etcd.Open(ctx, etcd.Config{Endpoints: m.Etcd})
	if err != nil {
		return errors.Join(err, e.Close())
	}
	node, err := ha.Start(ctx, ha.Config{
		Cluster: m.Cluster, Name: m.Name, Address: net.JoinHostPort(m.Host, strconv.Itoa(m.Port)), Engine: e, Store: store, Source: m.Source, Logger: log,
		Settings: m.settings(),
	})
	if err != nil {
		return errors.Join(err, store.Close(), e.Close())
	}
	trials := logintrial.Responder{
		Store: store, Cluster: m.Cluster, Member: m.Name, Engine: e, Status: node.Cluster,
		Account: func() (string, []string) { return "gausskit", []string{password} },
	}
	serving, stop := context.WithCancel(ctx)
	var responder sync.WaitGroup
	responder.Go(func() { trials.Run(serving) })
	query := func(ctx context.Context, sql string) (string, error) { return ask(ctx, e, sql) }
	err = hostlab.Serve(ctx, e, query, os.Stdin, os.Stdout)
	stop()
	responder.Wait()
	ended, cancel := context.WithCancel(ctx)
	cancel()
	if cerr := node.Close(ended); !errors.Is(cerr, context.Canceled) {
		err = errors.Join(err, cerr)
	}
	return errors.Join(err, e.Stop(ctx, ha.StopKill), store.Close(), e.Close())
}

// ask runs a statement on the local server and returns the first value.
func ask(ctx context.Context, e *opengauss.Engine, sql string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryLimit)
	defer cancel()
	conn, err := gausspgx.Connect(ctx, e.ConnString("postgres")+" password="+password)
	if err != nil {
		return "", err
	}
	var value any
	err = conn.QueryRow(ctx, sql).Scan(&value)
	if errors.Is(err, pgx.ErrNoRows) { // the statement returns no rows
		err = nil
	}
	return fmt.Sprint(value), errors.Join(err, conn.Close(context.WithoutCancel(ctx)))
}
