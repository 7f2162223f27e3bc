// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
	statuspage "github.com/gausskit/gausskit/ha/httpapi/page"
)

const simulatedNotice = `The database servers of this demo are SIMULATED: they run no SQL, and their timing is not realistic.
The managers and the page are the real ones. For real servers, install PostgreSQL 12 or later:
  Debian, Ubuntu:           apt install postgresql  (or, without root, "make demo" in gausskit's source)
  Fedora, RHEL, openEuler:  dnf install postgresql-server
or set GAUSSHOME to an installation of openGauss.

`

const simulatedInstructions = `
The simulated cluster is running. Try a switchover on its page:

  http://%s/  (token for its actions: %s)

Ctrl-C stops the cluster.
`

type simulatedServers struct{ *hatest.Servers }

func (s simulatedServers) insert(ctx context.Context, on ha.MemberID, row int) error {
	return s.Server(on).Write(ctx, strconv.Itoa(row))
}

func (s simulatedServers) count(_ context.Context, on ha.MemberID) (int, error) {
	return len(s.Server(on).Rows()), nil
}

func (s simulatedServers) kill(name ha.MemberID) error {
	s.Server(name).Kill()
	return nil
}

// runSimulatedDemo runs three managers in this process. It always shows a failover, because the
// user has no server process to kill.
func (p *demoCommand) runSimulatedDemo(ctx context.Context, failoverOnly bool) error {
	const cluster = "simulated-demo"
	fmt.Fprint(p.out, simulatedNotice)
	store, servers := memory.New(), simulatedServers{hatest.NewServers()}
	var nodes []*ha.Node
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		for _, node := range nodes {
			_ = node.Close(ctx) // nothing outlives the process, so an unfinished shutdown is harmless
		}
	}()
	for i := range demoMembers {
		server := servers.Server(demoName(i))
		node, err := ha.Start(ctx, ha.Config{
			Cluster: cluster, Name: demoName(i), Address: server.Address(), Engine: server, Store: store,
			Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}, FailoverLimit: -1, RestartLimit: ha.AtOnce},
		})
		if err != nil {
			return err
		}
		nodes = append(nodes, node)
	}
	// Create the handler now, so that the page's activity includes the failover.
	token := rand.Text()
	api, err := httpapi.New(httpapi.Config{
		Node: nodes[0], Page: statuspage.Handler(), OpenRead: true, Clients: []httpapi.Client{{Name: "demo", Token: httpapi.Secret(token)}},
	})
	if err != nil {
		return err
	}
	defer api.Close()

	admin := ha.NewAdmin(store, cluster, "demo")
	primary, err := awaitDemo(ctx, admin, "the cluster to start", demoReady)
	if err != nil {
		return err
	}
	if primary, err = p.showFailover(ctx, admin, servers, primary); err != nil || failoverOnly {
		return err
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("cannot serve the page: %w", err)
	}
	serving, fail := context.WithCancelCause(ctx)
	var server sync.WaitGroup
	defer server.Wait()
	defer fail(nil)
	server.Go(func() { fail(api.Serve(serving, listener, nil)) })
	fmt.Fprintf(p.out, simulatedInstructions, listener.Addr(), token)
	return p.showPrimaries(serving, admin, primary)
}
