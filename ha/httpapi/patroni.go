// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file serves /patroni, /cluster and /history with the keys and values of Patroni's REST API.

const (
	// patroniVersion is the release whose responses are reproduced. Clients use the version to
	// choose between spellings, such as the role "master" before 4.0 and "primary" since.
	patroniVersion = "3.0.2"
	patroniTime    = "2006-01-02 15:04:05.000000-07:00"
	patroniISOTime = "2006-01-02T15:04:05.000000-07:00"
)

// jsonObject is a JSON response. As in Patroni, most keys are omitted when they do not apply.
type jsonObject map[string]any

func (o jsonObject) setIf(applies bool, key string, value any) {
	if applies {
		o[key] = value
	}
}

// detailCache caches the server's details, so that HTTP requests cause at most two database queries
// per second, and never concurrent ones.
type detailCache struct {
	mu      sync.Mutex
	at      time.Time
	details ha.ServerDetails
}

// get returns the server's details, or the zero value if the server cannot be queried.
func (c *detailCache) get(ctx context.Context, node *ha.Node) ha.ServerDetails {
	const lifetime, timeout = 500 * time.Millisecond, 2 * time.Second
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) > lifetime {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		c.details, _ = node.ServerDetails(ctx) // if the server is down, the state field of the response says so
		c.at = time.Now()
	}
	return c.details
}

// ofMember wraps serve as an endpoint that requires a local member.
func (h *Handler) ofMember(serve func(context.Context) (any, error)) endpoint {
	return func(w http.ResponseWriter, r *http.Request, c caller) (any, error) {
		if _, err := h.getMember(w, r, c); err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
		defer cancel()
		return serve(ctx)
	}
}

func (h *Handler) getPatroni(context.Context) (any, error) {
	details := h.details.get(h.ctx, h.cfg.Node)
	s := h.cfg.Node.Status()
	c, _ := h.cfg.Node.Cluster()
	var published ha.MemberStatus
	if i := slices.IndexFunc(c.Members, func(m ha.MemberReport) bool { return m.Name == s.Member }); i >= 0 {
		published = c.Members[i].Status
	}
	out := jsonObject{
		"state": patroniState(s.State, s.Running), "role": "replica", "dcs_last_seen": cmp.Or(s.StoreSince, time.Now()).Unix(),
		"patroni": jsonObject{"version": patroniVersion, "scope": c.Cluster},
	}
	out.setIf(published.Data == ha.DataNone, "role", "uninitialized")
	out.setIf(s.Writable || s.State == ha.StatePrimary, "role", "master")
	out.setIf(s.Role == ha.RoleMainStandby, "role", "standby_leader")
	out.setIf(published.SystemID != "", "database_system_identifier", published.SystemID)
	out.setIf(published.PendingRestart, "pending_restart", true)
	out.setIf(s.Paused, "pause", true)
	out.setIf(s.Primary == "", "cluster_unlocked", true)
	out.setIf(s.ByPledges, "failsafe_mode_is_active", true)
	tags := patroniTags(published.Tags, h.cfg.Tags)
	out.setIf(len(tags) > 0, "tags", tags)
	if _, hangs := h.cfg.Node.Pulse(); hangs || !s.Answers {
		out.setIf(s.Running, "state", "unknown")
		return out, nil
	}
	xlog := jsonObject{"location": uint64(s.LSN)}
	if !s.Writable {
		xlog = jsonObject{"received_location": uint64(s.LSN), "replayed_location": uint64(s.Applied), "replayed_timestamp": nil, "paused": details.ReplayPaused}
		xlog.setIf(!details.LastReplayed.IsZero(), "replayed_timestamp", details.LastReplayed.Format(patroniTime))
	}
	out["xlog"], out["timeline"] = xlog, published.Timeline
	out.setIf(s.Sync, "sync_standby", true)
	out.setIf(details.Version != 0, "server_version", details.Version)
	out.setIf(!details.Started.IsZero(), "postmaster_start_time", details.Started.Format(patroniTime))
	out.setIf(len(details.Senders) > 0, "replication", details.Senders)
	return out, nil
}

func patroniState(state ha.State, running bool) string {
	switch {
	case running:
		return "running"
	case state == ha.StateRebuilding:
		return "creating replica"
	}
	return "stopped"
}

// patroniTags combines a member's tags with the tags for health checks.
func patroniTags(t ha.Tags, forChecks map[string]string) jsonObject {
	out := jsonObject{}
	for name, value := range forChecks {
		out[name] = value
		out.setIf(value == "true" || value == "false", name, value == "true")
	}
	out.setIf(t.NeverPromote, "nofailover", true)
	out.setIf(t.NeverSync, "nosync", true)
	out.setIf(t.Priority != 0, "failover_priority", t.Priority+1) // Patroni's default is 1
	out.setIf(t.Parent != "", "replicatefrom", t.Parent)
	return out
}

func (h *Handler) getPatroniCluster(ctx context.Context) (any, error) {
	c, err := h.own.Status(ctx)
	if err != nil {
		return nil, err
	}
	self, members := h.cfg.Node.Status().Member, []jsonObject{}
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case !m.Alive: // Patroni lists only the members whose daemon is running
		case m.Name == self:
			members = append(members, patroniMember(&c, m, h.cfg.Tags))
		default:
			members = append(members, patroniMember(&c, m, nil))
		}
	}
	out := jsonObject{"members": members}
	out.setIf(c.Pause != nil, "pause", true)
	if r := c.Scheduled; r != nil {
		switchover := jsonObject{"at": time.Unix(0, r.NotBefore).Format(patroniISOTime), "from": r.From}
		switchover.setIf(r.To != "", "to", r.To)
		out["scheduled_switchover"] = switchover
	}
	return out, nil
}

func patroniMember(c *ha.ClusterStatus, m *ha.MemberReport, forChecks map[string]string) jsonObject {
	s := &m.Status
	leader := c.Primary
	lag := m.Lag
	sync := len(c.Rules) > 0 && !slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool { return !slices.Contains(r.Members, m.Name) })
	if c.Term == 0 && c.Shadow != nil {
		leader, sync = c.Shadow.Primary, c.Shadow.Sync.Has(m.Name)
		if i := slices.IndexFunc(c.Members, func(p ha.MemberReport) bool { return p.Name == leader }); i >= 0 {
			lag = s.LSN.Behind(c.Members[i].Status.LSN)
		}
	}
	out := jsonObject{"name": m.Name, "role": "leader", "state": patroniState(s.State, s.Running), "api_url": nil}
	out.setIf(m.Role == ha.RoleMainStandby, "role", "standby_leader")
	if m.Name != leader {
		out["role"], out["lag"] = "replica", "unknown"
		out.setIf(sync && s.Streaming, "role", "sync_standby")
		out.setIf(s.Running, "lag", uint64(lag))
	}
	if host, text, err := net.SplitHostPort(s.Address); err == nil {
		port, err := strconv.Atoi(text)
		out["host"] = host
		out.setIf(err == nil, "port", port)
	}
	out.setIf(s.Peer != "", "api_url", s.Peer+"/patroni")
	out.setIf(s.Running, "timeline", s.Timeline)
	out.setIf(s.PendingRestart, "pending_restart", true)
	tags := patroniTags(s.Tags, forChecks)
	out.setIf(len(tags) > 0, "tags", tags)
	return out
}

// getPatroniHistory returns one row for each timeline that a promotion has ended: the timeline,
// its last position, the reason that PostgreSQL records, the time, and the new primary.
func (h *Handler) getPatroniHistory(ctx context.Context) (any, error) {
	terms, err := h.own.History(ctx)
	rows, newest := [][]any{}, uint32(0)
	for i := range terms {
		t := &terms[i]
		if t.Parent != 0 && t.Timeline > newest { // a restarted manager begins a term without a promotion
			rows = append(rows, []any{t.Parent, uint64(t.Start), "no recovery target specified", time.Unix(0, t.Wall).Format(patroniISOTime), t.Holder})
		}
		newest = max(newest, t.Timeline)
	}
	return rows, err
}
