// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

const alarmClockSkew ha.AlarmCode = "clock-skew"

// clockSource reaches the other hosts' clocks: at the control ports of the embedded store, which
// witnesses have too, or else at the managers' HTTP servers.
type clockSource struct {
	name      ha.MemberID
	nodes     []control.Peer // as configured; nil with an external etcd
	transport *http.Transport
}

func (c *Config) clockSource() (clockSource, error) {
	// Nothing is sent to a manager, and a wrong clock would reject its certificate.
	secure := &tls.Config{InsecureSkipVerify: true}
	s := clockSource{name: c.Name}
	if c.UsesEmbeddedStore() {
		store, err := c.EmbeddedConfig()
		if err != nil {
			return s, err
		}
		if secure, err = store.TLS(); err != nil {
			return s, err
		}
		s.nodes = store.Peers
	}
	s.transport = &http.Transport{DialContext: new(hostcache.Cache).Dial, TLSClientConfig: secure, TLSHandshakeTimeout: handshakeTimeout}
	return s, nil
}

// peers lists the other hosts. The store's membership takes precedence over the member file, which may be older.
func (s clockSource) peers(membership []control.Member, members []ha.MemberReport) (list []clocks.Peer) {
	add := func(name, address string) {
		if name != string(s.name) && !slices.ContainsFunc(list, func(p clocks.Peer) bool { return p.Name == name }) {
			list = append(list, clocks.Peer{Name: name, URL: address})
		}
	}
	addNode := func(p control.Peer) { add(p.Name, "https://"+p.ControlAddress()+control.PathStatus) }
	for _, m := range membership {
		addNode(m.Peer)
	}
	for _, p := range s.nodes {
		addNode(p)
	}
	for _, m := range members {
		if !m.Alive || s.nodes != nil {
			add(string(m.Name), "") // another host may have its address by now
		} else if servesOtherHosts(&m.Status) {
			add(string(m.Name), m.Status.Peer+"/liveness")
		}
	}
	return list
}

// servesOtherHosts reports whether a member's HTTP address leads to that member from any host that reaches its server.
func servesOtherHosts(s *ha.MemberStatus) bool {
	local := func(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
	server, _ := splitAddress(s.Address)
	manager, err := url.Parse(s.Peer)
	return s.Peer != "" && err == nil && (local(server) || !local(manager.Hostname()))
}

// compareOnce compares the clocks for a command that runs outside the manager.
func (s clockSource) compareOnce(ctx context.Context, cluster statusReader) clocks.Verdict {
	defer s.transport.CloseIdleConnections()
	var status ha.ClusterStatus
	var err error
	if s.nodes == nil {
		brief, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		status, err = cluster.read(brief)
	}
	watch := clocks.NewWatch(string(s.name))
	watch.Compare(ctx, s.transport, s.peers(nil, status.Members), err == nil)
	return watch.Verdict()
}

// clockWatch keeps the verdict on this host's clock current, and raises an alarm while any host's clock differs.
type clockWatch struct {
	watch  *clocks.Watch
	source func() (clockSource, error)
	store  control.Process // nil with an external etcd
	node   localNode
	log    *zap.Logger
}

func (p clockWatch) run(ctx context.Context) {
	source, err := p.source()
	if err != nil {
		p.log.Warn("cannot compare the hosts' clocks", zap.Error(err))
		return
	}
	defer source.transport.CloseIdleConnections()
	for suspended := false; wait.For(ctx, time.Second/2); {
		if !p.watch.Due() {
			continue
		}
		var membership []control.Member
		if p.store != nil {
			membership = p.store.Status().Members
		}
		status, known := p.node.Cluster()
		outliers := p.watch.Compare(ctx, source.transport, source.peers(membership, status.Members), known)
		p.node.Warn(alarmClockSkew, clocks.Describe(outliers))
		if v := p.watch.Verdict(); v.Contradicted() && !suspended {
			suspended = true
			p.log.Warn("suspending schedules, expiry and the renewal of the certificate", zap.Stringer("reason", v))
		} else if v.MayExpire() && suspended {
			suspended = false
			p.log.Info("resuming schedules, expiry and the renewal of the certificate")
		}
	}
}
