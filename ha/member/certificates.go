// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/cause"
)

const (
	defaultCertificateWarning = 14 * 24 * time.Hour
	certificateInterval       = time.Minute
	renewalInterval           = 5 * time.Second
	handshakeTimeout          = 5 * time.Second
	maxCertificateFile        = 4 << 20 // bytes; a system's CA bundle has about 200 kB
)

// certificate records when a certificate that the member depends on expires.
type certificate struct {
	name    string // the name shown to operators
	expires time.Time
}

// certificates renews the member's own certificate, and raises the alarms about all that the member depends on.
type certificates struct {
	config func() *Config
	clock  func() clocks.Verdict
	server serverControl
	asker  *asker // nil if the member cannot ask the others
	node   localNode
	log    *zap.Logger

	renewalFailure atomic.Value // a string: why the certificate cannot be renewed, or ""
	renewed        atomic.Bool  // the files have changed since the last check
}

func (p *certificates) run(ctx context.Context) {
	var workers sync.WaitGroup
	workers.Go(func() { p.watch(ctx) })
	workers.Go(func() { p.renew(ctx) })
	workers.Wait()
}

// watch keeps the alarms about certificates current until ctx is done.
// It checks every minute, more often during an alarm, after a reload or a renewal, and when the server has started.
func (p *certificates) watch(ctx context.Context) {
	var (
		checked   *Config
		checkedAt time.Time
		wasUp     bool
		reported  string
		interval  time.Duration
	)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		c, up := p.config(), p.node.Status().Answers
		failure, _ := p.renewalFailure.Load().(string)
		renewed := p.renewed.Swap(false)
		if changed := c != checked || up != wasUp || failure != reported; changed || renewed || time.Since(checkedAt) >= interval {
			checked = c
			checkedAt = time.Now()
			wasUp = up
			reported = failure
			found := certificateFiles(c)
			if up {
				found = append(found, servedCertificate(ctx, c.Address)...)
			}
			notice := min(defaultCertificateWarning, c.TLS.lifetime()/6) // halfway from the renewal to the expiry
			notice = cmp.Or(time.Duration(c.CertificateWarning), notice)
			now := majorityTime(p.clock(), checkedAt)
			expiring, expired := expiryWarnings(found, now, notice)
			groupExpiring, groupExpired := c.groupWarnings(now, notice)
			expiring, expired = cmp.Or(expiring, groupExpiring), cmp.Or(expired, groupExpired)
			p.node.Warn(ha.AlarmCertificateExpiring, cmp.Or(failure, expiring))
			p.node.Warn(ha.AlarmCertificateExpired, expired)
			interval = certificateInterval
			if expiring != "" || expired != "" {
				interval = cause.Recheck
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// majorityTime corrects a time if the majority of the hosts contradicts this host's clock.
func majorityTime(v clocks.Verdict, now time.Time) time.Time {
	if v.State == clocks.Wrong {
		return now.Add(-v.Offset)
	}
	return now
}

// renew keeps the member's own certificate valid until ctx is done.
func (p *certificates) renew(ctx context.Context) {
	unloaded := false
	for p.config().TLS.enabled() && wait.For(ctx, renewalInterval) {
		changed, err := p.config().issuer().judged(p.clock()).issue(time.Now())
		if changed {
			p.log.Info("updated this member's certificate or its trusted authorities")
			p.renewed.Store(true)
		}
		text := ""
		if err != nil {
			text = "cannot renew this member's certificate: " + alarmText(err)
		}
		p.renewalFailure.Store(text)
		if unloaded = unloaded || changed; unloaded {
			unloaded = !p.load(ctx)
		}
	}
}

// load applies the files of the issuer, and reports whether that succeeded. The HTTP
// server and openGauss read the certificate for each connection.
func (p *certificates) load(ctx context.Context) bool {
	if !p.server.reloads.TryLock() {
		return false
	}
	defer p.server.reloads.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // the engine may be busy with a copy for hours
	defer cancel()
	var err error
	c := p.config()
	if p.asker != nil {
		err = p.asker.load(c)
	}
	if c.product().reloadsCertificates && p.server.inCharge() {
		_, reloaded := p.server.writeParameters(ctx)
		err = errors.Join(err, reloaded)
	}
	if err != nil && ctx.Err() == nil {
		p.log.Warn("cannot load the renewed certificate; retrying", zap.Error(err))
	}
	return err == nil
}

// expiryWarnings returns the texts of the alarms for expiring and for expired certificates. A text
// is empty if its alarm does not apply.
func expiryWarnings(found []certificate, now time.Time, notice time.Duration) (expiring, expired string) {
	var soon, past []string
	for _, c := range slices.SortedStableFunc(slices.Values(found), func(a, b certificate) int { return a.expires.Compare(b.expires) }) {
		entry := fmt.Sprintf("%s on %s", c.name, c.expires.UTC().Format("2006-01-02 15:04 MST"))
		switch left := c.expires.Sub(now); {
		case left <= 0:
			past = append(past, entry)
		case left <= notice:
			soon = append(soon, entry)
		}
	}
	text := func(what string, entries []string) string {
		if len(entries) == 0 {
			return ""
		}
		return what + strings.Join(entries, ", ") + "; renew, then reload the manager"
	}
	return text("certificate expires soon: ", soon), text("certificate has expired: ", past)
}

// certificateFiles reads the certificates that the configuration names. It skips an unreadable
// file, which is reported by the component that uses the file.
func certificateFiles(c *Config) []certificate {
	var found []certificate
	add := func(key, path string, authorities bool) {
		if expires, ok := fileExpiry(path, authorities); ok {
			found = append(found, certificate{fmt.Sprintf("%s (%s)", key, path), expires})
		}
	}
	inDataDir := func(path string) string { // the server's working directory
		if path == "" || filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(c.DataDir, path)
	}
	add("tls.authority", c.TLS.Authority, false)
	add("http.cert", c.HTTP.Cert, false)
	add("http.ca", c.HTTP.CA, true)
	add("http.clientCA", c.HTTP.ClientCA, true)
	add("store.tls.cert", c.Store.TLS.Cert, false)
	add("store.tls.ca", c.Store.TLS.CA, true)
	if p := c.Partner; p != nil && p.Store != nil {
		add("partner.store.tls.cert", p.Store.TLS.Cert, false)
		add("partner.store.tls.ca", p.Store.TLS.CA, true)
	}
	add("replication.params.sslcert", inDataDir(c.Replication.Params["sslcert"]), false)
	add("replication.params.sslrootcert", inDataDir(c.Replication.Params["sslrootcert"]), true)
	add("ssl_cert_file", inDataDir(c.Server.Parameters["ssl_cert_file"]), false)
	add("ssl_ca_file", inDataDir(c.Server.Parameters["ssl_ca_file"]), true)
	return found
}

func fileExpiry(path string, authorities bool) (time.Time, bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxCertificateFile {
		return time.Time{}, false
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return time.Time{}, false
	}
	var certs []*x509.Certificate
	// OpenSSL accepts a byte order mark.
	for block, rest := pem.Decode([]byte(strings.TrimPrefix(string(text), "\uFEFF"))); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			certs = append(certs, cert)
		}
	}
	return expiry(certs, authorities)
}

// expiry returns when certificates stop working. For a chain, this is the earliest expiry time. For
// a CA list it is the latest, because such a list often keeps retired CAs.
func expiry(certs []*x509.Certificate, authorities bool) (time.Time, bool) {
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	switch {
	case len(certs) == 0:
		return time.Time{}, false
	case authorities:
		return slices.MaxFunc(certs, byExpiry).NotAfter, true
	}
	return slices.MinFunc(certs, byExpiry).NotAfter, true
}

// servedCertificate returns the certificate that the member's database server presents, if
// any. This can differ from the certificate file if that file was renewed without a reload. The
// certificate may also be configured outside the member file.
func servedCertificate(ctx context.Context, address string) []certificate {
	chain, _ := serverChain(ctx, address) // other alarms report an unreachable server
	if expires, ok := expiry(chain, false); ok {
		return []certificate{{"the database server's certificate", expires}}
	}
	return nil
}

var errNoTLS = errors.New("the server does not offer TLS")

// serverChain returns the certificates that a database server presents, without verifying them.
func serverChain(ctx context.Context, address string) ([]*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	request, err := new(pgproto3.SSLRequest).Encode(nil)
	if err != nil {
		return nil, err
	}
	var answer [1]byte
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(conn, answer[:]); err != nil {
		return nil, err
	} else if answer[0] == 'N' {
		return nil, errNoTLS
	}
	// Nothing is sent, so the chain need not be trusted.
	secure := tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	defer secure.Close()
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return secure.ConnectionState().PeerCertificates, nil
}
