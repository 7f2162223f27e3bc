// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
)

// Authentication request codes, the first number in an 'R' message (AUTH_REQ_... in
// src/include/libpq/pqcomm.h of openGauss). Codes 10 to 12 have different meanings in PostgreSQL 10
// and later.
const (
	codeOK        = 0
	codePassword  = 3
	codeMD5       = 5
	codeGSS       = 7
	codeSHA256    = 10 // in PostgreSQL, this code means AuthenticationSASL
	codeMD5SHA256 = 11 // in PostgreSQL, this code means AuthenticationSASLContinue
	codeSHA256RFC = 12 // in PostgreSQL, this code means AuthenticationSASLFinal
	codeSM3       = 13
	codeIAM       = 14
)

// Password storage methods. The server sends the method after authentication code 10 or 13
// (PASSWORD_... in src/include/libpq/crypt.h).
const (
	storedMD5    = 1
	storedSHA256 = 2
	storedSM3    = 3
)

// The minor versions of protocol 3 that openGauss uses. A challenge includes an iteration count
// only in versions above gaussMinor (PG_PROTOCOL_GAUSS_BASE), and the server's signature only in
// versions below gaussMinor.
const (
	plainMinor = 0
	gaussMinor = 50
	ownMinor   = 51 // used by openGauss's own clients
)

// challenge is a decoded authentication request.
type challenge struct {
	method     Method
	md5Salt    [4]byte         // MD5
	salt       [saltSize]byte  // SHA256, SM3
	token      [tokenSize]byte // SHA256, SM3
	iterations int             // iteration count for SHA256 and SM3; 0 if the server does not send it
	signed     bool            // true if the signature field holds the server's proof
	signature  [keySize]byte
	mechanisms []string // the mechanisms that the server offers, for SCRAM and OAuth
}

// parseChallenge decodes the body of an authentication ('R') message for the given minor protocol
// version. Code 10 is ambiguous: it is a SASL request if a mechanism name follows, and a SHA256
// request if a number below 256 follows. The body must have exactly the expected length.
func parseChallenge(body []byte, minor int) (challenge, error) {
	if len(body) < 4 {
		return challenge{}, &ChallengeError{Problem: fmt.Sprintf("authentication request of %d bytes, want at least 4", len(body))}
	}
	code, rest := binary.BigEndian.Uint32(body), body[4:]
	switch code {
	case codeOK:
		return exact(MethodTrust, rest)
	case codePassword:
		return exact(MethodPassword, rest)
	case codeMD5:
		c := challenge{method: MethodMD5}
		if len(rest) != len(c.md5Salt) {
			return challenge{}, lengthError(MethodMD5, len(rest), len(c.md5Salt))
		}
		copy(c.md5Salt[:], rest)
		return c, nil
	case codeGSS:
		return exact(MethodGSS, rest)
	case codeSHA256:
		if len(rest) < 4 || binary.BigEndian.Uint32(rest) > math.MaxUint8 {
			return parseSASL(rest)
		}
		return parseSalted(MethodSHA256, storedSHA256, rest, minor)
	case codeMD5SHA256:
		return challenge{method: MethodMD5SHA256}, nil
	case codeSHA256RFC:
		return challenge{method: MethodSHA256RFC}, nil
	case codeSM3:
		return parseSalted(MethodSM3, storedSM3, rest, minor)
	case codeIAM:
		return challenge{method: MethodIAM}, nil
	}
	return challenge{}, &ChallengeError{Problem: fmt.Sprintf("authentication request with unknown code %d", code)}
}

// exact parses a request that consists only of its code.
func exact(method Method, rest []byte) (challenge, error) {
	if len(rest) != 0 {
		return challenge{}, lengthError(method, len(rest), 0)
	}
	return challenge{method: method}, nil
}

func lengthError(method Method, got, want int) error {
	return &ChallengeError{Method: method, Problem: fmt.Sprintf("the authentication request has %d bytes after the code, want %d", got, want)}
}

// parseSalted parses the password storage method, salt and token, and the fields that depend on the
// minor protocol version (sendAuthRequest in src/common/backend/libpq/auth.cpp).
func parseSalted(method Method, stored uint32, rest []byte, minor int) (challenge, error) {
	if len(rest) < 4 {
		return challenge{}, lengthError(method, len(rest), 4)
	}
	switch got := binary.BigEndian.Uint32(rest); {
	case got == stored:
	case method == MethodSHA256 && got == storedMD5:
		return challenge{}, &ChallengeError{Method: method,
			Problem: "the stored password is MD5 in the form of old releases, which is not supported: " + adviceSHA256}
	default:
		return challenge{}, &ChallengeError{Method: method, Problem: fmt.Sprintf("the stored method is %d, want %d", got, stored)}
	}
	rest = rest[4:]
	want := 2*saltSize + 2*tokenSize
	switch {
	case minor < gaussMinor:
		want += 2 * keySize
	case minor > gaussMinor:
		want += 4
	}
	if len(rest) != want {
		return challenge{}, lengthError(method, 4+len(rest), 4+want)
	}
	c := challenge{method: method}
	rest, ok1 := takeHex(c.salt[:], rest)
	rest, ok2 := takeHex(c.token[:], rest)
	if !ok1 || !ok2 {
		return challenge{}, &ChallengeError{Method: method, Problem: "salt or token is not hexadecimal"}
	}
	switch {
	case minor < gaussMinor:
		_, c.signed = takeHex(c.signature[:], rest)
		if !c.signed {
			return challenge{}, &ChallengeError{Method: method, Problem: "the server's signature is not hexadecimal"}
		}
	case minor > gaussMinor:
		n := binary.BigEndian.Uint32(rest)
		if n == 0 || n > math.MaxInt32 {
			return challenge{}, &ChallengeError{Method: method, Problem: fmt.Sprintf("iteration count %d, want 1 to %d", n, math.MaxInt32)}
		}
		c.iterations = int(n)
	}
	return c, nil
}

// takeHex fills dst from hexadecimal digits and returns what follows them.
func takeHex(dst, src []byte) (rest []byte, ok bool) {
	n := 2 * len(dst)
	_, err := hex.Decode(dst, src[:n])
	return src[n:], err == nil
}

// parseSASL parses NUL-terminated mechanism names followed by a final NUL.
func parseSASL(rest []byte) (challenge, error) {
	text, ok := strings.CutSuffix(string(rest), "\x00\x00")
	if !ok || text == "" {
		return challenge{}, &ChallengeError{Method: MethodSCRAM, Problem: "the list of SASL mechanisms is empty or unterminated"}
	}
	return challenge{method: MethodSCRAM, mechanisms: strings.Split(text, "\x00")}, nil
}
