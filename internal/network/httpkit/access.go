// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"fmt"
	"strings"
	"unicode"
)

// Access says which requests an [Admission] admits.
type Access struct {
	Clients  []Client
	OpenRead bool     // reading needs no authentication
	Hosts    []string // domain names accepted in the Host header of requests without a token
	// MemberPath is the only URL path allowed for clients that authenticate as cluster members.
	MemberPath string
	// Basic, if true, also allows a token to be sent as the password of HTTP basic authentication.
	Basic bool
}

// Client is a person or a program that may use an API. See httpapi.Client for the fields.
type Client struct {
	Name, Token, Certificate string
	ReadOnly, Member         bool
}

// MinToken is the minimum length of a token. Sixteen random characters cannot be guessed.
const MinToken = 16

// ValidToken reports whether a token is long enough, and can be sent in a header.
func ValidToken(t string) bool {
	return len(t) >= MinToken && !strings.ContainsFunc(t, func(r rune) bool { return r <= ' ' || r > '~' })
}

// Check validates the access settings and returns all errors found.
func (a *Access) Check() []error {
	var errs []error
	bad := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	names := map[string]int{}
	tokens := map[string]int{}
	certificates := map[string]int{}
	for i, client := range a.Clients {
		where := fmt.Sprintf("Clients[%d]", i)
		bad(client.Name == "", "%s.Name: missing", where)
		bad(len(client.Name) > 63 || strings.ContainsFunc(client.Name, unicode.IsControl),
			"%s.Name %q: want at most 63 bytes without control characters", where, client.Name)
		bad(client.Token == "" && client.Certificate == "", "%s: Token or Certificate is required", where)
		bad(client.Token != "" && !ValidToken(client.Token), "%s.Token: want %d visible ASCII characters or more", where, MinToken)
		same := func(of int, found bool, field string) {
			bad(found, "%s.%s: the same as that of Clients[%d]", where, field, of)
		}
		of, found := names[client.Name]
		same(of, found && client.Name != "", "Name")
		of, found = tokens[client.Token]
		same(of, found && client.Token != "", "Token")
		of, found = certificates[client.Certificate]
		same(of, found && client.Certificate != "", "Certificate")
		names[client.Name] = i
		tokens[client.Token] = i
		certificates[client.Certificate] = i
	}
	for i, host := range a.Hosts {
		bad(host == "" || strings.ContainsAny(host, ":/ *"), "Hosts[%d] %q: want a host name without a port", i, host)
	}
	return errs
}
