// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"errors"
	"net/http"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// postAcceptance accepts alarms or revokes their acceptance, and returns the affected acceptances.
func (h *Handler) postAcceptance(w http.ResponseWriter, r *http.Request, c caller) (any, error) {
	var req struct {
		Code   ha.AlarmCode `json:"code"`
		Member ha.MemberID  `json:"member"`
		Reason string       `json:"reason"`
		Revoke bool         `json:"revoke"`
	}
	if err := httpkit.ReadBody(w, r, &req); err != nil {
		return nil, err
	}
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	var changed []ha.Acceptance
	if req.Revoke {
		changed, err = admin.RevokeAcceptance(ctx, req.Code, req.Member)
	} else {
		changed, err = admin.As(c.Name).AcceptAlarm(ctx, req.Code, req.Member, req.Reason)
	}
	if errors.Is(err, ha.ErrRefused) {
		return nil, problem(CodeRefused, "see activeAlarms and accepted in the cluster's status", "%v", err)
	}
	if err != nil {
		return nil, err
	}
	h.log.Info("accepted alarms changed", append(h.audit(r, c, admin), zap.Any("details", req))...)
	return changed, nil
}
