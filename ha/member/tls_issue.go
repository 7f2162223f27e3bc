// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	certs "github.com/gausskit/gausskit/internal/network/certificate"
)

// readPEM reads the certificates and the key in a file, in any encoding that an editor may have saved.
func readPEM(path string) (certs.Pair, error) {
	raw, err := readSecretFile(path, maxPEM)
	if err != nil {
		return certs.Pair{}, err
	}
	text, err := configfile.Decode(raw)
	if err != nil {
		return certs.Pair{}, fmt.Errorf("%s: %w", path, err)
	}
	return certs.Split([]byte(text)), nil
}

func readAuthority(path string) (certs.Pair, error) {
	authority, err := readPEM(path)
	if errors.Is(err, fs.ErrPermission) {
		return authority, fmt.Errorf("%w; after copying the file, run gausskit init --secrets-only as root", err)
	} else if err != nil {
		return authority, err
	}
	if err := authority.CanIssue(); err != nil {
		return authority, fmt.Errorf("%s: %w", path, err)
	}
	return authority, nil
}

// certificateNames returns the names under which clients reach this member. Those that use a proxy on
// their own host connect to the loopback address.
func (c *Config) certificateNames() (names []string) {
	host, _ := splitAddress(c.Address)
	manager, _ := splitAddress(c.HTTP.Listen)
	for _, name := range append([]string{host, manager, "localhost", "127.0.0.1"}, c.TLS.Names...) {
		if name != "" && !net.ParseIP(name).IsUnspecified() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// issuer keeps the member's certificate and its copy of tls.ca in the run directory.
type issuer struct {
	tls         ClusterTLS
	names       []string
	dir         string
	issuedFile  string
	trustedFile string
	groupFile   string // empty without DCF
	dataDir     string
	account     func() (engine.Account, error) // the owner of the files
	origin      *origin
	doubt       *clocks.Verdict // nil if the clock is trusted
}

func (c *Config) issuer() issuer {
	return issuer{
		tls: c.TLS, names: c.certificateNames(), account: c.host().account, origin: c.origin,
		dir: c.runDir(), issuedFile: c.issuedFile(), trustedFile: c.trustedFile(), groupFile: c.groupFile(), dataDir: c.DataDir,
	}
}

// judged returns an issuer that renews only if the verdict allows it.
func (i issuer) judged(v clocks.Verdict) issuer {
	if !v.MayExpire() {
		i.doubt = &v
	}
	return i
}

// checkClock returns an error if the time is outside the authority's validity, as after a boot with a dead clock battery.
func (i issuer) checkClock(now time.Time) error {
	authority, _ := readPEM(i.tls.Authority) // next reports an error
	switch from, until := authority.Validity(); {
	case now.Before(from):
		return fmt.Errorf("this host's clock shows %s, but the authority in %s is valid only from %s; set the clock",
			now.UTC().Format(time.RFC3339), i.tls.Authority, from.UTC().Format(time.RFC3339))
	case now.After(until) && !until.IsZero():
		return fmt.Errorf("this host's clock shows %s, but the authority in %s expired on %s; set the clock, or replace the authority",
			now.UTC().Format(time.RFC3339), i.tls.Authority, until.UTC().Format(time.RFC3339))
	}
	return nil
}

// next returns the certificate that the member should have, and the authorities that it should trust.
func (i issuer) next(now time.Time) (issued certs.Pair, trusted []byte, _ *Problem) {
	authority, err := readAuthority(i.tls.Authority)
	if err == nil {
		err = i.checkClock(now)
	}
	if err == nil {
		issued, err = i.certificate(authority, now)
	}
	if err != nil {
		return issued, nil, i.origin.problem("tls.authority", "%v", err)
	}
	ca, err := readPEM(i.tls.CA)
	switch {
	case err != nil:
		return issued, nil, i.origin.problem("tls.ca", "%v", err)
	case len(ca.Cert) == 0:
		return issued, nil, i.origin.problem("tls.ca", "%s contains no PEM certificate", i.tls.CA)
	}
	if err := issued.Validate(ca.Cert, now); err != nil {
		return issued, nil, i.origin.problem("tls.ca", "%s does not verify the certificates of tls.authority: %v", i.tls.CA, errors.Unwrap(err))
	}
	return issued, ca.Cert, nil
}

func (i issuer) certificate(authority certs.Pair, now time.Time) (certs.Pair, error) {
	current, _ := readPEM(i.issuedFile) // a missing or damaged certificate is replaced
	if i.doubt != nil {
		return certs.Provisional(current, authority, i.names, i.tls.lifetime(), now, now.Add(-i.doubt.Offset))
	}
	return certs.Host(current, authority, i.names, i.tls.lifetime(), now)
}

// issue updates the member's certificate and its copy of tls.ca, and reports whether either has changed.
func (i issuer) issue(now time.Time) (changed bool, err error) {
	if !i.tls.enabled() {
		return false, nil
	}
	issued, trusted, problem := i.next(now)
	if problem != nil {
		return false, problem
	}
	as, _ := i.account() // the engine reports the error
	write := func(path string, text []byte) error {
		if old, err := readFile(path, maxPEM); err == nil && bytes.Equal(old, text) {
			return makePrivate(path, 0o600, as.Owner) // the server rejects any other mode
		}
		err := atomicfile.Write(path, text, 0o600, as.Owner)
		changed = changed || err == nil
		return err
	}
	if i.groupFile != "" {
		if err := i.recordLoaded(as.Owner); err != nil {
			return false, fmt.Errorf("member: cannot save the certificate: %w", err)
		}
		if changed, err = i.forGroup().issue(now); err != nil {
			return changed, err
		}
	}
	if err := write(i.trustedFile, trusted); err != nil {
		return changed, fmt.Errorf("member: cannot save the certificate: %w", err)
	}
	if err := write(i.issuedFile, issued.PEM()); err != nil {
		return changed, fmt.Errorf("member: cannot save the certificate: %w", err)
	}
	return changed, nil
}

// provide gives a member that starts a certificate. If it cannot issue one, as on a full disk, an earlier
// one suffices while it is valid.
func (i issuer) provide(now time.Time) error {
	if !i.tls.enabled() {
		return nil
	}
	as, _ := i.account() // the engine reports the error
	if err := engine.MakeDir(i.dir, as.Owner); err != nil {
		return fmt.Errorf("member: cannot save the certificate: %w", err)
	}
	_, err := i.issue(now)
	issued, _ := readPEM(i.issuedFile) // Validate rejects an empty pair
	trusted, _ := readPEM(i.trustedFile)
	if issued.Validate(trusted.Cert, now) == nil {
		return nil // certificates.renew reports the error
	}
	// This is no error of the configuration, after which systemd would not start the member again.
	if err := i.checkClock(now); err != nil {
		return fmt.Errorf("member: cannot issue a certificate: %w", err)
	}
	return err
}
