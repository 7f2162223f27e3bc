// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"regexp"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// ClusterTLS configures the certificate that a member issues and renews for its database server and its HTTP server.
type ClusterTLS struct {
	// Authority is the PEM file with the certificate and the private key of the cluster's certificate
	// authority. `gausskit init` creates it.
	Authority string `json:"authority,omitempty" yaml:"authority,omitempty"`
	// CA is the PEM file with the certificates that members and clients trust, including that of the
	// authority. It holds no secret. Required with authority.
	CA string `json:"ca,omitempty" yaml:"ca,omitempty"`
	// Optional offers TLS without requiring it for replication and the API, while a running cluster turns
	// TLS on or off. Default false.
	Optional bool `json:"optional,omitempty" yaml:"optional,omitempty"`
	// Names are additional host names and IP addresses for the certificate, such as a load balancer's. It
	// always has the host of address, localhost and 127.0.0.1.
	Names []string `json:"names,omitempty" yaml:"names,omitempty"`
	// Lifetime is how long the member's certificate is valid, at least 1 min. It is renewed after two thirds
	// of that time. Unless this is set, a server with dcf_ssl gets ten years. Default 365d.
	Lifetime ha.Duration `json:"lifetime,omitempty" yaml:"lifetime,omitempty"`
}

// defaultLifetime renews a certificate before openGauss begins to warn about it (ssl_cert_notify_time).
const defaultLifetime = 365 * 24 * time.Hour

func (t *ClusterTLS) enabled() bool  { return t.Authority != "" }
func (t *ClusterTLS) required() bool { return t.enabled() && !t.Optional }

func (t *ClusterTLS) lifetime() time.Duration {
	return cmp.Or(time.Duration(t.Lifetime), defaultLifetime).Truncate(time.Second) // the precision of X.509
}

// issuedFile returns the file with the member's certificate and its key.
func (c *Config) issuedFile() string { return filepath.Join(c.runDir(), "tls-server.pem") }

// trustedFile returns the last usable copy of tls.ca. It is private, as the programs of openGauss demand.
func (c *Config) trustedFile() string { return filepath.Join(c.runDir(), "tls-ca.crt") }

// withDefaults returns the given values together with those defaults that they do not override.
func withDefaults(given, defaults map[string]string) map[string]string {
	maps.Copy(defaults, given)
	return defaults
}

// withTLSParameters adds the server parameters that the tls section implies.
func (c *Config) withTLSParameters(given map[string]string) map[string]string {
	if !c.TLS.enabled() || c.sharesStorage() { // see SharedConfig.CertFile
		return given
	}
	implied := map[string]string{"ssl": "on", "ssl_cert_file": c.issuedFile(), "ssl_key_file": c.issuedFile()}
	if c.encryptsGroup() {
		implied["ssl_cert_file"], implied["ssl_key_file"] = c.groupFile(), c.groupFile()
		implied["ssl_ca_file"] = c.trustedFile()
	}
	return withDefaults(given, implied)
}

// replicationParams returns replication.params with the values that the tls section implies.
func (c *Config) replicationParams() map[string]string {
	if !c.TLS.required() {
		return c.Replication.Params
	}
	return withDefaults(c.Replication.Params, map[string]string{"sslmode": "verify-full", "sslrootcert": c.trustedFile(), "require_auth": "!password"})
}

// issuesForHTTP reports whether the HTTP server uses the member's own certificate.
func (c *Config) issuesForHTTP() bool { return c.TLS.enabled() && c.HTTP.Cert == "" }

// servedHTTP returns the http section with the files that the tls section implies.
func (c *Config) servedHTTP() *HTTP {
	h := c.HTTP
	if c.issuesForHTTP() {
		h.Cert, h.Key = c.issuedFile(), c.issuedFile()
	}
	return &h
}

// requiresHTTPS reports whether the API refuses requests without TLS.
func (c *Config) requiresHTTPS() bool { return c.HTTP.Cert != "" || c.TLS.required() }

var certificateName = regexp.MustCompile(`^(\*\.)?[\w-]+(\.[\w-]+)*$`) // read-only

func (k *checker) clusterTLS() {
	c, t := k.c, &k.c.TLS
	hasOptions := t.Optional || len(t.Names) > 0 || t.Lifetime != 0
	if t.Authority+t.CA == "" && !hasOptions && !c.origin.has("tls") {
		return
	}
	for key, path := range map[string]string{"tls.authority": t.Authority, "tls.ca": t.CA} {
		k.add(path == "", key, missing)
		k.add(path != "" && !filepath.IsAbs(path), key, "%q: want an absolute path", path)
	}
	k.add(t.enabled() && t.CA == t.Authority, "tls.ca", "must not be the file with the authority's key, because clients get a copy of it")
	k.add(t.Lifetime != 0 && t.lifetime() < time.Minute, "tls.lifetime", "%v: want at least 1m", t.Lifetime)
	for i, name := range t.Names {
		k.add(net.ParseIP(name) == nil && !certificateName.MatchString(name),
			fmt.Sprintf("tls.names[%d]", i), "%q: want a host name or an IP address, without a port", name)
	}
	for name := range c.withTLSParameters(nil) {
		_, given := c.Server.Parameters[name]
		k.add(given, serverParameter+name, "cannot be combined with tls, which sets it; remove one of them")
	}
}
