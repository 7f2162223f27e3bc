// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// A standby cluster of openGauss, where each server has its own disk, is made of
// what its server does in any cluster: the main standby is a standby behind the
// other cluster's primary, over a channel of its own (replconninfoN), and the others
// are cascade standbys behind it. The role "Main Standby" is another thing there:
// a server that was started as one (-M hadr_main_standby) logs in to the other
// cluster with a password that gs_sdr has put into the database, and ignores every
// request for a failover (postmaster.cpp: handle_promote_signal). On such
// servers a receiver does not read cross_cluster_replconninfoN
// (walreceiverfuncs.cpp: GetRepConnArray); those channels are by what an upstream
// knows whom to let in (hba.cpp: is_node_internal_connection), and where gs_ctl
// finds what it builds from.

// crossPrefix begins the names of the channels to another cluster.
const crossPrefix = "cross_cluster_replconninfo"

// isAbroad reports whether an upstream is a server of another cluster: members
// have names.
func isAbroad(up ha.Upstream) bool { return up.Address != "" && up.Member == "" }

// knownAs is what a server calls itself to an upstream (application_name). A name for
// another cluster's server has a dot, which no member's has, so it never counts for
// the synchronous set there. It is also the name of the slot that the receiver makes
// at its upstream: 61 bytes at most, and no slash (walreceiverfuncs.cpp:
// set_rcv_slot_name, slot.cpp: ReplicationSlotValidateName).
func knownAs(m ha.MemberID, up ha.Upstream) string {
	if up.As == "" {
		return string(m)
	}
	// The server puts the first seven characters, unquoted, into the names of temporary schemas,
	// and keeps its name when it is promoted (namespace.cpp: InitTempTableNamespace).
	const prefix = "standby."
	if name := slotName(up.As, longestSlot); !strings.ContainsAny(name[:min(len(name), len(prefix)-1)], ".-") {
		return name
	}
	return prefix + slotName(up.As, longestSlot-len(prefix))
}

const longestSlot = 61

func slotName(as string, most int) string {
	return strings.ReplaceAll(postmaster.StandbyName(as, most), "/", ".")
}

// applicationName is knownAs, except for a main standby that an earlier release has named without
// the prefix. Another name would leave its slot at the source behind, where it would keep WAL.
func (e *Engine) applicationName(up ha.Upstream) string {
	if up.As != "" {
		if name, _ := e.calledItself(); name == slotName(up.As, longestSlot) {
			return name
		}
	}
	return knownAs(e.cfg.Member, up)
}

// otherCluster are the members of the other cluster.
func (e *Engine) otherCluster() []Peer {
	var all []Peer
	for _, a := range e.cfg.OtherCluster {
		if p, err := e.cfg.peerAt(ha.Upstream{Address: a}); err == nil { // Validate has seen them
			all = append(all, p)
		}
	}
	return all
}

// crossChannels are the values of cross_cluster_replconninfo1 to 8: for a build from
// another cluster that upstream alone, for any other none, else the members that are
// configured: gs_ctl takes what it finds for a source. Where
// none are, and none ever was followed, they are somebody else's.
func (e *Engine) crossChannels(d duty) (map[string]string, error) {
	peers := e.otherCluster()
	if !e.knows(crossPrefix+"1") || len(peers) == 0 && !isAbroad(d.upstream) {
		return nil, nil
	}
	if d.only {
		peers = nil
	}
	if d.only && isAbroad(d.upstream) {
		up, err := e.cfg.peerAt(d.upstream)
		if err != nil {
			return nil, err
		}
		peers = []Peer{up}
	}
	return e.channelsTo(peers, crossPrefix)
}

// FindSource implements ha.SourceFinder: it asks all servers at the same time, as
// Config.User in database postgres, with Config.Password. So both have to be those of
// the members there, whose Config.OtherCluster names this one. One that has not
// answered in three quarters of the time left counts as gone. Cascade standbys
// come last: nobody of another cluster can follow them.
func (e *Engine) FindSource(ctx context.Context, addresses []string) ([]ha.Peer, error) {
	if e.cfg.Password == "" {
		return nil, e.failed("find source", errNoPassword)
	}
	limit := observeLimit
	if end, ok := ctx.Deadline(); ok {
		limit = time.Until(end) * 3 / 4
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	found, roles := make([]ha.Peer, len(addresses)), make([]ha.Role, len(addresses))
	var asked sync.WaitGroup
	for i, address := range addresses {
		asked.Go(func() {
			if p, role, err := e.askSource(ctx, address); err == nil {
				found[i], roles[i] = p, role
			}
		})
	}
	asked.Wait()
	var peers, cascades []ha.Peer
	for i, p := range found {
		switch {
		case p.Address == "":
		case roles[i] == ha.RoleCascade:
			cascades = append(cascades, p)
		default:
			peers = append(peers, p)
		}
	}
	return append(peers, cascades...), nil
}

// askSource asks a server of another cluster what it is.
func (e *Engine) askSource(ctx context.Context, address string) (ha.Peer, ha.Role, error) {
	up := ha.Upstream{Address: address}
	cfg, err := e.peerConfig(up)
	if err != nil {
		return ha.Peer{}, 0, err
	}
	cfg.RuntimeParams["application_name"] = askerName
	c := NewClient(cfg)
	defer c.Close()
	s, err := c.State(ctx)
	e.noteRefusal(up, cfg, err)
	if refusesSession(err) && e.refused.isNews(address) {
		e.log.Warn("a server of the other cluster rejects the login: its members need this cluster's addresses in replication.otherCluster, and the same user and password",
			zap.String("address", address), zap.Error(err))
	}
	if err != nil {
		return ha.Peer{}, 0, err
	}
	id, err := c.systemID(ctx)
	if err != nil {
		return ha.Peer{}, 0, err
	}
	at, err := c.Position(ctx)
	if err != nil {
		return ha.Peer{}, 0, err
	}
	p := ha.Peer{
		Address: address, SystemID: id, Timeline: uint32(at.Term), LSN: max(at.Received, at.Applied),
		Writable: s.Role == ha.RolePrimary || s.Role == ha.RoleNormal,
	}
	if p.Writable {
		p.LSN, err = c.WritePosition(ctx)
		return p, s.Role, err
	}
	r, err := c.Receiver(ctx)
	if err == nil && r != nil {
		p.Upstream = r.upstream()
	}
	return p, s.Role, err
}

// systemID asks whose database it is.
func (c *Client) systemID(ctx context.Context) (string, error) {
	row, err := c.one(ctx, "SELECT system_identifier FROM pg_control_system()")
	if err != nil {
		return "", err
	}
	if id := row[0].Value; id != "" {
		return id, nil
	}
	return "", fmt.Errorf("%w: pg_control_system: no system_identifier", ErrFormat)
}
