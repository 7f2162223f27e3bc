// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/hostcache"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// Members sends fail-safe requests to the other managers over HTTP. Use it as a node's
// [ha.Config].Pledges. A manager's address is the URL of its handler without a path, such as
// "https://10.0.0.2:8008". Each handler needs a Member client with the same token, or with the name
// in the TLS client certificate.
//
// Requests and responses are signed with the token, which is not sent. A handler that cannot sign,
// such as one of an older release, is contacted only over TLS with a verified certificate;
// otherwise AskPledge fails.
type Members struct {
	token, key Secret
	secure     *tls.Config
	hosts      *hostcache.Cache
}

// AskMembers returns a Members that authenticates with token, which may be empty. The secure
// argument configures TLS. If it is nil, the system's CAs are used and no client certificate is
// sent.
func AskMembers(token Secret, secure *tls.Config) *Members {
	return &Members{token: token, key: token, secure: secure, hosts: new(hostcache.Cache)}
}

// SignedWith returns a copy that signs with key instead of the token; see [Client].PledgeKey.
func (m *Members) SignedWith(key Secret) *Members {
	return &Members{token: m.token, key: key, secure: m.secure, hosts: m.hosts}
}

var _ ha.PledgeAsker = (*Members)(nil)

// AskPledge requests a fail-safe pledge from the manager at q.Address.
func (m *Members) AskPledge(ctx context.Context, q ha.PledgeRequest) (ha.PledgeAnswer, error) {
	// An idle connection may be dead, and detecting that would take too long, so each call opens a new
	// one.
	transport := &http.Transport{TLSClientConfig: m.secure, TLSHandshakeTimeout: 5 * time.Second}
	if m.hosts != nil {
		transport.DialContext = m.hosts.Dial
	}
	defer transport.CloseIdleConnections()
	call := pledgeCall{transport, q.Address}
	if m.key != "" {
		var c pledgeChallenge
		_, text, err := call.send(ctx, http.MethodGet, "", nil)
		var rejected *rejection
		switch {
		case err == nil && json.Unmarshal(text, &c) == nil && c.Challenge != "":
			return call.askSigned(ctx, newSigner(m.key, q.Claim), c.Challenge, q)
		case err != nil && !(errors.As(err, &rejected) && rejected.unsupported()):
			return ha.PledgeAnswer{}, err
		}
	}
	switch {
	case m.verifies(q.Address):
		return call.askUnsigned(ctx, m.token, q)
	case m.key == "":
		return ha.PledgeAnswer{}, fmt.Errorf("cannot authenticate the manager at %s without a token or TLS", q.Address)
	}
	return ha.PledgeAnswer{}, fmt.Errorf("the manager at %s does not sign its answers: upgrade it, or use TLS", q.Address)
}

// verifies reports whether TLS authenticates the server at an address.
func (m *Members) verifies(address string) bool {
	s := m.secure
	unverified := s != nil && s.InsecureSkipVerify && s.VerifyConnection == nil && s.VerifyPeerCertificate == nil
	return strings.HasPrefix(address, "https://") && !unverified
}

// pledgeCall is the HTTP connection for one call of AskPledge. It does not follow redirects.
type pledgeCall struct {
	transport http.RoundTripper
	address   string
}

func (c pledgeCall) askSigned(ctx context.Context, s signer, challenge string, q ha.PledgeRequest) (a ha.PledgeAnswer, err error) {
	q.Claim = "" // the claim is not sent, because it is part of the signing key
	body, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	nonce := rand.Text()
	signature := s.request(challenge, nonce, body)
	header, text, err := c.send(ctx, http.MethodPost, strings.Join([]string{signedScheme, challenge, nonce, signature}, " "), body)
	if err != nil {
		return a, err
	}
	if !sameMAC(header.Get(signatureHeader), s.answer(signature, text)) {
		return a, fmt.Errorf("the answer from %s has no valid signature", c.address)
	}
	err = json.Unmarshal(text, &a)
	return a, err
}

func (c pledgeCall) askUnsigned(ctx context.Context, token Secret, q ha.PledgeRequest) (a ha.PledgeAnswer, err error) {
	body, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	authorization := ""
	if token != "" {
		authorization = "Bearer " + string(token)
	}
	_, text, err := c.send(ctx, http.MethodPost, authorization, body)
	if err == nil {
		err = json.Unmarshal(text, &a)
	}
	return a, err
}

// send sends a request and returns the response's header and body. Any status other than 200 is an
// error.
func (c pledgeCall) send(ctx context.Context, method, authorization string, body []byte) (http.Header, []byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, c.address+pledgePath, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if authorization != "" {
		r.Header.Set("Authorization", authorization)
	}
	w, err := c.transport.RoundTrip(r)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot reach the manager at %s: %w", c.address, err)
	}
	defer w.Body.Close()
	text, err := io.ReadAll(io.LimitReader(w.Body, httpkit.MaxBody))
	if err != nil || w.StatusCode == http.StatusOK {
		return w.Header, text, err
	}
	var output Error
	if json.Unmarshal(text, &output) != nil || output.Message == "" {
		output.Message = fmt.Sprintf("%s answers with %s", c.address, w.Status)
	}
	return nil, nil, &rejection{w.StatusCode, output.Message}
}

// rejection is an answer with a status other than 200.
type rejection struct {
	status  int
	message string
}

// Error returns the handler's message.
func (r *rejection) Error() string { return r.message }

// unsupported reports whether the handler, or a proxy in front of it, does not offer the route.
func (r *rejection) unsupported() bool {
	return r.status >= http.StatusBadRequest && r.status <= http.StatusMethodNotAllowed
}
