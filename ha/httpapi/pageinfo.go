// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"net/http"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// PageInfo is the response of /api/v1/page. It tells a user interface what to offer to the caller.
type PageInfo struct {
	Client string `json:"client,omitempty"` // the caller's name; empty without credentials
	// ReadOnly is true if the caller may not start operations. For a caller without credentials, it
	// is true if no configured client may start them.
	ReadOnly bool `json:"readOnly"`
	// Reasons maps reason codes to readable descriptions. A status or plan uses these codes to say
	// why a member cannot become primary.
	Reasons map[string]string `json:"reasons"`
}

func (h *Handler) getPageInfo(_ http.ResponseWriter, _ *http.Request, c caller) (any, error) {
	info := PageInfo{Client: c.Name, ReadOnly: !c.MayChange, Reasons: map[string]string{}}
	if c.Name == "" {
		info.ReadOnly = !slices.ContainsFunc(h.cfg.Clients, func(c Client) bool { return !c.ReadOnly && !c.Member })
	}
	for r := ha.ReasonChosen; ; r++ {
		name, err := r.MarshalText()
		if err != nil { // r is past the last reason
			return info, nil
		}
		info.Reasons[string(name)] = r.Description()
	}
}
