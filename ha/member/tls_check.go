// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/guc"
)

// tlsCheck finds out whether the tls section works with this member's files and the running servers.
type tlsCheck struct {
	name     ha.MemberID
	tls      ClusterTLS
	rootCert string // replication.params.sslrootcert
	shared   bool   // the manager does not write the server's configuration
	issuer   issuer
	host     localHost
	status   statusReader
}

func (c *Config) tlsCheck() tlsCheck {
	return tlsCheck{
		name: c.Name, tls: c.TLS, rootCert: c.Replication.Params["sslrootcert"], shared: c.sharesStorage(),
		issuer: c.issuer(), host: c.host(), status: c.statusReader(),
	}
}

// obstacle returns a problem if a start with the tls section would stop replication.
func (k tlsCheck) obstacle(ctx context.Context) *Problem {
	return cmp.Or(k.distrustsAuthority(), k.replacesOwnCertificate(), k.skippedOptional(ctx))
}

// replacesOwnCertificate returns a problem if an instance on shared storage has a certificate of its own, which
// its clients and the other instances may verify.
func (k tlsCheck) replacesOwnCertificate() *Problem {
	if !k.tls.enabled() || !k.shared {
		return nil
	}
	path := filepath.Join(k.host.dataDir, "postgresql.conf")
	file, _ := conf.Load(path) // the engine reports an unreadable file
	if file == nil {
		return nil
	}
	ssl, _ := file.Get("ssl")
	if on, _ := guc.Bool(ssl.Value); !on {
		return nil
	}
	return k.host.origin.problem("tls", "cannot be combined with ssl = on in %s, whose certificate it would replace; remove one of them", path)
}

// distrustsAuthority returns a problem if replication.params overrides tls.ca with a file that lacks the cluster's authority.
func (k tlsCheck) distrustsAuthority() *Problem {
	given := k.rootCert
	if !k.tls.enabled() || given == "" {
		return nil
	}
	path := given
	if !filepath.IsAbs(path) {
		path = filepath.Join(k.host.dataDir, path)
	}
	roots, err := readPEM(path)
	issued, _, problem := k.issuer.next(time.Now())
	unknown := problem != nil || (err != nil && given != "system") // an unreadable file is reported where it is used
	if unknown || issued.Validate(roots.Cert, time.Now()) == nil {
		return nil
	}
	return k.host.origin.problem("replication.params.sslrootcert", "%s lacks the cluster's authority, so replication would stop; "+
		"on all members, name a file that also has the content of %s", given, k.tls.CA)
}

// skippedOptional returns a problem if the member would require TLS although its running server has none.
// The other members then have none either, so replication would stop.
func (k tlsCheck) skippedOptional(ctx context.Context) *Problem {
	if !k.tls.required() || !k.host.mayRunServer() {
		return nil
	}
	if _, err := serverChain(ctx, k.host.address); !errors.Is(err, errNoTLS) {
		return nil
	}
	if k.shared {
		return k.host.origin.problem("tls", "the running server has no TLS yet; run gausskit stop first, as in docs/deploy/security.md#dcf-and-shared-storage")
	}
	return k.host.origin.problem("tls", "the running server has no TLS yet, so requiring it would stop replication; "+
		"first set tls.optional on all members, as in docs/deploy/security.md#turn-on-tls-in-a-running-cluster")
}

// TLSWarnings reports why the tls section would not work: the member cannot issue a certificate, or could not
// verify the server of another member. It contacts the store and those servers if this member's server is running.
func (c *Config) TLSWarnings(ctx context.Context) []*Problem {
	if !c.TLS.enabled() || c.Witness {
		return nil
	}
	return c.tlsCheck().warnings(ctx)
}

func (k tlsCheck) warnings(ctx context.Context) []*Problem {
	_, trusted, problem := k.issuer.next(time.Now())
	if problem != nil {
		return []*Problem{problem}
	}
	if !k.host.mayRunServer() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	status, _ := k.status.read(ctx) // a check does not require the store
	found := make([]*Problem, len(status.Members))
	var probes sync.WaitGroup
	for i, m := range status.Members {
		probes.Go(func() {
			switch err := verifyServer(ctx, m.Status.Address, trusted); {
			case err == nil || m.Name == k.name:
			case !errors.Is(err, errNoTLS):
				found[i] = k.host.origin.problem("tls.ca", "cannot verify the server of %s; all members need the same authority: %v", m.Name, err)
			case k.tls.required():
				found[i] = k.host.origin.problem("tls",
					"the server of %s has no TLS, so this member cannot replicate from it; keep tls.optional until it has", m.Name)
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(found, func(p *Problem) bool { return p == nil })
}

// verifyServer checks the certificate of a database server. An unreachable server is no error.
func verifyServer(ctx context.Context, address string, trusted []byte) error {
	chain, err := serverChain(ctx, address)
	if errors.Is(err, errNoTLS) {
		return err
	} else if len(chain) == 0 {
		return nil
	}
	opts := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	opts.DNSName, _ = splitAddress(address)
	opts.Roots.AppendCertsFromPEM(trusted)
	for _, cert := range chain[1:] {
		opts.Intermediates.AddCert(cert)
	}
	_, err = chain[0].Verify(opts)
	return err
}
