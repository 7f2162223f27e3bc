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
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/replconn"
)

// Without shared storage, a standby cluster is built from ordinary openGauss roles. The main
// standby is a standby of the other cluster's primary, over its own channel (replconninfoN), and
// the other members are its cascade standbys. The server's role "Main Standby" is something else: a
// server started with -M hadr_main_standby logs in to the other cluster with a password that gs_sdr
// stored in the database, and ignores every failover request (postmaster.cpp:
// handle_promote_signal). Without shared storage, a receiver does not read
// cross_cluster_replconninfoN (walreceiverfuncs.cpp: GetRepConnArray). Those channels only tell an
// upstream which addresses to admit (hba.cpp: is_node_internal_connection), and tell gs_ctl where
// to find a build source.

// crossPrefix is the prefix of the settings for channels to another cluster.
const crossPrefix = "cross_cluster_replconninfo"

// isAbroad reports whether an upstream is a server of another cluster. Only members of this cluster
// have names.
func isAbroad(up ha.Upstream) bool { return up.Address != "" && up.Member == "" }

// knownAs returns the application_name that a server uses with an upstream. The name used with
// another cluster contains a dot but lacks dottedPrefix, so the server never counts toward
// the other cluster's synchronous set. The same name is used for the slot that the receiver creates
// on its upstream, so it has at most 61 bytes and no slash (walreceiverfuncs.cpp:
// set_rcv_slot_name, slot.cpp: ReplicationSlotValidateName).
func knownAs(m ha.MemberID, up ha.Upstream) string {
	if up.As == "" {
		return serverName(m)
	}
	// The server puts the first seven characters of its application name, unquoted, into the names of
	// temporary schemas, and keeps its name when it is promoted (namespace.cpp:
	// InitTempTableNamespace).
	if name := slotName(up.As, longestSlot); !strings.ContainsAny(name[:min(len(name), len(standbyPrefix)-1)], ".-") {
		return name
	}
	return standbyPrefix + slotName(up.As, longestSlot-len(standbyPrefix))
}

const (
	standbyPrefix = "standby."
	longestSlot   = 61
)

func slotName(as string, most int) string {
	return strings.ReplaceAll(postmaster.StandbyName(as, most), "/", ".")
}

// applicationName is like knownAs, except that a main standby keeps a name without the prefix if an
// earlier release assigned one. Renaming the standby would leave its old slot on the source, where
// the slot would retain WAL.
func (mc *managedConfig) applicationName(up ha.Upstream) string {
	if up.As != "" {
		if name, _ := mc.conf.ApplicationName(); name == slotName(up.As, longestSlot) {
			return name
		}
	}
	return knownAs(mc.cfg.Member, up)
}

// otherCluster returns the members of the other cluster.
func (mc *managedConfig) otherCluster() []Peer {
	var all []Peer
	for _, a := range mc.cfg.OtherCluster {
		if p, err := mc.cfg.peerAt(ha.Upstream{Address: a}); err == nil { // Validate has checked the addresses
			all = append(all, p)
		}
	}
	return all
}

// crossChannels returns the values of cross_cluster_replconninfo1 to 8. gs_ctl uses any of these
// channels as a build source, so a build from another cluster gets only the channel to its
// upstream, and any other build gets none. When no build is running, there is a channel to each
// admitted server of the other cluster. If no server of another cluster is configured or followed,
// the channels may belong to another tool; see closeCrossChannels.
func (mc *managedConfig) crossChannels(d duty) (map[string]string, error) {
	if !mc.programs.current().Knows(crossPrefix+"1") || (len(mc.cfg.OtherCluster) == 0 && !isAbroad(d.upstream)) {
		return nil, nil
	}
	peers, err := mc.admittedServers()
	if err != nil {
		return nil, err
	}
	if d.only {
		peers = nil
	}
	if d.only && isAbroad(d.upstream) {
		up, err := mc.cfg.peerAt(d.upstream)
		if err != nil {
			return nil, err
		}
		peers = []Peer{up}
	}
	channels, err := mc.channelsTo(peers, crossPrefix)
	// Mark all channels except the first as cascade channels, because only one server of the other
	// cluster streams. A primary retains extra WAL while any unmarked channel lacks a sender
	// (walsender.cpp: WalSndAllInProgress).
	for name, value := range channels {
		if value != "" && name != crossPrefix+"1" {
			channels[name] = value + " " + replconn.KeyIsCascade + "=true"
		}
	}
	return channels, err
}

// FindSource implements ha.SourceFinder. It queries all servers concurrently, as Config.User with
// Config.Password in database postgres. The other cluster's members must therefore use the same
// account, and list this member in their Config.OtherCluster. A server that has not responded
// within three quarters of the remaining time counts as unreachable. Cascade standbys come last,
// because a member of another cluster cannot follow them.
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
			if p, role, err := e.peers.askSource(ctx, address); err == nil {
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

// askSource queries the role of another server, in this cluster or another.
func (pc *peerClient) askSource(ctx context.Context, address string) (ha.Peer, ha.Role, error) {
	up := ha.Upstream{Address: address}
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return ha.Peer{}, 0, err
	}
	cfg.RuntimeParams["application_name"] = askerName
	c := NewClient(cfg)
	defer c.Close()
	s, err := c.State(ctx)
	pc.noteRefusal(up, cfg, err)
	if refusesSession(err) && pc.cfg.memberAt(address) != "" {
		if pc.refused.isNews(address) {
			pc.log.Warn("another member's server rejects the login", zap.String("address", address), zap.Error(err))
		}
	} else if refusesSession(err) && pc.refused.isNews(address) {
		text := "a server of the other cluster rejects the login: " +
			"that cluster's members must list this cluster's addresses in replication.otherCluster and use the same user and password"
		if cfg.Password == "" {
			text = "a server of the other cluster has rejected the password, which is withheld for ten minutes so that the account is not locked; " +
				"gausskit sdr start or switchover tries it again"
		}
		pc.log.Warn(text, zap.String("address", address), zap.Error(err))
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
		Address: address, SystemID: id, Timeline: max(uint32(at.Term), firstTerm), LSN: max(at.Received, at.Applied),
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

// systemID queries the database's system identifier.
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
