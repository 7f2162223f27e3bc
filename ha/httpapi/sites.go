// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"net/http"

	"github.com/gausskit/gausskit/sdr"
)

// Sites is the answer of /api/v1/sites: two clusters at two sites, of which one can take the
// place of the other.
type Sites struct {
	sdr.Status
	// Alarms are what needs an operator, of both clusters and between them.
	Alarms []string `json:"alarms"`
	// Remedies say what to do about each alarm, in its place; empty for the ones of which the
	// manual has nothing.
	Remedies []string `json:"remedies"`
}

func (h *Handler) getSites(http.ResponseWriter, *http.Request, caller) (any, error) {
	if h.cfg.Sites == nil {
		return nil, problem(CodeNotFound, "set partner in the member's configuration", "no partner site is configured")
	}
	s, ok := h.cfg.Sites()
	if !ok {
		return nil, problem(CodeUnavailable, "try again", "the sites have not been checked yet")
	}
	return Sites{Status: s, Alarms: append([]string{}, s.Alarms...), Remedies: remedies(s.Alarms)}, nil
}
