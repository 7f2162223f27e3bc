// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"context"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestKeysWithoutEffectGetAWarning(t *testing.T) {
	const gauss = "engine: opengauss\nsettings: {arbitration: dcf}\n"
	for _, c := range []struct{ text, keys string }{
		{"", ""},
		{"http: {listen: off, openRead: true, cert: /c, key: /k}\nsettings: {failSafe: true}", "http.cert http.key http.openRead settings.failSafe"},
		{"http: {listen: off}\npartner: {cluster: b, rpo: 1m}", "partner.rpo"},
		{"http: {cert: /c, key: /k, clientCA: /a, hosts: [a.example]}", "http.clientCA http.hosts"},
		{"http: {cert: /c, key: /k, clientCA: /a, hosts: [a.example], clients: [{name: a, certificate: a}]}", ""},
		{"http: {tags: {nofailover: true, noloadbalance: true}}", "http.tags.nofailover"},
		{"watchdog: {mode: off, device: /dev/watchdog}", "watchdog.device"},
		{"tags: {neverPromote: true, preferred: true, priority: 1}", "tags.preferred tags.priority"},
		{"tags: {cascade: true, neverSync: true}\nsetup: {roles: [{name: app}]}", "setup.roles tags.neverSync"},
		{"standbyOf: {cluster: b, addresses: [10.1.0.1:5432]}\nsetup: {databases: [{name: app}]}", "setup.databases"},
		{"settings: {askPrimary: true}", "settings.askPrimary"},
		{"settings: {askPrimary: true, durability: {k: 1, quorum: true}}", ""},
		{"replication: {password: {env: P}, params: {sslmode: disable, sslrootcert: /a}}", "replication.params.sslrootcert"},
		{gauss + "replication: {password: {env: P}, peers: [{name: m2, address: 10.0.0.2:5432}, {name: m3, address: 10.0.0.3:5432}]}\n" +
			"server: {writeProbe: tell}\nhooks: {promote: {run: /bin/true}}\nwatchdog: {device: /dev/watchdog}", "hooks.promote watchdog.device"},
	} {
		base := minimal
		if strings.Contains(c.text, "replication:") {
			base, _, _ = strings.Cut(base, "replication:")
		}
		cfg, err := member.Parse("m", []byte(base+c.text))
		if err != nil {
			t.Errorf("%s: refused: %v", c.text, err)
			continue
		}
		var keys []string
		for _, w := range cfg.Warnings() {
			if strings.HasPrefix(w.Text, "has no effect") && w.Line > 0 {
				keys = append(keys, w.Key)
			}
		}
		if got := strings.Join(keys, " "); got != c.keys {
			t.Errorf("%s: warnings for %q, want %q", c.text, got, c.keys)
		}
	}
}

func TestQuotedTextAndTagsStayAsWritten(t *testing.T) {
	c, err := member.Parse("m", []byte(strings.Replace(minimal, "/data", `"/data "`, 1)+`
server: {parameters: {log_line_prefix: "%m [%p] ", wal_level: "replica ", app.prompt: ' > '}}
hooks: {changed: {run: ["/bin/echo ", " now "]}}
http: {tags: {Region: EU}}
`))
	testkit.Must(t, err)
	if want := map[string]string{"log_line_prefix": "%m [%p] ", "wal_level": "replica", "app.prompt": " > "}; !reflect.DeepEqual(c.Server.Parameters, want) {
		t.Errorf("parameters %q; want %v", c.Server.Parameters, want)
	}
	if c.DataDir != "/data" || !slices.Equal(c.Hooks.Changed.Run, []string{"/bin/echo", " now "}) {
		t.Errorf("dataDir %q, hook %q", c.DataDir, c.Hooks.Changed.Run)
	}
	if w := c.Warnings(); len(w) != 3 {
		t.Errorf("want a warning for each value that lost its spaces: %v", w)
	}
	cfg := newConfig(t)
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	cfg.HTTP.Tags = c.HTTP.Tags
	served, err := member.HTTPConfig(&cfg, m.Node(), nil)
	testkit.Must(t, err)
	if want := map[string]string{"Region": "EU", "region": "EU"}; !reflect.DeepEqual(served.Tags, want) {
		t.Errorf("health checks see the tags %q", served.Tags)
	}
}

func TestReloadReportsRenewedFiles(t *testing.T) {
	cfg, dir := newConfig(t), t.TempDir()
	cfg.HTTP.CA, _ = certify(t, dir, "members")
	cfg.Store.TLS.CA, _ = certify(t, dir, "etcd")
	cfg.Replication.Password = member.Secret{File: dir + "/password"}
	testkit.Must(t, os.WriteFile(dir+"/password", []byte("first"), 0o600))
	m, err := member.Start(t.Context(), cfg)
	testkit.Must(t, err)
	defer func() { testkit.Must(t, m.Close(context.WithoutCancel(t.Context()))) }()
	reload := func(changed, restart []string) error {
		t.Helper()
		done, err := m.Reload(t.Context(), cfg)
		if !slices.Equal(done.Changed, changed) || !slices.Equal(done.Restart, restart) {
			t.Errorf("%+v, want changed %q and restart %q", done, changed, restart)
		}
		return err
	}
	testkit.Must(t, reload(nil, nil))
	certify(t, dir, "members")
	certify(t, dir, "etcd")
	testkit.Must(t, os.WriteFile(dir+"/password", []byte("second"), 0o600))
	testkit.Must(t, reload([]string{"http.ca", "replication.password", "store.tls.ca"}, nil))
	testkit.Must(t, reload(nil, nil))
	testkit.Must(t, os.WriteFile(cfg.Store.TLS.CA, []byte("-----BEGIN CERT"), 0o600))
	if err := reload(nil, nil); err == nil || !strings.Contains(err.Error(), "store.tls.ca: cannot use the new file") {
		t.Errorf("a truncated authority: %v; want an error with \"store.tls.ca: cannot use the new file\"", err)
	}
}

func TestVolatileRunDirGetsAWarning(t *testing.T) {
	for dir, want := range map[string]bool{"/run": true, "/run/postgresql": true, "/var/run/postgresql/": true, "/runtime": false, "/var/lib/run": false} {
		cfg, err := member.Parse("m", []byte(minimal+"server: {runDir: "+dir+"}"))
		if err != nil {
			t.Fatal(err)
		}
		got := false
		for _, w := range cfg.Warnings() {
			got = got || w.Key == "server.runDir"
		}
		if got != want {
			t.Errorf("%s: warned %v, want %v", dir, got, want)
		}
	}
}
