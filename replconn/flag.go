// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import "fmt"

// Flag is the value of iscascade or iscrossregion: unset, false or true. The server treats unset as
// false. This type distinguishes unset from false because gs_sdr searches for the literal text
// "iscrossregion=false" when it removes a disaster recovery relationship.
type Flag uint8

// The three states of a [Flag].
const (
	Unset Flag = iota
	False
	True
)

// FlagOf converts a bool to a Flag.
func FlagOf(b bool) Flag {
	if b {
		return True
	}
	return False
}

// Bool reports whether the flag is set to true.
func (f Flag) Bool() bool { return f == True }

// String returns "true", "false", or "" for Unset.
func (f Flag) String() string {
	switch f {
	case True:
		return "true"
	case False:
		return "false"
	}
	return ""
}

// SSLMode is the value of sslmode, a key that only the lite build of the server supports. The zero
// SSLMode means unset.
type SSLMode uint8

// These are the SSL modes that the server's ParseReplConnInfo function accepts. The server treats
// any other value as "prefer".
const (
	SSLUnset SSLMode = iota
	SSLDisable
	SSLAllow
	SSLPrefer
	SSLRequire
	SSLVerifyCA
	SSLVerifyFull
)

var sslModes = labels{ // read-only
	SSLDisable:    {code: "disable"},
	SSLAllow:      {code: "allow"},
	SSLPrefer:     {code: "prefer"},
	SSLRequire:    {code: "require"},
	SSLVerifyCA:   {code: "verify-ca"},
	SSLVerifyFull: {code: "verify-full"},
}

// ParseSSLMode parses one of the six modes, which must be in lower case.
func ParseSSLMode(s string) (SSLMode, error) {
	if m, ok := parseSSLMode(s); ok {
		return m, nil
	}
	return 0, fmt.Errorf("replconn: %q is not an sslmode (disable, allow, prefer, require, verify-ca, verify-full)", s)
}

func parseSSLMode(s string) (SSLMode, bool) {
	for i := range sslModes {
		if sslModes[i].code == s && s != "" {
			return SSLMode(i), true
		}
	}
	return 0, false
}

// String returns the mode as spelled in a setting, or "" for SSLUnset.
func (m SSLMode) String() string {
	if m == SSLUnset {
		return ""
	}
	return sslModes.code("SSLMode", uint8(m))
}
