// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// withEncryptedGroup returns the configuration of a member with dcf_ssl, and a function that simulates a start of its server.
func withEncryptedGroup(t *testing.T) (c *Config, start func()) {
	t.Helper()
	c = withAuthority(t)
	c.Engine, c.Settings.Arbitration = OpenGauss, ha.ArbitrationDCF
	c.Server.Parameters = map[string]string{"dcf_ssl": "on"}
	if err := os.MkdirAll(c.DataDir, 0o700); err != nil {
		t.Fatal(err)
	}
	pid := 100
	return c, func() {
		pid++
		overwrite(t, c.DataDir+"/postmaster.pid", opengauss.PIDFile{PID: pid, DataDir: c.DataDir, Started: 1, Port: 5432}.String())
	}
}

// wantGroupWarning renews the certificates on a day, and checks the alarms.
func wantGroupWarning(t *testing.T, c *Config, day int, want string) {
	t.Helper()
	now := time.Now().AddDate(0, 0, day)
	if _, err := c.issuer().issue(now); err != nil {
		t.Fatal(err)
	}
	expiring, expired := c.groupWarnings(now, defaultCertificateWarning)
	if got := expiring + expired; (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("the warning on day %d is %q, want %q", day, got, want)
	}
}

func TestGroupCertificateOutlastsRenewals(t *testing.T) {
	c, start := withEncryptedGroup(t)
	wantGroupWarning(t, c, 0, "")
	start()
	for _, day := range []int{0, 400, 3000} {
		wantGroupWarning(t, c, day, "")
	}
	wantGroupWarning(t, c, 3640, "expires soon")
	wantGroupWarning(t, c, 3660, "has expired")
	start()
	wantGroupWarning(t, c, 3660, "")
}

func TestGroupRestartsForEachStepOfANewAuthority(t *testing.T) {
	c, start := withEncryptedGroup(t)
	next := withAuthority(t)
	wantGroupWarning(t, c, 0, "")
	start()
	for _, step := range []struct{ file, text, want string }{
		{c.TLS.CA, contentOf(t, c.TLS.CA) + contentOf(t, next.TLS.CA), "tls.ca has changed"},
		{c.TLS.Authority, contentOf(t, next.TLS.Authority), "tls.authority has changed"},
	} {
		overwrite(t, step.file, step.text)
		wantGroupWarning(t, c, 0, step.want)
		start()
		wantGroupWarning(t, c, 0, "")
	}
}

func TestTrafficBetweenServersIsDescribed(t *testing.T) {
	const gauss = plainMember + "engine: opengauss\ndataDir: /nowhere/data\ntls: {authority: /a, ca: /b}\n"
	for keys, want := range map[string]struct{ note, caFile string }{
		"settings: {arbitration: dcf}":                                      {"DCF sends the WAL in clear text", ""},
		"settings: {arbitration: dcf}\nserver: {parameters: {dcf_ssl: on}}": {"copies a database", "/nowhere/data.run/tls-ca.crt"},
		"settings: {arbitration: shared storage}\nstorage: {dssHome: /dss}": {"does not cover DMS and DSS", ""},
	} {
		c, err := Parse("member.yaml", []byte(gauss+keys))
		if err != nil {
			t.Fatal(err)
		}
		notes := fmt.Sprint(c.Exposures())
		if !strings.Contains(notes, want.note) || strings.Contains(notes, "DCF sends") != strings.Contains(want.note, "DCF") {
			t.Errorf("%q: the notes are %s, want %q", keys, notes, want.note)
		}
		if got := c.ownParameters()["ssl_ca_file"]; got != want.caFile {
			t.Errorf("%q: ssl_ca_file = %q, want %q", keys, got, want.caFile)
		}
	}
}

func TestTLSKeepsAnInstancesOwnCertificate(t *testing.T) {
	c, _ := withEncryptedGroup(t)
	c.Settings.Arbitration = ha.ArbitrationStorage
	for ssl, refused := range map[string]bool{"on": true, "off": false} {
		overwrite(t, c.DataDir+"/postgresql.conf", "ssl = "+ssl+"\n")
		if p := c.tlsCheck().obstacle(t.Context()); (p != nil) != refused {
			t.Errorf("with ssl = %s, the problem is %v; want one: %t", ssl, p, refused)
		}
	}
}
