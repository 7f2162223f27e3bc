// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// DCF reads the server's certificate and its authorities only when the server starts (mec_func.c: mec_init_ssl), and
// has no files of its own. A server with dcf_ssl therefore gets a second certificate, which outlasts any uptime. The member
// also remembers what the running server has read, and asks for a restart if that is out of date.

// defaultGroupLifetime applies to the certificate of a server with dcf_ssl.
const defaultGroupLifetime = 10 * defaultLifetime

// groupFile returns the file with the certificate and the key of a server with dcf_ssl, or "" without DCF.
func (c *Config) groupFile() string {
	if c.Settings.Arbitration != ha.ArbitrationDCF {
		return ""
	}
	return filepath.Join(c.runDir(), "tls-dcf.pem")
}

// encryptsGroup reports whether DCF uses the member's certificate. The member file must ask for that, because nodes
// with and without TLS cannot connect, so tls alone must not change it.
func (c *Config) encryptsGroup() bool {
	on, _ := guc.Bool(c.Server.Parameters["dcf_ssl"])
	return on && c.TLS.enabled() && c.groupFile() != ""
}

// forGroup returns the issuer of the certificate for dcf_ssl.
func (i issuer) forGroup() issuer {
	i.issuedFile, i.groupFile = i.groupFile, ""
	if i.tls.Lifetime == 0 {
		i.tls.Lifetime = ha.Duration(defaultGroupLifetime)
	}
	return i
}

func (i issuer) loadedFile() string { return filepath.Join(i.dir, "tls-dcf-loaded.crt") }

// runningServer returns a line that identifies the server process, or nil if there is none.
func (i issuer) runningServer() []byte {
	text, _ := readFile(filepath.Join(i.dataDir, "postmaster.pid"), maxPEM) // the parser rejects an empty text
	p, err := opengauss.ParsePIDFile(string(text))
	if err != nil {
		return nil
	}
	return fmt.Appendf(nil, "read by process %d, started at %d\n", p.PID, p.Started)
}

// loaded returns the certificate that the running server has read, followed by the authorities. The result
// is nil if it has not been recorded.
func (i issuer) loaded() []byte {
	server := i.runningServer()
	text, _ := readFile(i.loadedFile(), maxPEM) // recordLoaded replaces an unreadable file
	if content, found := bytes.CutPrefix(text, server); found && server != nil {
		return content
	}
	return nil
}

// recordLoaded saves the files that a newly started server has read. It must precede each change of those files.
func (i issuer) recordLoaded(owner atomicfile.Owner) error {
	server := i.runningServer()
	if server == nil || i.loaded() != nil {
		return nil
	}
	issued, _ := readPEM(i.groupFile) // a server that started without the files does not use them
	trusted, _ := readPEM(i.trustedFile)
	return atomicfile.Write(i.loadedFile(), bytes.Join([][]byte{server, issued.Cert, trusted.Cert}, nil), 0o600, owner)
}

// groupWarnings returns the texts of the alarms for an expiring and for an expired certificate, if the running server
// must be restarted because DCF has old files.
func (c *Config) groupWarnings(now time.Time, notice time.Duration) (expiring, expired string) {
	i := c.issuer()
	loaded, authorities := firstCertificate(i.loaded())
	if !c.encryptsGroup() || loaded == nil {
		return "", ""
	}
	const advice = "; DCF reads certificates only when the server starts"
	text := "DCF's certificate on " + loaded.NotAfter.UTC().Format("2006-01-02 15:04 MST") + advice
	trusted, _ := readPEM(i.trustedFile) // certificates.renew reports an error
	switch left := loaded.NotAfter.Sub(now); {
	case left <= 0:
		return "", "certificate has expired: " + text
	case left <= notice:
		return "certificate expires soon: " + text, ""
	case !bytes.Equal(authorities, trusted.Cert):
		return "tls.ca has changed" + advice, ""
	}
	issued, _ := readPEM(i.groupFile)
	if current, _ := firstCertificate(issued.Cert); current != nil && !bytes.Equal(current.RawIssuer, loaded.RawIssuer) {
		return "tls.authority has changed" + advice, ""
	}
	return "", ""
}

// firstCertificate returns the first certificate in PEM text, or nil, and the text after it.
func firstCertificate(text []byte) (*x509.Certificate, []byte) {
	block, rest := pem.Decode(text)
	if block == nil {
		return nil, nil
	}
	cert, _ := x509.ParseCertificate(block.Bytes)
	return cert, rest
}
