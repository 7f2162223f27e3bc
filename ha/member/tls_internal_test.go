// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	certs "github.com/gausskit/gausskit/internal/network/certificate"
)

const plainMember = "cluster: orders\nname: m1\naddress: 10.0.0.11:5432\nreplication: {password: {env: PASSWORD}}\n"

// withAuthority returns the configuration of a member that has a certificate.
func withAuthority(t *testing.T) *Config {
	t.Helper()
	dir := t.TempDir()
	d := secretsBeside(dir + "/member.yaml")
	c, err := Parse("member.yaml", fmt.Appendf(nil, "%sdataDir: %s/data\ntls: {authority: %s, ca: %s, names: ['fd00::1']}",
		plainMember, dir, d.file(authorityName), d.caFile()))
	if err == nil {
		err = d.provideTLS(&c)
	}
	if err == nil {
		err = c.issuer().provide(time.Now())
	}
	if err != nil {
		t.Fatal(err)
	}
	return &c
}

func contentOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func overwrite(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestCertificateIsRenewedWhenDue(t *testing.T) {
	c := withAuthority(t)
	for _, step := range []struct {
		day     int
		renewed bool
	}{{0, false}, {240, false}, {245, true}, {246, false}, {5000, true}, {1, true}} { // finally, the clock is corrected
		now := time.Now().AddDate(0, 0, step.day)
		if changed, err := c.issuer().issue(now); err != nil || changed != step.renewed {
			t.Errorf("renewal on day %d = %t, %v; want %t", step.day, changed, err, step.renewed)
		}
		if err := certs.Split([]byte(contentOf(t, c.issuedFile()))).Validate([]byte(contentOf(t, c.TLS.CA)), now.Add(-12*time.Hour)); err != nil {
			t.Errorf("a client with a slow clock rejects the certificate on day %d: %v", step.day, err)
		}
	}
}

func TestOldClockIsNoConfigurationError(t *testing.T) {
	c := withAuthority(t)
	issued := contentOf(t, c.issuedFile())
	err := c.issuer().provide(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
	if errors.Is(err, ErrConfig) || !strings.Contains(fmt.Sprint(err), "clock shows 2000-01-01") {
		t.Errorf("provide() = %v, want an error that names the clock and is no ErrConfig", err)
	}
	if err := c.issuer().provide(time.Now()); err != nil || contentOf(t, c.issuedFile()) != issued {
		t.Errorf("with the corrected clock, provide() = %v, want the earlier certificate", err)
	}
}

func TestWrongFilesKeepTheCertificate(t *testing.T) {
	c, other := withAuthority(t), withAuthority(t)
	authority, ca, issued := contentOf(t, c.TLS.Authority), contentOf(t, c.TLS.CA), contentOf(t, c.issuedFile())
	windows := func(text string) string { return "\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n") }
	for name, tt := range map[string]struct{ authority, ca, want string }{
		"saved on Windows":     {windows(authority), windows(ca), "<nil>"},
		"UTF-16":               {authority, "\xff\xfe" + strings.Join(strings.Split(ca, ""), "\x00") + "\x00", "<nil>"},
		"comment, no newline":  {"# orders\n" + authority, strings.TrimSpace(ca), "<nil>"},
		"no key":               {ca, ca, "unencrypted private key"},
		"server's certificate": {issued, ca, "not that of an authority"},
		"truncated":            {authority, ca[:100], "contains no PEM certificate"},
		"another cluster's":    {contentOf(t, other.TLS.Authority), ca, "does not verify"},
	} {
		overwrite(t, c.TLS.Authority, tt.authority)
		overwrite(t, c.TLS.CA, tt.ca)
		if changed, err := c.issuer().issue(time.Now()); changed || !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s: issue() = %t, %v; want no change and %q", name, changed, err, tt.want)
		}
		if err := c.issuer().provide(time.Now()); err != nil {
			t.Errorf("%s: the member cannot start with its earlier certificate: %v", name, err)
		}
	}
	overwrite(t, c.TLS.Authority, contentOf(t, other.TLS.Authority))
	overwrite(t, c.TLS.CA, ca+contentOf(t, other.TLS.CA))
	if _, err := c.issuer().issue(time.Now()); err != nil || contentOf(t, c.issuedFile()) == issued {
		t.Errorf("replacing the authority: error %v, want a new certificate", err)
	}
}

func TestAnotherAuthorityIsNoticed(t *testing.T) {
	c, other := withAuthority(t), withAuthority(t)
	secure, err := c.servedHTTP().TLSConfig()
	l, listenErr := net.Listen("tcp", "127.0.0.1:0")
	if err != nil || listenErr != nil {
		t.Fatalf("cannot serve TLS: %v, %v", err, listenErr)
	}
	defer l.Close()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() { // a failure shows in the client's result
			_, _ = io.CopyN(io.Discard, conn, 8)
			_, _ = conn.Write([]byte("S"))
			_ = tls.Server(conn, secure).Handshake()
			conn.Close()
		}
	}()
	for _, client := range []*Config{c, other} {
		if err := verifyServer(t.Context(), l.Addr().String(), []byte(contentOf(t, client.TLS.CA))); (err == nil) != (client == c) {
			t.Errorf("verifyServer() = %v, want an error only for another authority", err)
		}
	}
}

func TestOwnCertificatesBesideTheAuthority(t *testing.T) {
	c, other := withAuthority(t), withAuthority(t)
	for file, refused := range map[string]bool{c.TLS.CA: false, other.TLS.CA: true, "system": true} {
		c.Replication.Params = map[string]string{"sslrootcert": file}
		if p := c.tlsCheck().obstacle(t.Context()); (p != nil) != refused {
			t.Errorf("sslrootcert %s: got the problem %v, want one: %t", file, p, refused)
		}
	}
	c.HTTP = HTTP{Cert: other.issuedFile(), Key: other.issuedFile(), CA: other.TLS.CA}
	for _, peer := range []*Config{c, other} {
		pool, err := c.managerCAs()
		pair, readErr := readKeyPair(peer.issuedFile(), peer.issuedFile())
		if err != nil || readErr != nil {
			t.Fatalf("cannot read the certificates: %v, %v", err, readErr)
		}
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: pool}); err != nil {
			t.Errorf("a manager with http.cert does not trust another manager: %v", err)
		}
	}
}

func TestTLSMistakesAndExposures(t *testing.T) {
	const on = "tls: {authority: /a, ca: /b"
	for keys, want := range map[string]string{
		"tls: {}": "tls.authority", "tls: true": "tls", "tls: {authority: a, ca: /b}": "absolute", "tls: {authority: /a, ca: /a}": "clients get a copy",
		on + ", names: ['db:5432']}": "without a port", on + ", lifetime: 5s}": "at least 1m", on + "}\nserver: {parameters: {SSL: off}}": "cannot be combined",
		on + "}": "<nil> []", "": "clear text", on + ", optional: true}": "neither require", "server: {parameters: {ssl: on}}": "do not verify",
		on + "}\nserver: {access: [host all all all md5]}": "use hostssl", on + "}\nserver: {access: [hostssl all all all trust]}": "without a password",
		on + "}\nserver: {access: [host all all 127.0.0.1/32 trust, host all all all reject]}": "<nil> []",
		"store: {endpoints: ['10.0.0.1:2379']}":                                                "etcd are not encrypted",
	} {
		c, err := Parse("member.yaml", []byte(plainMember+"dataDir: "+filepath.Join(t.TempDir(), "data")+"\n"+keys))
		got := fmt.Sprint(err)
		if err == nil {
			got += fmt.Sprint(" ", c.Exposures())
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %q", keys, got, want)
		}
	}
}

func TestPlainHTTPServesOnlyPublicRoutes(t *testing.T) {
	h := publicRoutes(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for _, tt := range []struct {
		path, header, value string
		want                int
	}{
		{"/primary", "", "", 200}, {"/route", "", "", 200}, {"/", "", "", 200}, {"/api/v1/member/pledge", "", "", 200}, {"/", "Accept", "text/html", 307},
		{"/metrics", "", "", 403}, {"/%61pi/v1/clusters", "", "", 403}, {"/api/v1/member/pledge", "Authorization", "Bearer x", 403},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, tt.path, nil)
		r.Header.Set(tt.header, tt.value)
		if h.ServeHTTP(w, r); w.Code != tt.want {
			t.Errorf("status of %+v = %d; want %v", tt, w.Code, tt.want)
		}
	}
}
