// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Client sends an operator's requests to the active monitor instance. If that instance is another
// process, the requests go through the store. A cluster is identified by its name, its alias or a
// member's address. Without an active instance, methods return [ErrNotActive]. A Client is safe for
// concurrent use.
type Client struct {
	store dcs.Store
	actor string
	local *Monitor // may be nil
}

// NewClient returns a client for the monitors that use the given store. Its requests are recorded
// under the given actor name.
func NewClient(store dcs.Store, actor string) *Client { return &Client{store: store, actor: actor} }

// As returns a client whose requests are recorded under the given actor name.
func (m *Monitor) As(actor string) *Client {
	return &Client{store: m.cfg.Store, actor: actor, local: m}
}

// Switch turns a feature on or off regardless of the configuration, or restores the configured
// value.
type Switch string

// The values of a Switch.
const (
	On           Switch = "on"
	Off          Switch = "off"
	AsConfigured Switch = "default"
)

// Edit describes a change to the settings. Only the fields that are set are changed, and an empty
// string restores the configured value.
type Edit struct {
	Alias    *string `json:"alias,omitempty"`
	Recovery Switch  `json:"recovery,omitempty"` // automatic recovery

	Member    string              `json:"member,omitempty"` // required for the following fields
	Zone      *string             `json:"zone,omitempty"`
	Promotion *recovery.Promotion `json:"promotion,omitempty"`
	Tags      map[string]string   `json:"tags,omitempty"`
}

// Active returns the active instance.
func (c *Client) Active(ctx context.Context) (Instance, error) { return activeInstance(ctx, c.store) }

// List returns a summary of each cluster that the active instance monitors, least healthy first.
func (c *Client) List(ctx context.Context) ([]Summary, error) {
	r, err := c.call(ctx, command{Kind: "list"})
	return r.Clusters, err
}

// Show returns the active instance's view of a cluster.
func (c *Client) Show(ctx context.Context, cluster string) (Cluster, error) {
	r, err := c.call(ctx, command{Kind: "show", Cluster: cluster})
	if r.Cluster == nil {
		return Cluster{}, err
	}
	return *r.Cluster, err
}

// Discover adds the cluster that has a server at the given address (host:port), and returns the
// cluster's name. If name is empty, the cluster is named after its primary. A cluster that is
// already known keeps its name.
func (c *Client) Discover(ctx context.Context, address, name string) (string, error) {
	r, err := c.call(ctx, command{Kind: "discover", Member: address, Cluster: name})
	return r.Text, err
}

// Forget stops monitoring a member that has left the cluster. If the member argument is empty, it
// stops monitoring the whole cluster.
func (c *Client) Forget(ctx context.Context, cluster, member string) error {
	return c.send(ctx, command{Kind: "forget", Cluster: cluster, Member: member})
}

// Plan polls the cluster and returns the plan for a request without executing it. If the request is
// refused, the reason is returned in the plan, not as an error.
func (c *Client) Plan(ctx context.Context, cluster string, request recovery.Request) (recovery.Plan, error) {
	r, err := c.call(ctx, command{Kind: "plan", Cluster: cluster, Request: request})
	return r.Plan, err
}

// Start creates a fresh plan for a request, starts the operation, and returns the operation's ID.
// The optional state argument is the State field of an earlier plan. If the new plan has a
// different State, Start returns [ErrStale].
func (c *Client) Start(ctx context.Context, cluster string, request recovery.Request, state string) (string, error) {
	r, err := c.call(ctx, command{Kind: "start", Cluster: cluster, Request: request, State: state})
	return r.Text, err
}

// Cancel interrupts the running operation. An operation that changes the primary cannot be
// interrupted.
func (c *Client) Cancel(ctx context.Context, cluster string) error {
	return c.send(ctx, command{Kind: "cancel", Cluster: cluster})
}

// Edit changes the settings of a cluster or a member. The changes are saved in the store and
// override the configuration.
func (c *Client) Edit(ctx context.Context, cluster string, e Edit) error {
	return c.send(ctx, command{Kind: "edit", Cluster: cluster, Member: e.Member, Edit: e})
}

// BeginDowntime suspends automatic recovery for a member, or for the cluster if member is empty. A
// reason is required. If the end time is zero, the downtime lasts until it is ended explicitly.
func (c *Client) BeginDowntime(ctx context.Context, cluster, member, reason string, until time.Time) error {
	return c.send(ctx, command{Kind: "begin-downtime", Cluster: cluster, Member: member, Reason: reason, Until: until})
}

// EndDowntime ends the downtime of a member, or of the cluster if member is empty.
func (c *Client) EndDowntime(ctx context.Context, cluster, member string) error {
	return c.send(ctx, command{Kind: "end-downtime", Cluster: cluster, Member: member})
}

// Acknowledge ends a cluster's cool-down periods early, so that automatic operations can run again.
func (c *Client) Acknowledge(ctx context.Context, cluster, reason string) error {
	return c.send(ctx, command{Kind: "acknowledge", Cluster: cluster, Reason: reason})
}

// Audit reads up to limit entries of the audit log from the store, newest first. An empty cluster
// name selects all clusters, and a limit of 0 means no limit.
func (c *Client) Audit(ctx context.Context, cluster string, limit int) ([]Event, error) {
	return newest(ctx, c, keyAudit, cluster, limit, func(e Event) time.Time { return e.At })
}

// History is like [Client.Audit], but returns the records of finished operations.
func (c *Client) History(ctx context.Context, cluster string, limit int) ([]recovery.Record, error) {
	return newest(ctx, c, keyHistory, cluster, limit, func(r recovery.Record) time.Time { return r.Started })
}

func newest[T any](ctx context.Context, c *Client, prefix, cluster string, limit int, at func(T) time.Time) ([]T, error) {
	if cluster == "" {
		return readRing(ctx, c.store, prefix, limit, at)
	}
	list, err := readRing(ctx, c.store, clusterKey(prefix, cluster), limit, at)
	if err != nil || len(list) > 0 {
		return list, err
	}
	r, err := c.call(ctx, command{Kind: "find", Cluster: cluster}) // the given name may be an alias
	if err != nil {
		return nil, err
	}
	return readRing(ctx, c.store, clusterKey(prefix, r.Text), limit, at)
}

func readRing[T any](ctx context.Context, store dcs.Store, prefix string, limit int, at func(T) time.Time) ([]T, error) {
	s, err := store.Load(ctx, prefix)
	if err != nil {
		return nil, err
	}
	list := make([]T, len(s.Entries))
	for i, e := range s.Entries {
		if err := json.Unmarshal(e.Value, &list[i]); err != nil {
			return nil, fmt.Errorf("cannot read %s: %w", e.Key, err)
		}
	}
	slices.SortStableFunc(list, func(a, b T) int { return at(b).Compare(at(a)) })
	if limit > 0 && len(list) > limit {
		list = list[:limit]
	}
	return list, nil
}

// Operation reads the current record of an operation from the store.
func (c *Client) Operation(ctx context.Context, id string) (recovery.Record, error) {
	_, name, _ := strings.Cut(id, "@")
	s, err := c.store.Load(ctx, clusterKey(keyClusters, name))
	if err != nil {
		return recovery.Record{}, err
	}
	var rec struct{ Job recovery.Record }
	if len(s.Entries) > 0 && json.Unmarshal(s.Entries[0].Value, &rec) == nil && id != "" && rec.Job.ID == id {
		return rec.Job, nil
	}
	// A finished operation moves atomically from the cluster's record to the history, so reading them
	// in this order cannot miss it.
	history, err := readRing(ctx, c.store, clusterKey(keyHistory, name), 0, func(r recovery.Record) time.Time { return r.Started })
	if i := slices.IndexFunc(history, func(r recovery.Record) bool { return r.ID == id }); i >= 0 {
		return history[i], nil
	} else if err != nil {
		return recovery.Record{}, err
	}
	return recovery.Record{}, fmt.Errorf("operation %.120q: %w", id, ErrNotFound)
}

// Await waits for an operation to end and returns its record, whatever the outcome. If report is
// not nil, it receives each entry of the operation's log. The operation continues if ctx is done
// first.
func (c *Client) Await(ctx context.Context, id string, report func(recovery.Entry)) (recovery.Record, error) {
	const pause = 100 * time.Millisecond
	for reported := 0; ; {
		r, err := c.Operation(ctx, id)
		if err != nil {
			return r, err
		}
		for ; report != nil && reported < len(r.Log); reported++ {
			report(r.Log[reported])
		}
		if r.Outcome != recovery.Running {
			return r, nil
		}
		if !wait.For(ctx, pause) {
			return r, context.Cause(ctx)
		}
	}
}

func (c *Client) send(ctx context.Context, cmd command) error {
	_, err := c.call(ctx, cmd)
	return err
}

func (c *Client) call(ctx context.Context, cmd command) (result, error) {
	cmd.Actor = c.actor
	if err := cmd.validate(); err != nil {
		return result{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	if c.local != nil {
		if t := c.local.active(); t != nil {
			return c.local.execute(ctx, t, cmd)
		}
	}
	return forward(ctx, c.store, cmd)
}
