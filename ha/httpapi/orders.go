// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/httpkit"
	"go.uber.org/zap"
)

// OrderRequest is the request body for an operation.
type OrderRequest struct {
	ha.Order
	// State is the cluster state recorded in an earlier plan of the same operation ([ha.Plan].State).
	// If it is set, the operation runs only if the cluster has not changed since that plan. A plan's Target
	// also depends on WAL positions, so set To to get the member that was shown.
	State string `json:"state,omitempty"`
}

// OrderResult is the response to an accepted operation.
type OrderResult struct {
	// ID identifies the operation at /api/v1/clusters/{cluster}/orders/{id}. It may be empty for an
	// operation that completes immediately.
	ID string `json:"id,omitempty"`
	// Done is false while the operation is in progress. The HTTP status is then 202.
	Done   bool       `json:"done"`
	Answer *ha.Answer `json:"answer,omitempty"` // set when the operation is done
}

const (
	maxRetries  = 20 // retry limit for when the cluster changes between planning and applying
	paramReason = "reason"
)

// existing returns the Admin for a cluster, or an error if the cluster does not exist.
func (h *Handler) existing(ctx context.Context, cluster string) (*ha.Admin, error) {
	admin, err := h.admin(cluster)
	if err != nil || admin == h.own {
		return admin, err
	}
	_, err = h.status(ctx, admin)
	return admin, err
}

func (h *Handler) postPlan(w http.ResponseWriter, r *http.Request, c caller) (any, error) {
	var order ha.Order
	if err := httpkit.ReadBody(w, r, &order); err != nil {
		return nil, err
	}
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	return admin.As(c.Name).Plan(ctx, order)
}

func (h *Handler) postOrder(w http.ResponseWriter, r *http.Request, c caller) (any, error) {
	var req OrderRequest
	if err := httpkit.ReadBody(w, r, &req); err != nil {
		return nil, err
	}
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	plan := func(ctx context.Context, admin *ha.Admin) (ha.Plan, error) {
		p, err := admin.Plan(ctx, req.Order)
		if err == nil && req.State != "" && req.State != p.State {
			err = problem(CodeStale, "request a new plan", "the cluster has changed since the plan was made")
		}
		return p, err
	}
	if httpkit.IsDryRun(r) {
		return dryRun(r, admin.As(c.Name), plan)
	}
	return h.execute(r, c, admin, plan, req.State == "")
}

// dryRun returns the plan of a request, and changes nothing.
func dryRun(r *http.Request, admin *ha.Admin, plan func(context.Context, *ha.Admin) (ha.Plan, error)) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	return plan(ctx, admin)
}

// execute plans and applies an operation, and logs the client, the request and the outcome. The
// operation continues if the client disconnects.
func (h *Handler) execute(r *http.Request, c caller, admin *ha.Admin, plan func(context.Context, *ha.Admin) (ha.Plan, error), again bool) (any, error) {
	ctx, cancel := context.WithTimeout(h.ctx, h.cfg.OrderWait)
	defer cancel()
	admin = admin.As(c.Name)
	begin := time.Now()
	var p ha.Plan
	var answer ha.Answer
	var err error
	for try := 1; ; try++ {
		if p, err = plan(ctx, admin); err != nil {
			break
		}
		if try == 1 {
			h.log.Info("operation requested", append(h.audit(r, c, admin), orderFields(&p.Order)...)...)
		}
		if answer, err = admin.Apply(ctx, p); !again || !errors.Is(err, ha.ErrPlanStale) || try == maxRetries || ctx.Err() != nil {
			break
		}
	}
	result := OrderResult{ID: answer.ID, Done: err == nil, Answer: &answer}
	fields := append(h.audit(r, c, admin), zap.Stringer("order", p.Order.Kind), zap.String("id", answer.ID), zap.Duration("took", time.Since(begin)))
	var refused *ha.RefusedError
	switch {
	case err == nil:
		h.log.Info("operation completed", fields...)
	case answer.ID != "" && ctx.Err() != nil && !errors.As(err, &refused):
		h.log.Info("operation still in progress", fields...)
		result.Answer, err = nil, nil
	default:
		h.log.Warn("operation did not complete", append(fields, zap.Error(err))...)
		return nil, err
	}
	return result, nil
}

// audit returns the log fields that identify the client and its address.
func (h *Handler) audit(r *http.Request, c caller, admin *ha.Admin) []zap.Field {
	return []zap.Field{zap.String("client", c.Name), zap.String("from", r.RemoteAddr), zap.String("cluster", admin.Cluster())}
}

// orderFields returns the log fields that describe an operation.
func orderFields(o *ha.Order) []zap.Field {
	text, err := json.Marshal(o)
	if err != nil {
		return []zap.Field{zap.Stringer("order", o.Kind)}
	}
	return []zap.Field{zap.Stringer("order", o.Kind), zap.ByteString("details", text)}
}

// getOrder waits for the result of an operation in progress.
func (h *Handler) getOrder(_ http.ResponseWriter, r *http.Request, _ caller) (any, error) {
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), h.cfg.OrderWait)
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	id := r.PathValue("id")
	answer, err := admin.AwaitAnswer(ctx, id)
	var refused *ha.RefusedError
	if err != nil && ctx.Err() != nil && !errors.As(err, &refused) {
		return OrderResult{ID: id}, nil
	}
	if err != nil {
		return nil, err
	}
	return OrderResult{ID: id, Done: true, Answer: &answer}, nil
}

// patchSettings applies a JSON merge patch (RFC 7396) to the settings. A null resets a setting to
// its default.
func (h *Handler) patchSettings(w http.ResponseWriter, r *http.Request, c caller) (any, error) {
	var patch map[string]any
	if err := httpkit.ReadBody(w, r, &patch); err != nil {
		return nil, err
	}
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	plan := func(ctx context.Context, admin *ha.Admin) (ha.Plan, error) {
		return planPatch(ctx, admin, patch, r.URL.Query().Get(paramReason))
	}
	if httpkit.IsDryRun(r) {
		return dryRun(r, admin, plan)
	}
	return h.execute(r, c, admin, plan, true)
}

// planPatch plans a patch against the current settings. If they change concurrently, it reads them
// again.
func planPatch(ctx context.Context, admin *ha.Admin, patch map[string]any, reason string) (ha.Plan, error) {
	for {
		before, err := admin.Plan(ctx, ha.Order{Kind: ha.OrderConfig})
		if err != nil {
			return ha.Plan{}, err
		}
		old, err := admin.Settings(ctx)
		if err != nil {
			return ha.Plan{}, err
		}
		next, err := merge(old, patch)
		if err != nil {
			return ha.Plan{}, problem(CodeInvalid, "docs/reference/cluster-settings.md lists the names and values", "%v", err)
		}
		p, err := admin.Plan(ctx, ha.Order{Kind: ha.OrderConfig, Settings: &next, Reason: reason})
		if err != nil || p.State == before.State {
			return p, err
		}
	}
}

func merge(s ha.Settings, patch map[string]any) (ha.Settings, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return s, err
	}
	var all map[string]any
	if err := json.Unmarshal(text, &all); err != nil {
		return s, err
	}
	if text, err = json.Marshal(mergePatch(all, patch, httpkit.MaxDepth)); err != nil {
		return s, err
	}
	var next ha.Settings
	if err := json.Unmarshal(text, &next); err != nil {
		return s, fmt.Errorf("invalid settings: %w", err)
	}
	return next, nil
}

// mergePatch is the algorithm of RFC 7396 for objects, except that a null stays in the result. The
// settings parser treats a null as an omitted value, but still rejects an unknown name.
func mergePatch(target, patch map[string]any, depth int) map[string]any {
	if target == nil {
		target = map[string]any{}
	}
	for name, value := range patch {
		inner, isObject := value.(map[string]any)
		if isObject && depth > 0 {
			old, _ := target[name].(map[string]any)
			value = mergePatch(old, inner, depth-1)
		}
		target[name] = value
	}
	return target
}
