// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/exchange/logintrial"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// pollInterval is the interval at which a member checks both sites.
const pollInterval = 5 * time.Second

// sites holds the status of this cluster and its partner, for the HTTP API.
type sites struct {
	latest atomic.Pointer[sdr.Status]
	own    *etcd.Store // the manager's connection, reused to avoid a second login; may be nil
}

// newSites returns nil for a cluster without a partner.
func newSites(c *Config, own *etcd.Store) *sites {
	if c.Partner == nil {
		return nil
	}
	return &sites{own: own}
}

// status returns the latest status, or false if there is none yet.
func (s *sites) status() (sdr.Status, bool) {
	if now := s.latest.Load(); now != nil {
		return *now, true
	}
	return sdr.Status{}, false
}

// watch monitors both sites until ctx is done. It opens a separate connection to the other site's
// etcd.
func (s *sites) watch(ctx context.Context, c *Config, log *zap.Logger) {
	if s == nil {
		return
	}
	for last := ""; ctx.Err() == nil; {
		err := s.watchOnce(ctx, c, log)
		if err != nil && err.Error() != last {
			last = err.Error()
			logProblems(log, zap.ErrorLevel, "cannot monitor the partner site", err)
		}
		wait.For(ctx, pollInterval)
	}
}

func (s *sites) watchOnce(ctx context.Context, c *Config, log *zap.Logger) (err error) {
	own := s.own
	if own == nil {
		if own, err = OpenStore(c, log); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, own.Close()) }()
	}
	theirs := own
	if c.Partner.Store != nil {
		cfg, err := c.etcdConfig(c.Partner.Store, "partner.store")
		if err != nil {
			return err
		}
		cfg.Logger = log
		if theirs, err = etcd.Dial(cfg); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, theirs.Close()) }()
	}
	here, there := hasite.New(own, c.Cluster, string(c.Name)), hasite.New(theirs, c.Partner.Cluster, string(c.Name))
	m := &sdr.Monitor{
		A: here, B: there,
		Targets: sdr.Targets{RPO: time.Duration(c.Partner.RPO), RPOBytes: c.Partner.RPOBytes, RTO: time.Duration(c.Partner.RTO)},
	}
	last := ""
	for now := range m.Watch(ctx, pollInterval) {
		a, b := &now.Sites[0], &now.Sites[1]
		if a.Partner == b.Cluster && b.Unseen == "" && (len(a.Unknown(b.State)) > 0 || len(a.Known) > len(b.Addresses())) {
			// Record servers that were added, moved or removed at the other site. Otherwise the
			// clusters would eventually be unable to find each other.
			learned, err := here.Learn(ctx, there)
			switch {
			case learned:
				log.Info("recorded the partner site's new server addresses", zap.String("site", b.Cluster), zap.Strings("addresses", b.Addresses()))
				now = m.Look(ctx)
			case err != nil && err.Error() != last:
				last = err.Error()
				log.Warn("cannot record the partner site's new server addresses", zap.String("site", b.Cluster), zap.Error(err))
			}
		}
		s.latest.Store(&now)
	}
	return nil
}

// loginTrials answers "gausskit sdr" whether this member can log in to the other site.
type loginTrials struct {
	config func() *Config
	engine Engine
	store  dcs.Store
	node   localNode
}

func (l loginTrials) run(ctx context.Context) {
	finder, ok := l.engine.(ha.SourceFinder)
	if !ok {
		return
	}
	account := func() (string, []string) {
		c := l.config()
		passwords, _ := c.passwords() // without them, only the login is tried
		return c.replicationUser(), passwords
	}
	c := l.config()
	logintrial.Responder{Store: l.store, Cluster: c.Cluster, Member: c.Name, Engine: finder, Status: l.node.Cluster, Account: account}.Run(ctx)
}
