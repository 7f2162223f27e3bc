// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

// tlsParams returns the parameters for TCP connections to a member.
func (c *Config) tlsParams() pgformat.Conninfo {
	params := pgformat.Conninfo{}
	if c.RootCert != "" {
		params["sslmode"], params["sslrootcert"] = "verify-full", c.RootCert
	}
	maps.Copy(params, c.TLSParams)
	return params
}

// tlsVariables returns tlsParams as the environment of the WAL receiver and the tools. They compare a host only
// with the common name of a certificate, and some connect to localhost, so they do not check the name.
func (c *Config) tlsVariables() (variables []string) {
	params := c.tlsParams()
	if params["sslmode"] == "verify-full" {
		params["sslmode"] = "verify-ca"
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		variables = append(variables, "PG"+strings.ToUpper(name)+"="+params[name])
	}
	return variables
}

func (c Config) validateTLSParams(v *problems) {
	const field = "TLSParams"
	modes := []string{"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}
	for _, name := range slices.Sorted(maps.Keys(c.TLSParams)) {
		switch value := c.TLSParams[name]; name {
		case "sslmode":
			if !slices.Contains(modes, value) {
				v.add(field, "sslmode = %q: want %s", value, strings.Join(modes, ", "))
			}
		case "sslrootcert", "sslcert", "sslkey":
			if !filepath.IsAbs(value) {
				v.add(field, "%s = %q: want an absolute path", name, value)
			}
		default:
			v.add(field, "%s: only sslmode, sslrootcert, sslcert and sslkey can be used with openGauss, because %s", name, unsupported.OtherParams)
		}
	}
	params := c.tlsParams()
	if strings.HasPrefix(params["sslmode"], "verify-") && params["sslrootcert"] == "" {
		v.add(field, "sslmode = %s needs sslrootcert", params["sslmode"])
	}
	if (params["sslcert"] == "") != (params["sslkey"] == "") {
		v.add(field, "want sslcert and sslkey, or neither")
	}
}
