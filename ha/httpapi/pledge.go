// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/httpkit"
	"go.uber.org/zap"
)

// pledgePath is the path for fail-safe requests between managers.
const pledgePath = "/api/v1/member/pledge"

// signingKey is the secret that a client signs pledge requests with, or empty.
func (c *Client) signingKey() Secret {
	if !c.Member {
		return ""
	}
	return cmp.Or(c.PledgeKey, c.Token)
}

// serveChallenge returns the challenge that a client needs to sign a pledge request. Like a health
// check, it requires no authentication.
func (h *Handler) serveChallenge(w http.ResponseWriter, _ *http.Request) {
	if h.cfg.Node == nil || !slices.ContainsFunc(h.cfg.Clients, func(c Client) bool { return c.signingKey() != "" }) {
		writeError(w, problem(CodeNotFound, "send the request to a member", "this handler accepts no signed pledge requests"))
		return
	}
	httpkit.WriteJSON(w, http.StatusOK, pledgeChallenge{h.challenges.issue()})
}

// servePledge answers a fail-safe request. The request must be signed, or authenticated like any
// other API request.
func (h *Handler) servePledge(w http.ResponseWriter, r *http.Request) {
	if !strings.HasPrefix(r.Header.Get("Authorization"), signedScheme+" ") {
		h.serveAPI(route{serve: h.postPledge, changes: true})(w, r)
		return
	}
	if err := h.serveSignedPledge(w, r); err != nil {
		if h.admission.MayLogDenial() {
			h.log.Warn("rejected a fail-safe request", zap.String("from", r.RemoteAddr), zap.Error(err))
		}
		writeError(w, err)
	}
}

func (h *Handler) serveSignedPledge(w http.ResponseWriter, r *http.Request) error {
	if err := httpkit.CheckQuery(r); err != nil {
		return err
	}
	words := strings.Fields(r.Header.Get("Authorization"))
	if len(words) != 4 || h.cfg.Node == nil {
		return problem(CodeUnauthorized, "send the challenge, a nonce and the signature to a member's handler", "cannot verify the signed request")
	}
	challenge := words[1]
	nonce := words[2]
	signature := words[3]
	body, err := httpkit.ReadBytes(w, r)
	if err != nil {
		return err
	}
	claim := h.cfg.Node.Claim()
	client := slices.IndexFunc(h.cfg.Clients, func(c Client) bool {
		return c.signingKey() != "" && sameMAC(signature, newSigner(c.signingKey(), claim).request(challenge, nonce, body))
	})
	if client < 0 {
		return problem(CodeUnauthorized, "give all members the same replication password",
			"invalid signature: the members have different secrets, or the request is for another data directory")
	}
	if !h.challenges.redeem(challenge) {
		return problem(CodeUnauthorized, "get a new challenge", "the challenge has expired or was already used")
	}
	var q ha.PledgeRequest
	if err := httpkit.DecodeJSON(body, &q, false); err != nil { // a newer release may send more fields
		return err
	}
	q.Claim = claim // the signature proves that the request is for this data directory
	a, err := h.pledge(r.Context(), q)
	if err != nil {
		return err
	}
	answer, err := json.Marshal(a)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set(signatureHeader, newSigner(h.cfg.Clients[client].signingKey(), claim).answer(signature, answer))
	_, _ = w.Write(answer) // fails only if the client has disconnected
	return nil
}

// postPledge handles an unsigned pledge request. The calling manager authenticates with its
// certificate or, if it runs an older release, with its token.
func (h *Handler) postPledge(w http.ResponseWriter, r *http.Request, c caller) (any, error) {
	if !c.Member {
		return nil, problem(CodeForbidden, "only the managers of other members may use this path", "client %s is not a member", c.Name)
	}
	if h.cfg.Node == nil {
		return nil, problem(CodeNotFound, "send the request to a member", "this server does not run a member")
	}
	var q ha.PledgeRequest
	if err := httpkit.ReadJSON(w, r, &q, false); err != nil { // a newer release may send more fields
		return nil, err
	}
	if r.TLS == nil {
		h.unsignedWarning.Do(func() {
			h.log.Warn("another manager sent an unsigned fail-safe request without TLS, so it cannot verify the response; upgrade that manager",
				zap.String("from", r.RemoteAddr))
		})
	}
	return h.pledge(r.Context(), q)
}

func (h *Handler) pledge(ctx context.Context, q ha.PledgeRequest) (ha.PledgeAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	a, err := h.cfg.Node.Pledge(ctx, q)
	if err != nil {
		return a, problem(CodeUnavailable, "try again", "%v", err)
	}
	return a, nil
}
