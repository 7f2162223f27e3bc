// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"net/http"

	"github.com/gausskit/gausskit/internal/message/remedy"
	"github.com/gausskit/gausskit/sdr"
)

// Sites is the response of /api/v1/sites: the state of a primary cluster and its standby cluster at
// another site.
type Sites struct {
	sdr.Status
	// Alarms are the active alarms of both clusters and of the replication between them.
	Alarms []string `json:"alarms"`
	// Remedies has advice for each alarm, at the same index. An entry is empty if the manual has no
	// advice.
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
	return Sites{Status: s, Alarms: append([]string{}, s.Alarms...), Remedies: siteRemedies(&s)}, nil
}

// siteRemedies returns the advice for each alarm, at the same index.
func siteRemedies(s *sdr.Status) []string {
	out := make([]string, len(s.Alarms))
	for i := range min(len(out), len(s.AlarmCodes)) {
		for _, r := range remedy.ForCode(s.AlarmCodes[i]) {
			out[i] = r.Sentences("")
		}
	}
	return out
}
