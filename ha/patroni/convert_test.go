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

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sample returns the configuration in testdata, overridden by one more local file.
func sample(t testing.TB, more string) patroni.Source {
	s, err := patroni.Load("testdata", "testdata/dynamic.json", nil)
	must(t, err)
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
	must(t, err)
	for _, n := range r.Notes {
		text = fmt.Appendf(text, "# %s: %s\n", n.Key, n.Text)
	}
	return string(text)
}

func TestSample(t *testing.T) {
	testkit.Golden(t, *update, "testdata/member.txt", describe(t, sample(t, "")))
}

func TestVariations(t *testing.T) {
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
		{local: "tags: {failover_priority: 0}", want: "neverPromote: true"},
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
			t.Errorf("%+v:\n%s", tt, got)
		}
	}
}

func TestWrite(t *testing.T) {
	s, path := sample(t, ""), filepath.Join(t.TempDir(), "etc", "member.yaml")
	s.Env = func(name string) string {
		return map[string]string{"PATRONI_REPLICATION_PASSWORD": "secret-of-env"}[name]
	}
	r, err := patroni.Convert(s, patroni.Options{Path: path})
	must(t, err)
	must(t, errors.Join(r.Write(), r.Write()))
	cfg, err := member.Load(path)
	must(t, err)
	if password, err := cfg.Replication.Password.Read(); password != "secret-of-env" || len(cfg.Warnings()) > 0 || cfg.Settings != r.Config.Settings {
		t.Errorf("password %q, %v; warnings %v; settings %+v", password, err, cfg.Warnings(), cfg.Settings)
	}
	if strings.Contains(fmt.Sprintf("%+v", r), "secret-of") {
		t.Error("the result prints a secret")
	}
	must(t, os.WriteFile(path, []byte("edited"), 0o600))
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
		must(t, err)
		text, err := r.YAML()
		must(t, err)
		cfg, err := member.Parse("member.yaml", text)
		must(t, err)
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
