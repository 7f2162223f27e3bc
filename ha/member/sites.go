// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// lookEvery is how often a member looks at both sites.
const lookEvery = 5 * time.Second

// sites keeps how this cluster and its partner stand, for who asks over HTTP.
type sites struct {
	latest atomic.Pointer[sdr.Status]
	own    *etcd.Store // of the manager, so that the process has one login; nil for none
}

// newSites returns nil for a cluster without a partner.
func newSites(c *Config, own *etcd.Store) *sites {
	if c.Partner == nil {
		return nil
	}
	return &sites{own: own}
}

// status is the newest one, and false before the first.
func (s *sites) status() (sdr.Status, bool) {
	if now := s.latest.Load(); now != nil {
		return *now, true
	}
	return sdr.Status{}, false
}

// watch looks at both sites until ctx ends. The other site's etcd gets a connection of its own.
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
		select {
		case <-time.After(lookEvery):
		case <-ctx.Done():
		}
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
	for now := range m.Watch(ctx, lookEvery) {
		if a, b := &now.Sites[0], &now.Sites[1]; a.Partner == b.Cluster && b.Unseen == "" && (len(a.Unknown(b.State)) > 0 || len(a.Known) > len(b.Addresses())) {
			// A server of the other site was added, has moved or is gone: without this the
			// clusters lose sight of each other in the course of time.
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
