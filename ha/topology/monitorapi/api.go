// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"context"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// OperationRequest is the request body that starts an operation.
type OperationRequest struct {
	recovery.Request
	// State is the State value from an earlier plan for the same request. If it is set, the
	// operation runs only if the plan is unchanged.
	State string `json:"state,omitempty"`
}

const (
	paramWait    = "wait"
	defaultLimit = 100 // number of history or audit log entries to return
	maxLimit     = 1000
)

func (h *Handler) routes() []route {
	const cluster, member = "/api/v1/clusters/{cluster}", "/api/v1/clusters/{cluster}/members/{member}"
	return []route{
		{pattern: "GET /api/v1/monitor", serve: func(*request) (any, error) { return h.status(), nil }},
		{pattern: "GET /api/v1/clusters", serve: h.listClusters},
		{pattern: "POST /api/v1/clusters", serve: h.discover, changes: true},
		{pattern: "GET " + cluster, serve: h.getCluster},
		{pattern: "PATCH " + cluster, serve: h.editCluster, changes: true},
		{pattern: "DELETE " + cluster, serve: forget, changes: true},
		{pattern: "PATCH " + member, serve: h.editMember, changes: true},
		{pattern: "DELETE " + member, serve: forget, changes: true},
		{pattern: "PUT " + cluster + "/downtime", serve: h.beginDowntime, changes: true},
		{pattern: "DELETE " + cluster + "/downtime", serve: h.endDowntime, changes: true},
		{pattern: "PUT " + member + "/downtime", serve: h.beginDowntime, changes: true},
		{pattern: "DELETE " + member + "/downtime", serve: h.endDowntime, changes: true},
		{pattern: "POST " + cluster + "/acknowledge", serve: h.acknowledge, changes: true},
		{pattern: "POST " + cluster + "/plans", serve: planOperation},
		{pattern: "POST " + cluster + "/operations", serve: startOperation, changes: true, params: []string{httpkit.ParamDryRun, paramWait}},
		{pattern: "POST " + cluster + "/cancel", serve: h.cancel, changes: true},
		{pattern: "GET /api/v1/operations/{id}", serve: getOperation},
		{pattern: "GET /api/v1/history", serve: func(r *request) (any, error) { return listEntries(r, r.client.History) }},
		{pattern: "GET /api/v1/audit", serve: func(r *request) (any, error) { return listEntries(r, r.client.Audit) }},
	}
}

func (r *request) cluster() string     { return r.PathValue("cluster") }
func (r *request) member() string      { return r.PathValue("member") }
func (r *request) body(into any) error { return httpkit.ReadBody(r.w, r.Request, into) }

// noBody returns an error if the request has a body, so that the body is not silently ignored.
func (r *request) noBody() error {
	if r.ContentLength == 0 {
		return nil
	}
	return r.body(&struct{}{})
}

func (h *Handler) listClusters(*request) (any, error) {
	clusters := h.monitor.Clusters()
	list := List{Monitor: h.status(), Clusters: make([]Summary, len(clusters))}
	for i := range clusters {
		list.Clusters[i] = summarize(&clusters[i])
	}
	return list, nil
}

func (h *Handler) getCluster(r *request) (any, error) {
	c, err := h.monitor.Cluster(r.cluster())
	return h.detail(c), err
}

// change applies a change, and returns the active instance's updated view of the cluster.
func (h *Handler) change(r *request, do func(ctx context.Context, cluster string) error) (any, error) {
	name := r.cluster()
	if c, err := h.monitor.Cluster(name); err == nil {
		name = c.Name // use the permanent name, because the change may replace the alias
	}
	if err := do(r.Context(), name); err != nil {
		return nil, err
	}
	c, err := r.client.Show(r.Context(), name)
	return h.detail(c), err
}

func (h *Handler) discover(r *request) (any, error) {
	var body struct{ Address, Name string }
	if err := r.body(&body); err != nil {
		return nil, err
	}
	name, err := r.client.Discover(r.Context(), body.Address, body.Name)
	if err != nil {
		return nil, err
	}
	c, err := r.client.Show(r.Context(), name)
	return h.detail(c), err
}

func forget(r *request) (any, error) {
	if err := r.noBody(); err != nil {
		return nil, err
	}
	return struct{}{}, r.client.Forget(r.Context(), r.cluster(), r.member())
}

func (h *Handler) editCluster(r *request) (any, error) {
	var body struct {
		Alias    *string
		Recovery monitor.Switch
	}
	if err := r.body(&body); err != nil {
		return nil, err
	}
	return h.change(r, func(ctx context.Context, cluster string) error {
		return r.client.Edit(ctx, cluster, monitor.Edit{Alias: body.Alias, Recovery: body.Recovery})
	})
}

func (h *Handler) editMember(r *request) (any, error) {
	var body struct {
		Zone      *string
		Promotion *recovery.Promotion
		Tags      map[string]string
	}
	if err := r.body(&body); err != nil {
		return nil, err
	}
	return h.change(r, func(ctx context.Context, cluster string) error {
		return r.client.Edit(ctx, cluster, monitor.Edit{Member: r.member(), Zone: body.Zone, Promotion: body.Promotion, Tags: body.Tags})
	})
}

func (h *Handler) beginDowntime(r *request) (any, error) {
	var body struct{ Reason, Duration string }
	if err := r.body(&body); err != nil {
		return nil, err
	}
	var until time.Time
	if body.Duration != "" {
		d, err := time.ParseDuration(body.Duration)
		if err != nil || d <= 0 {
			return nil, httpkit.Errorf(httpkit.CodeInvalid, "use a duration such as 30m or 12h", "invalid duration %.60q", body.Duration)
		}
		until = time.Now().Add(d)
	}
	return h.change(r, func(ctx context.Context, cluster string) error {
		return r.client.BeginDowntime(ctx, cluster, r.member(), body.Reason, until)
	})
}

func (h *Handler) endDowntime(r *request) (any, error) {
	if err := r.noBody(); err != nil {
		return nil, err
	}
	return h.change(r, func(ctx context.Context, cluster string) error { return r.client.EndDowntime(ctx, cluster, r.member()) })
}

func (h *Handler) acknowledge(r *request) (any, error) {
	var body struct{ Reason string }
	if err := r.body(&body); err != nil {
		return nil, err
	}
	return h.change(r, func(ctx context.Context, cluster string) error {
		return r.client.Acknowledge(ctx, cluster, body.Reason)
	})
}

func (h *Handler) cancel(r *request) (any, error) {
	if err := r.noBody(); err != nil {
		return nil, err
	}
	return h.change(r, r.client.Cancel)
}

func planOperation(r *request) (any, error) {
	var body recovery.Request
	if err := r.body(&body); err != nil {
		return nil, err
	}
	return r.client.Plan(r.Context(), r.cluster(), body)
}

func startOperation(r *request) (any, error) {
	var body OperationRequest
	wait, err := r.wait(maxWait)
	if err != nil {
		return nil, err
	}
	if err := r.body(&body); err != nil {
		return nil, err
	}
	if httpkit.IsDryRun(r.Request) {
		return r.client.Plan(r.Context(), r.cluster(), body.Request)
	}
	id, err := r.client.Start(r.Context(), r.cluster(), body.Request, body.State)
	if err != nil {
		return nil, err
	}
	record, err := r.await(id, wait)
	if err != nil { // the operation continues despite the error, so the caller still needs its ID
		record = recovery.Record{ID: id, Outcome: recovery.Running, Plan: recovery.Plan{Request: body.Request}}
	}
	return withStatus(record), nil
}

func getOperation(r *request) (any, error) {
	wait, err := r.wait(0)
	if err != nil {
		return nil, err
	}
	record, err := r.await(r.PathValue("id"), wait)
	return withStatus(record), err
}

func withStatus(record recovery.Record) any {
	if record.Outcome == recovery.Running {
		return accepted{record}
	}
	return record
}

// wait returns how long the caller wants to wait for an operation.
func (r *request) wait(fallback time.Duration) (time.Duration, error) {
	if !r.URL.Query().Has(paramWait) {
		return fallback, nil
	}
	text := r.URL.Query().Get(paramWait)
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > maxWait {
		return 0, httpkit.Errorf(httpkit.CodeInvalid, "use a duration from 0s to "+maxWait.String(), "invalid value %.60q for wait", text)
	}
	return d, nil
}

// await waits for an operation to end, for at most the given time, and returns the operation's
// record.
func (r *request) await(id string, wait time.Duration) (recovery.Record, error) {
	ctx, cancel := context.WithTimeout(r.Context(), wait)
	defer cancel()
	record, err := r.client.Await(ctx, id, nil)
	if err != nil && ctx.Err() != nil {
		return r.client.Operation(r.Context(), id)
	}
	return record, err
}

// listEntries answers a request for the history or the audit log.
func listEntries[T any](r *request, read func(ctx context.Context, cluster string, limit int) ([]T, error)) (any, error) {
	if err := httpkit.CheckQuery(r.Request, "cluster", "limit"); err != nil {
		return nil, err
	}
	query, limit := r.URL.Query(), defaultLimit
	if query.Has("limit") {
		var err error
		if limit, err = strconv.Atoi(query.Get("limit")); err != nil || limit < 1 || limit > maxLimit {
			return nil, httpkit.Errorf(httpkit.CodeInvalid, "use a number from 1 to "+strconv.Itoa(maxLimit), "invalid value %.60q for limit", query.Get("limit"))
		}
	}
	list, err := read(r.Context(), query.Get("cluster"), limit)
	return append([]T{}, list...), err
}
