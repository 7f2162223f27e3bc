// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import "fmt"

// Patterns are those of all requests that the handler knows.
func (h *Handler) Patterns() []string { return h.patterns }

// Limits of a server and its streams.
const (
	MaxListeners  = maxListeners
	MaxPerAddress = maxPerAddress
)

// StatusOf is the HTTP status of a code.
func StatusOf(c Code) int { return statusOf(c) }

// Codes are all that an [Error] can have.
func Codes() []Code {
	return []Code{
		CodeInvalid, CodeUnauthorized, CodeForbidden, CodeNotFound, CodeMethod, CodeRefused, CodeStale, CodeTooLarge, CodeMediaType, CodeTooMany,
		CodeFailed, CodeUnavailable,
	}
}

// LimitTexts are the limits as a page has them.
func LimitTexts() []string {
	return []string{
		fmt.Sprintf("%d in total, %d per address", maxConnections, maxPerAddress),
		fmt.Sprintf("a burst of %d, then %d per second; %d concurrent requests, %d streams", requestBurst, requestRate, maxBusy, maxListeners),
		fmt.Sprintf("%.0f s for the header, %.0f s for a body, %.0f s for the client to read a response", headerLimit.Seconds(), bodyLimit.Seconds(), answerLimit.Seconds()),
		fmt.Sprintf("%d KiB of header, %d KiB of body", maxHeaderBytes>>10, maxBody>>10),
	}
}

// PledgeChallenge is the answer that starts a signed pledge.
type PledgeChallenge = pledgeChallenge

// SignedRequest returns the Authorization header of a signed pledge request.
func SignedRequest(key Secret, claim, challenge, body string) string {
	return signedScheme + " " + challenge + " nonce " + newSigner(key, claim).request(challenge, "nonce", []byte(body))
}
