// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni_test

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/patroni"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var update = flag.Bool("update", false, "rewrite the golden file")

// sample returns the configuration in testdata, overridden by one more local file.
func sample(t testing.TB, more string) patroni.Source {
	s, err := patroni.Load("testdata", "testdata/dynamic.json", nil)
	testkit.Must(t, err)
	s.Local = append(s.Local, patroni.File{Name: "more.yml", Text: []byte(more)})
	return s
}

// describe returns the member file and the notes, or the error.
func describe(t testing.TB, s patroni.Source) string {
	r, err := patroni.Convert(s, patroni.Options{})
	if err != nil {
		return "error: " + err.Error()
	}
	text, err := r.YAML()
	testkit.Must(t, err)
	for _, n := range r.Notes {
		text = fmt.Appendf(text, "# %s: %s\n", n.Key, n.Text)
	}
	return string(text)
}

func TestSampleConvertsToTheGoldenFile(t *testing.T) {
	testkit.Golden(t, *update, "testdata/member.txt", describe(t, sample(t, "")))
}

func TestConversionOfEachSetting(t *testing.T) {
	for _, tt := range []struct{ local, dynamic, want, not string }{
		{dynamic: "{synchronous_mode: quorum, synchronous_mode_strict: on, synchronous_node_count: 2}", want: "k: 2", not: "degrade"},
		{dynamic: "ttl: 30", local: "synchronous_mode: true", want: "only from the dynamic", not: " k: "},
		{dynamic: "postgresql: {parameters: {synchronous_standby_names: '*'}}", want: "makes replication asynchronous"},
		{dynamic: "standby_cluster: {host: 10.1.0.1}", want: "error: patroni: standby_cluster"},
		{dynamic: "synchronous_mode: ture", want: "want true or false"},
		{dynamic: `{"postgresql": {"parameters": {"my.path": "\/a", "my.sign": "\ud83d\ude00"}}}`, want: "my.path: /a"},
		{dynamic: "ttl: 30s", want: "want a whole number"},
		{dynamic: "bootstrap: {dcs: {}}", want: "not a dynamic configuration"},
		{dynamic: "\n", want: "not a dynamic configuration"},
		{local: "postgresql: {config_dir: /etc/postgresql/15/main}", want: "error: patroni: postgresql.config_dir"},
		{local: "postgresql: {connect_address: '10.0.0.11:6432'}", want: "port 6432 differs"},
		{local: "postgresql: {listen: '*', connect_address: ''}", want: "that the other members can connect to"},
		{local: "postgresql: {listen: '[::]:5432', connect_address: '[fd00::1]'}", want: "[fd00::1]:5432"},
		{local: "postgresql: {pg_hba: [local all all md5, local all postgres peer]}", want: "the manager cannot log in"},
		{local: "postgresql: {pg_hba: [host replication all pg2 md5]}", want: "names the host pg2"},
		{local: "tags: {replicatefrom: PG2.example.com}", want: "parent: pg2.example.com"},
		{local: "tags: {nofailover: false, failover_priority: 0}", want: "neverSync: true", not: "neverPromote"},
		{dynamic: "tags: {replicatefrom: pg2}", want: "Patroni ignores it too", not: "cascade"},
		{dynamic: "postgresql: {parameters: {max_connections: 20}}", want: "max_connections: '100'"},
		{dynamic: "postgresql: {parameters: {max_wal_senders: 2}}", want: "max_wal_senders: '10'"},
		{dynamic: "postgresql: {parameters: {max_wal_senders: 3}}", want: "max_wal_senders: '3'"},
		{local: "etcd3: {hosts: []}", want: "--peers"},
		{local: "etcd3: {url: 'https://u:secret-of-url@e1'}", want: "move the credentials"},
		{local: "password: *secret-of-typo", want: "YAML"},
		{local: "a: &a [*a, *a]", want: "error: patroni: more.yml"},
	} {
		s := sample(t, tt.local)
		if tt.dynamic != "" {
			s.Dynamic.Text = []byte(tt.dynamic)
		}
		got := describe(t, s)
		if !strings.Contains(got, tt.want) || (tt.not != "" && strings.Contains(got, tt.not)) || strings.Contains(got, "secret-of") {
			t.Errorf("case %+v: want its text, without the excluded text or a secret, in:\n%s", tt, got)
		}
	}
}

func TestWrite(t *testing.T) {
	s, path := sample(t, ""), filepath.Join(t.TempDir(), "etc", "member.yaml")
	s.Env = func(name string) string {
		return map[string]string{"PATRONI_REPLICATION_PASSWORD": "secret-of-env"}[name]
	}
	r, err := patroni.Convert(s, patroni.Options{Path: path})
	testkit.Must(t, err)
	testkit.Must(t, errors.Join(r.Write(), r.Write()))
	cfg, err := member.Load(path)
	testkit.Must(t, err)
	if password, err := cfg.Replication.Password.Read(); password != "secret-of-env" || len(cfg.Warnings()) > 0 || cfg.Settings != r.Config.Settings {
		t.Errorf("password %q, %v; warnings %v; settings %+v", password, err, cfg.Warnings(), cfg.Settings)
	}
	if strings.Contains(fmt.Sprintf("%+v", r), "secret-of") {
		t.Error("the result prints a secret")
	}
	testkit.Must(t, os.WriteFile(path, []byte("edited"), 0o600))
	if err := r.Write(); !errors.Is(err, fs.ErrExist) {
		t.Errorf("with an edited file: %v", err)
	}
}

// TestNothingIsDroppedSilently checks that random parameters are preserved in the member file, and
// that random unknown keys are listed.
func TestNothingIsDroppedSilently(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"on", "0700", "1e3", "null", "~", "'", `"`, "a: b", "x #y", "*", `\`, "ü", "[", "%p"}
	pick := func(list []string) string { return list[random.IntN(len(list))] }
	for i := range 200 {
		value, section := pick(pieces)+pick(append(pieces, "", "", "")), pick([]string{"restapi", "etcd3", "log", "watchdog", "other"})
		r, err := patroni.Convert(sample(t, fmt.Sprintf("postgresql: {parameters: {my.value: %q}}\n%s: {key%d: 1}", value, section, i)), patroni.Options{})
		testkit.Must(t, err)
		text, err := r.YAML()
		testkit.Must(t, err)
		cfg, err := member.Parse("member.yaml", text)
		testkit.Must(t, err)
		if got := cfg.Server.Parameters; got["my.value"] != value || !maps.Equal(got, r.Config.Server.Parameters) {
			t.Fatalf("%q: the file has %q", value, got)
		}
		if !slices.ContainsFunc(r.Notes, func(n patroni.Note) bool { return n.Key == fmt.Sprintf("%s.key%d", section, i) }) {
			t.Fatalf("the unknown key in %s is not listed: %v", section, r.Notes)
		}
	}
}

func FuzzConvert(f *testing.F) {
	s := sample(f, "")
	f.Add(s.Local[0].Text, s.Dynamic.Text)
	f.Add([]byte("tags: {replicatefrom: [a]}\npostgresql: 1"), []byte("<<: [{ttl: 1}]"))
	f.Fuzz(func(t *testing.T, local, dynamic []byte) {
		s := patroni.Source{Local: []patroni.File{{Text: local}}, Dynamic: patroni.File{Text: dynamic}}
		if r, err := patroni.Convert(s, patroni.Options{}); err == nil && (!r.Config.Shadow || r.Config.Validate() != nil) {
			t.Errorf("the result is not a valid member in shadow mode: %+v", r)
		}
	})
}

const minimal = `scope: orders
name: pg1
etcd3: {hosts: "e1,e2"}
postgresql:
  listen: 10.0.0.11
  data_dir: /data
  authentication: {replication: {username: replicator, password: secret-of-replication}}
`

// overridden returns a minimal configuration, overridden by one more local file.
func overridden(more string) patroni.Source {
	return patroni.Source{Local: []patroni.File{{Text: []byte(minimal)}, {Text: []byte(more)}}, Dynamic: patroni.File{Text: []byte("ttl: 30")}}
}

func TestPriorityZeroPreventsPromotion(t *testing.T) {
	if got := describe(t, overridden("tags: {failover_priority: 0}")); !strings.Contains(got, "neverPromote: true") {
		t.Errorf("the member file lacks neverPromote:\n%s", got)
	}
}

// TestReplicationStaysAsStrict checks that the members' rule requires what Patroni's rules did.
func TestReplicationStaysAsStrict(t *testing.T) {
	const certificate, admit = "sslcert: /c, sslkey: /k", "replication replicator 0.0.0.0/0 "
	for _, tt := range []struct{ rules, login, sslmode, clientCert, user, note string }{
		{rules: "host " + admit + "md5, host all all all reject"},
		{rules: "hostssl " + admit + "md5", login: "sslmode: prefer", sslmode: "require"},
		{rules: "hostssl " + admit + "md5", login: "sslmode: verify-full", sslmode: "verify-full"},
		{rules: "hostnossl all all all reject, host " + admit + "md5", sslmode: "require"},
		{rules: "hostssl " + admit + "md5 clientcert=1", login: certificate, sslmode: "require", clientCert: "verify-ca"},
		{rules: "hostssl " + admit + "md5 clientcert=verify-full", login: certificate, sslmode: "require", clientCert: "verify-full", user: "replicator"},
		{rules: "hostssl replication all 10.0.0.0 255.0.0.0 cert", login: certificate, sslmode: "require", clientCert: "verify-full", user: "replicator"},
		{rules: "hostssl " + admit + "cert map=hosts", login: certificate, sslmode: "require", clientCert: "verify-ca", note: "not its name"},
		{rules: "host replication all 10.9.0.0/16 reject, host " + admit + "md5", note: "rejects 10.9.0.0/16"},
		{rules: "host " + admit + "gss", note: "instead of host gss"},
	} {
		s := overridden(fmt.Sprintf("postgresql: {pg_hba: [%s], authentication: {replication: {%s}}}", tt.rules, tt.login))
		r, err := patroni.Convert(s, patroni.Options{})
		testkit.Must(t, err)
		got := r.Config.Replication
		if got.Params["sslmode"] != tt.sslmode || got.ClientCert != tt.clientCert || got.User != tt.user || !strings.Contains(describe(t, s), tt.note) {
			t.Errorf("want %+v, got:\n%s", tt, describe(t, s))
		}
	}
	if got := describe(t, overridden("postgresql: {pg_hba: [hostssl "+admit+"cert]}")); !strings.Contains(got, "set sslcert and sslkey") {
		t.Errorf("without a certificate, want an error that names the keys, got:\n%s", got)
	}
}

func TestEnvironment(t *testing.T) {
	const both = "- http://a:2379\n  - http://b:2380\n"
	for _, tt := range []struct{ name, value, want, not string }{
		{name: "RESTAPI_VERIFY_CLIENT", value: "required", want: "set http.clientCA", not: "openRead"},
		{name: "RESTAPI_USERNAME", value: "admin", want: "restapi.authentication"},
		{name: "CITUS_DATABASE", value: "citus", want: "cannot take over"},
		{name: "ETCD3_HOSTS", value: "[a:2379, b:2380]", want: both},
		{name: "ETCD3_HOSTS", value: "- a\n- b:2380", want: both},
		{name: "ETCD3_HOSTS", value: "'a:2379','b:2380'", want: both},
		{name: "ETCD3_HOSTS", value: "[fd00::1]:2379,[fd00::2]", want: "http://[fd00::2]:2379"},
		{name: "ETCD3_HOSTS", value: "[fd00::1]", want: "http://[fd00::1]:2379"},
	} {
		s := overridden("")
		s.Env = func(name string) string { return map[string]string{"PATRONI_" + tt.name: tt.value}[name] }
		if got := describe(t, s); !strings.Contains(got, tt.want) || (tt.not != "" && strings.Contains(got, tt.not)) {
			t.Errorf("want %+v, got:\n%s", tt, got)
		}
	}
}

// TestAutomaticWatchdog checks that the device is used only if Patroni could have opened it.
func TestAutomaticWatchdog(t *testing.T) {
	dir := t.TempDir()
	device, path := filepath.Join(dir, "watchdog"), filepath.Join(dir, "patroni.yml")
	testkit.Must(t, os.WriteFile(path, []byte(strings.Replace(minimal, "/data", dir, 1)+"watchdog: {device: "+device+"}"), 0o600))
	for _, exists := range []bool{false, true} {
		if exists {
			testkit.Must(t, os.WriteFile(device, nil, 0o600))
		}
		s, err := patroni.Load(path, "testdata/dynamic.json", nil)
		testkit.Must(t, err)
		if got := describe(t, s); strings.Contains(got, "device: "+device) != exists || strings.Contains(got, "only the guard") == exists {
			t.Errorf("the device exists: %v; want it in the file or in a note, got:\n%s", exists, got)
		}
	}
}
