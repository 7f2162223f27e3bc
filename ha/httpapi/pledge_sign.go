// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A signed pledge takes two requests:
//
//	GET   returns a challenge, which the handler accepts once and for a short time
//	POST  Authorization: Gausskit-HMAC CHALLENGE NONCE SIGNATURE
//	      The answer has Gausskit-Signature, which covers the request's signature.
//
// The challenge prevents the replay of a request, and the nonce prevents the replay of a response.
// The key combines the members' shared secret with the receiving member's claim. The claim is a
// random identifier of that member's data directory, which the primary knows from the store. The
// claim is not sent, so captured messages cannot be used to test guesses of the secret.
const (
	signedScheme    = "Gausskit-HMAC"
	signatureHeader = "Gausskit-Signature"
	challengeTTL    = 10 * time.Second
)

// pledgeChallenge is the response to the GET request that precedes a signed pledge request.
type pledgeChallenge struct {
	Challenge string `json:"challenge"`
}

// mac authenticates a list of fields.
func mac(key string, fields ...string) string {
	m := hmac.New(sha256.New, []byte(key))
	for _, field := range fields {
		m.Write(binary.BigEndian.AppendUint64(nil, uint64(len(field))))
		m.Write([]byte(field))
	}
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

func sameMAC(a, b string) bool { return hmac.Equal([]byte(a), []byte(b)) }

// signer signs the messages to and from one member.
type signer struct{ key string }

func newSigner(secret Secret, claim string) signer {
	return signer{mac(string(secret), "gausskit pledge key", claim)}
}

func (s signer) request(challenge, nonce string, body []byte) string {
	return mac(s.key, "request", challenge, nonce, string(body))
}

func (s signer) answer(requestSignature string, body []byte) string {
	return mac(s.key, "answer", requestSignature, string(body))
}

// challenges issues and redeems challenges. Only redeemed ones are stored, so a client
// without the secret cannot use up memory.
type challenges struct {
	key   string
	start time.Time

	mu   sync.Mutex
	used map[string]time.Time
}

func newChallenges() *challenges {
	return &challenges{key: rand.Text(), start: time.Now(), used: map[string]time.Time{}}
}

func (c *challenges) issue() string {
	at, unique := strconv.FormatInt(int64(time.Since(c.start)), 10), rand.Text()
	return at + "." + unique + "." + mac(c.key, at, unique)
}

// redeem reports whether a challenge was issued by this handler, has not expired, and has not been
// used before.
func (c *challenges) redeem(challenge string) bool {
	at, rest, _ := strings.Cut(challenge, ".")
	unique, signature, _ := strings.Cut(rest, ".")
	issued, err := strconv.ParseInt(at, 10, 64)
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if err != nil || !sameMAC(signature, mac(c.key, at, unique)) || now.Sub(c.start)-time.Duration(issued) > challengeTTL {
		return false
	}
	maps.DeleteFunc(c.used, func(_ string, when time.Time) bool { return now.Sub(when) > challengeTTL })
	if _, replayed := c.used[unique]; replayed {
		return false
	}
	c.used[unique] = now
	return true
}
