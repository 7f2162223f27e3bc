// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import "strings"

// TLS configures TLS for the driver's own login. It is ignored if the option files have TLS options.
type TLS struct {
	// CA is the file with the authorities that sign the servers' certificates. Default: the system's.
	CA string `json:"ca,omitempty"`
	// Cert is the file with the client's certificate.
	Cert string `json:"cert,omitempty"`
	// Key is the file with the client's private key. Default: the file of cert.
	Key string `json:"key,omitempty"`
	// SkipVerify accepts any certificate from a server. Default false.
	SkipVerify bool `json:"skipVerify,omitempty"`
	// Optional connects without TLS if a server lacks it or its certificate is rejected. Default false.
	Optional bool `json:"optional,omitempty"`
}

// addTo adds the equivalent options to o, and reports whether TLS is optional despite them.
func (t TLS) addTo(o options) (optional bool) {
	for name := range o {
		if strings.HasPrefix(name, "ssl") {
			return false
		}
	}
	if t == (TLS{}) {
		return false
	}
	o["ssl-ca"] = t.CA
	o["ssl-cert"] = t.Cert
	o["ssl-key"] = t.Key
	o["ssl-mode"] = "VERIFY_IDENTITY"
	if t.SkipVerify {
		o["ssl-mode"] = "REQUIRED"
	}
	return t.Optional
}
