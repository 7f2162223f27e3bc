// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

const securityPage, clusterCA = "deploy/security.md", "/etc/gausskit/cluster-ca.crt"

var encrypted = flag.Bool("tls", false, "run TestOutages with TLS, and the tests whose names begin with TestSecured") // read-only

// withTLS makes a connection URL verify the server, if the cluster has TLS.
func (l *lab) withTLS(url string) string {
	if l.rootCert == "" {
		return url
	}
	return l.Replace(url, "sslmode=disable", "sslmode=verify-full&sslrootcert="+l.rootCert)
}

// addTLS adds TLS to the files of members that have not started. The certificates also name the host of HAProxy.
func (l *lab) addTLS() {
	l.Expect(l.Hosts[0], 0, "Created", "init", "--secrets-only")
	dir := filepath.Dir(l.Hosts[0].File)
	l.rootCert = dir + "/cluster-ca.crt"
	for _, h := range l.Hosts {
		l.Configure(h, l.ReadFile(h.File)+fmt.Sprintf("tls: {authority: %s/secrets/authority.pem, ca: %s, names: [10.77.0.254]}\n", dir, l.rootCert))
	}
}

func (n *newcomer) secret(name string) string {
	return strings.TrimSpace(n.ReadFile(n.localize(n.Hosts[0], "/etc/gausskit/secrets/"+name)))
}

// request sends an HTTP request with one of the generated tokens, checks the status, and returns the body.
func (n *newcomer) request(method, url, token string, status int) string {
	n.Helper()
	req, err := http.NewRequestWithContext(n.Context(), method, url, nil)
	n.Must(err)
	req.Header.Set("Authorization", "Bearer "+n.secret(token))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: x509.NewCertPool()}, DisableKeepAlives: true}
	if n.rootCert != "" {
		transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(n.ReadFile(n.rootCert)))
	}
	answer, err := transport.RoundTrip(req)
	n.Must(err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if n.Must(err); answer.StatusCode != status {
		n.Errorf("%s %s with %s has the status %s, want %d: %s", method, url, token, answer.Status, status, text)
	}
	return string(text)
}

// useSecrets sends a row, a token and a password from one host to another. The row is in upper case only in the WAL.
// It has its text twice, because the end of a frame or of a WAL page can split one.
func (n *newcomer) useSecrets(scheme string, standby *host) {
	n.Helper()
	n.request(http.MethodGet, scheme+"://"+standby.Addr+":8008/metrics", "admin-token", http.StatusOK)
	n.AwaitOutput(standby, 0, "INSERT", "sql", "-U", "app", "-d", "orders",
		"CREATE TABLE IF NOT EXISTS cards (body text); INSERT INTO cards VALUES (repeat(upper('a confidential row'), 2)), ('"+n.secret("app-password")+"')")
}

// readable checks that exactly the wanted rows and secrets were on the network since the last call.
func (n *newcomer) readable(capture func() []byte, want ...string) {
	n.Helper()
	texts := map[string]string{"query": "a confidential row", "WAL": "A CONFIDENTIAL ROW", "copy": "standard public schema"}
	files, err := os.ReadDir(n.localize(n.Hosts[0], "/etc/gausskit/secrets"))
	n.Must(err)
	for _, f := range files {
		texts[f.Name()] = n.secret(f.Name())
	}
	frames := capture()
	for name, text := range texts {
		if found := bytes.Contains(frames, []byte(text)); found != slices.Contains(want, name) {
			n.Errorf("%s is readable on the network: got %t, want %t", name, found, !found)
		}
	}
	n.Logf("searched %d bytes of network traffic", len(frames))
}

func TestTurnOnTLS(t *testing.T) { fixture.EachEngine(t, newNewcomer, (*newcomer).turnOnTLS) }

// createOpenGauss runs the steps of docs/deploy/init.md.
func (n *newcomer) createOpenGauss() {
	n.oldNew = []string{"/opt/opengauss", os.Getenv("GAUSSHOME")}
	n.rootCert = n.localize(n.Hosts[0], clusterCA)
	create, _, _ := strings.Cut(fixture.Step(n, initPage, "$ gausskit init"), "\n")
	for i, h := range n.Hosts {
		n.sees(h, strings.TrimPrefix(create, "$ "), "for member "+h.Name)
		if i == 0 {
			n.enter(h, n.example(initPage, "scp"))
		}
	}
	for _, h := range n.Hosts {
		n.enter(h, n.example(initPage, "--check"))
	}
	n.healthy(n.Hosts...)
	n.sees(n.Hosts[0], n.example(firstPage, "gausskit status"), "primary")
}

// turnOnTLS follows the manual while an application writes, and compares the network traffic before and after.
func (n *newcomer) turnOnTLS() {
	first, wire := n.Hosts[0], hostlab.Capture(n.T)
	n.writeFiles(" --tls=false")
	n.rootCert = ""
	for _, h := range n.Hosts {
		n.enter(h, "echo "+appPassword+" > /etc/gausskit/secrets/app-password")
		n.sees(h, n.example(initPage, "--check"), fixture.Example(n, securityPage, "note: tls"))
	}
	n.healthy(n.Hosts...)
	n.CreateTables()
	n.useSecrets("http", n.standby())
	n.readable(wire, "query", "WAL", "copy", "admin-token", "app-password")
	rows := table
	app := n.StartWriter("the application", n.Table(n.connTo(n.Hosts...), rows), 50*time.Millisecond, time.Minute)
	app.Gaps.Mark()

	for _, h := range n.Hosts {
		if n.enter(h, fixture.Step(n, securityPage, "gausskit init")); h == first {
			n.enter(h, n.example(initPage, "scp"))
		}
	}
	n.addKeys(n.Replace(fixture.Step(n, securityPage, "tls:"), "optional: true", "optional: false"))
	n.Expect(first, 2, "first set tls.optional", "member", "--check")
	n.restartWith("optional: false", "optional: true")
	n.rootCert = n.localize(first, clusterCA)
	n.request(http.MethodGet, "http://"+first.Addr+":8008/metrics", "monitor-token", http.StatusOK)
	n.metrics(first)
	if n.IsOpenGauss() { // its restarts end the session, so the application needs the new string
		app.Verify("TLS was offered")
		app.Stop()
		rows = "encrypted"
		app = n.StartWriter("the application", n.Table(n.connTo(n.Hosts...), rows), 50*time.Millisecond, time.Minute)
	}
	n.restartWith("optional: true", "optional: false", "host all app", "hostssl all app")
	n.request(http.MethodGet, "http://"+first.Addr+":8008/metrics", "monitor-token", http.StatusForbidden)
	if !n.IsOpenGauss() {
		n.AwaitOutput(n.awaitFullRedundancy(), 0, "2 of 2", "sql", "SELECT sum(ssl::int) || ' of ' || count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)")
	}
	n.renewCertificates()
	app.AwaitCommit()
	gap, _ := app.Blocked()
	if n.Logf("RESULT longest gap while TLS was turned on: %v", gap); !n.IsOpenGauss() && app.Outages.Load() > 0 {
		n.Errorf("the application had %d outages, want none", app.Outages.Load())
	}
	app.Stop()
	if lost := app.Ledger.Compare(app.Ledger.Snapshot(), n.Rows(n.Table(n.connTo(n.Hosts...), rows))); len(lost) > 0 {
		n.Errorf("%d acknowledged rows are lost, want none", len(lost))
	}

	wire()
	n.useSecrets("https", n.standby())
	n.startProxy()
	n.startApplication("pool", proxyAddress, n.openPool()).Stop() // writes with the Go client, and reads through the proxy
	n.readable(wire)
}

// restartWith edits the member files, and restarts one manager after the other.
func (n *newcomer) restartWith(oldNew ...string) {
	for _, h := range n.Hosts {
		n.WriteFile(h.File, n.Replace(n.ReadFile(h.File), oldNew...), 0o644)
		if out := n.enter(h, "gausskit member --check"); strings.Contains(out, "warning:") {
			n.Errorf("the check reports %q, want no warning", out)
		}
		n.Restart(h)
		n.healthy(n.Hosts...)
		if !n.IsOpenGauss() {
			n.AwaitOutput(h, 0, " on", "sql", "SHOW ssl")
		}
	}
	if n.IsOpenGauss() {
		primary := n.awaitFullRedundancy()
		standbys := n.Others(primary)
		for _, command := range []string{fmt.Sprint("restart ", standbys[0], standbys[1]), "switchover", "restart " + primary.Name} {
			n.enter(primary, "gausskit "+command)
			n.healthy(n.Hosts...)
		}
	}
}

// renewCertificates adds a name to the certificates, and waits until the running primary presents it.
func (n *newcomer) renewCertificates() {
	n.addKeys("tls: {names: [orders.example]}")
	n.Signal(syscall.SIGHUP, n.Hosts...)
	cfg := n.connTo(n.awaitFullRedundancy())
	cfg.TLSConfig.ServerName = "orders.example"
	n.Exec(cfg, "SELECT 1")
}
