// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Method is an authentication method, named as in pg_hba.conf.
type Method string

// The authentication methods that Options.Methods may list.
const (
	MethodSHA256   Method = "sha256"        // openGauss's own password method
	MethodSM3      Method = "sm3"           // like sha256, with the SM3 hash
	MethodSCRAM    Method = "scram-sha-256" // PostgreSQL's method, handled by pgx
	MethodOAuth    Method = "oauth"         // PostgreSQL 18, handled by pgx
	MethodGSS      Method = "gss"           // Kerberos, handled by pgx
	MethodTrust    Method = "trust"         // no authentication
	MethodMD5      Method = "md5"           // weak: the stored hash is enough to log in
	MethodPassword Method = "password"      // weak: the password is sent in clear text
)

// Methods that a server may ask for and that are always refused.
const (
	MethodMD5SHA256 Method = "md5-sha256" // pg_hba.conf says md5 but the password is stored as sha256; openGauss's own client fails too
	MethodSHA256RFC Method = "sha256-rfc" // used only by the lite edition of openGauss
	MethodIAM       Method = "iam"        // used by a cloud service
)

// DefaultMethods returns the methods that are allowed if Options.Methods is nil: all except
// MethodMD5 and MethodPassword.
func DefaultMethods() []Method {
	return []Method{MethodSHA256, MethodSM3, MethodSCRAM, MethodOAuth, MethodGSS, MethodTrust}
}

// Limits and defaults for the hash iteration count. The first two constants are the minimum and the
// default of the server parameter auth_iteration_count.
const (
	DefaultMinIterations = 2048
	DefaultIterations    = 10_000
	DefaultMaxIterations = 1_000_000 // takes about a quarter of a second to compute
)

// Keys of connection strings that Configure reads and removes, so that they are
// not sent to the server as parameters.
const (
	keyMethods     = "gauss_auth"
	keyServerProof = "gauss_server_proof"
)

// Options specifies what a server may request from the client and what the client requires of the
// server. The zero value works with a default openGauss installation.
type Options struct {
	// Methods lists the methods that the server may choose from. Nil means DefaultMethods. To log
	// in to servers that still store MD5 passwords, add MethodMD5 and use TLS. The connection
	// string equivalent is gauss_auth=sha256,md5. libpq's require_auth=... is also supported.
	Methods []Method

	// ServerProof requires the server to prove first that it knows the password. openGauss does
	// that only in protocol 3.0, so the client uses 3.0 instead of 3.51. The server then does not
	// send the iteration count, so Iterations must equal the auth_iteration_count that was in
	// effect when the password was set. ServerProof is unnecessary if TLS verifies the server
	// (sslmode=verify-full). The connection string equivalent is gauss_server_proof=require.
	ServerProof bool

	// Iterations is the iteration count to use if the server sends none; default 10000. It is used
	// only with ServerProof.
	Iterations int

	// MinIterations and MaxIterations bound the count that a server may request; defaults 2048 and
	// 1000000. A lower count makes guessing cheap for an eavesdropper, and a higher one lets a fake
	// server waste the client's CPU time.
	MinIterations, MaxIterations int

	// NoKeyCache recomputes the slow hash for each connection. By default the derived keys are
	// cached in memory. They are sufficient to log in, but so is the password, which the
	// configuration already keeps in memory.
	NoKeyCache bool
}

// rules holds validated options.
type rules struct {
	allowed                      []Method
	serverProof                  bool
	iterations                   int
	minIterations, maxIterations int
}

// merge adds the options from the connection string to o.
func (o Options) merge(cfg *pgconn.Config) (Options, error) {
	text, inString := cfg.RuntimeParams[keyMethods]
	switch {
	case inString && o.Methods != nil:
		return o, fmt.Errorf("gausspgx: cannot set both the connection parameter %s and Options.Methods", keyMethods)
	case inString && cfg.RequireAuth != "":
		return o, fmt.Errorf("gausspgx: cannot set both the connection parameters %s and require_auth", keyMethods)
	case o.Methods != nil && cfg.RequireAuth != "":
		return o, errors.New("gausspgx: cannot set both the connection parameter require_auth and Options.Methods")
	case inString:
		o.Methods = []Method{}
		for name := range strings.SplitSeq(text, ",") {
			o.Methods = append(o.Methods, Method(strings.TrimSpace(name)))
		}
	case cfg.RequireAuth != "":
		o.Methods = fromRequireAuth(cfg.RequireAuth)
	}
	switch text, ok := cfg.RuntimeParams[keyServerProof]; {
	case !ok:
	case text == "require":
		o.ServerProof = true
	case text != "off":
		return o, fmt.Errorf("gausspgx: %s=%s: want require or off", keyServerProof, text)
	}
	return o, nil
}

// fromRequireAuth converts the value of libpq's require_auth parameter, which pgx has already
// validated. That parameter cannot name openGauss's own methods, so they are excluded whenever it
// lists the allowed methods explicitly.
func fromRequireAuth(list string) []Method {
	var named []Method
	negative := false
	for name := range strings.SplitSeq(list, ",") {
		name, not := strings.CutPrefix(strings.TrimSpace(name), "!")
		negative = negative || not
		if name == "none" {
			name = string(MethodTrust)
		}
		named = append(named, Method(name))
	}
	if negative {
		return slices.DeleteFunc(DefaultMethods(), func(m Method) bool { return slices.Contains(named, m) })
	}
	return named
}

// check validates the options and converts them to rules. The error lists every invalid option.
func (o Options) check() (rules, error) {
	r := rules{allowed: slices.Clone(o.Methods), serverProof: o.ServerProof,
		minIterations: o.MinIterations, maxIterations: o.MaxIterations, iterations: o.Iterations}
	var problems []error
	if o.Methods == nil {
		r.allowed = DefaultMethods()
	} else if len(o.Methods) == 0 {
		problems = append(problems, errors.New("gausspgx: Options.Methods is empty, so no login could succeed; use nil for the default"))
	}
	for _, m := range r.allowed {
		switch m {
		case MethodSHA256, MethodSM3, MethodSCRAM, MethodOAuth, MethodGSS, MethodTrust, MethodMD5, MethodPassword:
		default:
			problems = append(problems, fmt.Errorf("gausspgx: method %q: want sha256, sm3, scram-sha-256, oauth, gss, trust, md5 or password", m))
		}
	}
	for _, f := range []struct {
		name  string
		value *int
		def   int
	}{
		{"MinIterations", &r.minIterations, DefaultMinIterations},
		{"MaxIterations", &r.maxIterations, max(DefaultMaxIterations, o.MinIterations)},
		{"Iterations", &r.iterations, max(DefaultIterations, o.MinIterations)},
	} {
		if *f.value < 0 {
			problems = append(problems, fmt.Errorf("gausspgx: Options.%s is %d: want a positive number, or 0 for the default of %d", f.name, *f.value, f.def))
		}
		if *f.value == 0 {
			*f.value = f.def
		}
	}
	if r.minIterations > r.maxIterations {
		problems = append(problems, fmt.Errorf("gausspgx: Options.MinIterations is %d, above MaxIterations (%d)", r.minIterations, r.maxIterations))
	} else if o.Iterations >= 0 && (r.iterations < r.minIterations || r.iterations > r.maxIterations) {
		problems = append(problems,
			fmt.Errorf("gausspgx: Options.Iterations is %d: want a value between MinIterations (%d) and MaxIterations (%d)",
				r.iterations, r.minIterations, r.maxIterations))
	}
	return r, errors.Join(problems...)
}

// minor returns the minor version of protocol 3 that these rules use.
func (r *rules) minor() int {
	if r.serverProof {
		return plainMinor
	}
	return ownMinor
}
