// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

func untidyServer(h *host) untidy.Server {
	return untidy.Server{Name: h.Name, DSN: "host=" + h.Data + ".run user=postgres dbname=orders"}
}

func untidyServers(hosts []*host) (servers []untidy.Server) {
	for _, h := range hosts {
		servers = append(servers, untidyServer(h))
	}
	return servers
}

// createUntidy creates the untidy database, whose workload and publisher then run until the test ends.
func (l *lab) createUntidy(cfg untidy.Config) {
	l.Helper()
	cfg.Servers, cfg.Publisher = untidyServers(l.Hosts), untidy.NewPublisher(l.T, "10.77.0.254")
	primary := untidyServer(l.awaitFullRedundancy())
	l.Must(l.WithTimeout(func(ctx context.Context) (err error) {
		l.db, err = untidy.Create(ctx, cfg, primary)
		return err
	}))
	l.Cleanup(l.db.Start(l.Context()))
}

// checkUntidy checks that each of the hosts has exactly the rows that the clients and the publisher wrote.
func (l *lab) checkUntidy(after string, hosts ...*host) {
	l.Helper()
	primary := l.wholeAmong(hosts)
	standbys := untidyServers(fixture.Without(hosts, primary))
	if err := l.WithTimeout(func(ctx context.Context) error { return l.db.Check(ctx, untidyServer(primary), standbys...) }); err != nil {
		l.Fatalf("%s: the check of the untidy database failed: %v", after, err)
	}
	l.Note("%s: %d members have the same rows (%+v)", after, len(hosts), l.db.Counts())
}
