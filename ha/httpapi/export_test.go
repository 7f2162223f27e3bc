// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// Patterns returns the patterns of all registered routes.
func (h *Handler) Patterns() []string { return h.patterns }

// These are the limits of a server and its streams.
const (
	MaxListeners  = httpkit.MaxStreams
	MaxPerAddress = httpkit.MaxPerAddress
)

// StatusOf returns the HTTP status for a code.
func StatusOf(c Code) int { return httpkit.StatusOf(httpkit.Code(c)) }

// Codes returns all codes that an [Error] can have.
func Codes() []Code {
	return []Code{
		CodeInvalid, CodeUnauthorized, CodeForbidden, CodeNotFound, CodeMethod, CodeRefused, CodeStale, CodeTooLarge, CodeMediaType, CodeTooMany,
		CodeFailed, CodeUnavailable,
	}
}

// LimitTexts returns the limits as they appear in the documentation.
func LimitTexts() []string {
	return []string{
		fmt.Sprintf("%d in total, %d per address", httpkit.MaxConnections, httpkit.MaxPerAddress),
		fmt.Sprintf("a burst of %d, then %d per second; %d concurrent requests, %d streams", httpkit.RequestBurst, httpkit.RequestRate, httpkit.MaxBusy, httpkit.MaxStreams),
		fmt.Sprintf("%.0f s for the header, %.0f s for a body, %.0f s for the client to read a response", httpkit.HeaderTimeout.Seconds(), httpkit.BodyTimeout.Seconds(), httpkit.WriteTimeout.Seconds()),
		fmt.Sprintf("%d KiB of header, %d KiB of body", httpkit.MaxHeaderBytes>>10, httpkit.MaxBody>>10),
	}
}

// PledgeChallenge is the response that starts a signed pledge.
type PledgeChallenge = pledgeChallenge

// SignedRequest returns the Authorization header of a signed pledge request.
func SignedRequest(key Secret, claim, challenge, body string) string {
	return signedScheme + " " + challenge + " nonce " + newSigner(key, claim).request(challenge, "nonce", []byte(body))
}
