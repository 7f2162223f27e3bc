// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
)

const sample = "testdata/member.yaml"

func sampleText(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(sample)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestLoad(t *testing.T) {
	c, err := member.Load(sample)
	if err != nil {
		t.Fatal(err)
	}
	if c.Cluster != "orders" || c.Name != "m1" || len(c.Store.Endpoints) != 2 || c.Engine != member.PostgreSQL {
		t.Errorf("read %+v; want member m1 of orders, on PostgreSQL with two endpoints", c)
	}
	if is := c.Server.Parameters["log_connections"]; is != "on" {
		t.Errorf("log_connections is %q, want on as in the file", is)
	}
	want := ha.Settings{
		TTL: 5 * time.Second, MaxLag: 32 * ha.MiB, Durability: ha.Durability{K: 1, Quorum: true},
		FailBack: ha.FailBack{Mode: ha.FailBackPreferred, From: 2 * time.Hour, To: 4*time.Hour + 30*time.Minute},
	}
	if c.Settings != want {
		t.Errorf("the settings are %+v, want %+v", c.Settings, want)
	}
	if w := c.Warnings(); len(w) > 0 {
		t.Errorf("warnings: %v; want none", w)
	}
}

// TestEncodingsAndLineEndings verifies that the same file yields the same configuration in every
// encoding and with every line ending.
func TestEncodingsAndLineEndings(t *testing.T) {
	text := sampleText(t)
	want, err := member.Parse("a", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	wide := func(order [2]int, mark bool) string {
		var b strings.Builder
		units := utf16.Encode([]rune(text))
		if mark {
			units = append([]uint16{0xfeff}, units...)
		}
		for _, u := range units {
			two := [2]byte{byte(u >> 8), byte(u)}
			b.Write([]byte{two[order[0]], two[order[1]]})
		}
		return b.String()
	}
	asJSON, err := json.MarshalIndent(want, "", "\t")
	if err != nil {
		t.Fatal(err)
	}
	byTabs := strings.ReplaceAll(strings.ReplaceAll(text, "- name", "-\tname"), "  ", "\t")
	for name, form := range map[string]string{
		"byte-order mark":           "\ufeff" + text,
		"UTF-16":                    wide([2]int{1, 0}, true),
		"UTF-16, big end first":     wide([2]int{0, 1}, true),
		"UTF-16 without a mark":     wide([2]int{1, 0}, false),
		"Windows' line ends":        strings.ReplaceAll(text, "\n", "\r\n"),
		"old line ends":             strings.ReplaceAll(text, "\n", "\r"),
		"no last line end":          strings.TrimRight(text, "\n"),
		"blanks at the ends":        strings.ReplaceAll(text, "\n", "  \t\n"),
		"tabs":                      byTabs,
		"tabs after the names":      strings.ReplaceAll(text, ": ", ":\t"),
		"hard blanks":               strings.ReplaceAll(text, "  ", "\u00a0\u00a0"),
		"names in capitals":         strings.NewReplacer("cluster:", "CLUSTER:", "dataDir:", "DataDir:", "shared_buffers", "Shared_Buffers", "ttl", "TTL").Replace(text),
		"names as others have them": strings.NewReplacer("dataDir:", "data_dir:", "maxLag:", "max-lag:", "failBack", "fail_back").Replace(text),
		"hard blanks after names":   strings.ReplaceAll(text, ": m1", ":\u00a0m1"),
		"the frame of a page":       "```yaml\n" + text + "```\n",
		"a name in capitals":        strings.Replace(text, ": orders", ": ORDERS", 1),
		"document marks":            "---\n" + text + "...\n",
		"JSON":                      string(asJSON),
	} {
		got, err := member.Parse("a", []byte(form))
		if err != nil {
			t.Errorf("%s: Parse: %v", name, err)
			continue
		}
		if a, b := shown(t, got), shown(t, want); a != b {
			t.Errorf("%s: read\n%s\nwant\n%s", name, a, b)
		}
	}
}

func shown(t *testing.T, c member.Config) string {
	t.Helper()
	text, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestConfigRoundTrip verifies that Load can read a configuration that a program has marshaled.
func TestConfigRoundTrip(t *testing.T) {
	for _, file := range []string{sample, "testdata/complete.yaml"} {
		want, err := member.Load(file)
		if err != nil {
			t.Fatal(err)
		}
		text, err := yaml.Dump(want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := member.Parse("a", text)
		if err != nil || shown(t, got) != shown(t, want) {
			t.Errorf("%s: %v: written\n%s\nwant the same configuration when it is read again", file, err, text)
		}
	}
}

// TestAllProblemsAreReported verifies that each problem has a position and, for a misspelled name,
// a suggestion.
func TestAllProblemsAreReported(t *testing.T) {
	_, err := member.Parse("m1.yaml", []byte(`cluster: Or ders
name: m1
adress: 10.0.0.11:5432
dataDir: var/lib/orders/m1
store:
  endpoint: https://10.0.0.1:2379
replication:
  password: {file: secret}
  params: {host: y}
server:
  parameters:
    primary_conninfo: x
  access:
    - hostssl orders app 10.0.0.0/8 scram-sha-256
    - hostss orders app 10.0.0.0/8 scram-sha-256
settings:
  ttl: 5
  k: 3
  durability: {k: x, quorum: maybe}
  elections: 3
tags: [a]
log: {level: loud}
hooks: {promote: {run: tell}}
name: m3
`))
	if !errors.Is(err, member.ErrConfig) {
		t.Fatalf("got %v; want ErrConfig", err)
	}
	want := []string{
		"1:1: cluster: \"or ders\": want 1 to 63 characters from",
		"3:1: adress: no such key; did you mean address?",
		"4:1: dataDir: \"var/lib/orders/m1\": want an absolute path",
		"6:3: store.endpoint: no such key; did you mean endpoints?",
		"8:3: replication.password: \"secret\": want an absolute path",
		"9:12: replication.params.host: \"host\": want",
		"12:5: server.parameters.primary_conninfo: primary_conninfo is managed by the engine",
		"15:7: server.access[1]: \"hostss orders app 10.0.0.0/8 scram-sha-256\": want a rule",
		"17:8: settings.ttl: \"5\": want a duration with a unit",
		"18:3: settings.k: no such key here; did you mean settings.durability.k?",
		"19:19: settings.durability.k: \"x\": want a whole number",
		"19:30: settings.durability.quorum: \"maybe\": want true or false",
		"20:3: settings.elections: no such key",
		"21:7: tags: want a mapping, not a list",
		"22:7: log.level: \"loud\": want debug, info, warn or error",
		"23:19: hooks.promote.run: \"tell\": want the program's absolute path",
		"24:1: name: duplicate key, first used in line 2",
	}
	got := strings.Split(err.Error(), "\n")
	for i := range max(len(got), len(want)) {
		switch {
		case i >= len(got):
			t.Errorf("missing problem: %s", want[i])
		case i >= len(want):
			t.Errorf("unexpected problem: %s", got[i])
		case !strings.HasPrefix(got[i], "m1.yaml:"+want[i]):
			t.Errorf("got problem\n%s\nwant\nm1.yaml:%s", got[i], want[i])
		}
	}
}

// TestFilesThatCannotBeRead verifies that the message names the cause and the position.
func TestFilesThatCannotBeRead(t *testing.T) {
	text := sampleText(t)
	for name, tt := range map[string]struct{ text, want string }{
		"empty":             {" \n", "m: the file is empty"},
		"no YAML":           {"cluster: [a\nname: b\n", "m:"},
		"a star":            {"server:\n  listen: *\n", "m:2:12: did not find expected alphabetic or numeric character: a value that begins with * needs quotes"},
		"no blank":          {"cluster: a\nname:x\nstore: {}\n", "want a colon and a space after each key"},
		"two colons":        {"cluster: a: b\n", "m:1:11: mapping values are not allowed in this context: quote a value that contains a colon"},
		"Latin 1":           {"# caf\xe9\n" + text, "m:1:6: invalid UTF-8"},
		"tabs and blanks":   {"cluster: a\nstore:\n\tendpoints: x\n        prefix: y\n", "m:3:1: the indentation mixes tabs and spaces"},
		"half a character":  {"\xff\xfea\x00b", "m: the UTF-16 text ends in the middle of a character"},
		"too large":         {strings.Repeat("# much\n", 200_000), "m: the file has 1400000 bytes"},
		"a list":            {"- a\n", "m:1:1: want a mapping, not a list"},
		"too many by alias": {bomb(), "m: the file has too many values"},
	} {
		_, err := member.Parse("m", []byte(tt.text))
		if !errors.Is(err, member.ErrConfig) || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %.300v, want %s", name, err, tt.want)
		}
	}
	if _, err := member.Load(filepath.Join(t.TempDir(), "none")); !errors.Is(err, os.ErrNotExist) || errors.Is(err, member.ErrConfig) {
		t.Errorf("no file: %v", err)
	}
}

// bomb returns a small file whose aliases expand to millions of nodes.
func bomb() string {
	var b strings.Builder
	b.WriteString("setup:\n  roles:\n    - {name: a, options: &o [" + strings.Repeat("login, ", 2000) + "login]}\n")
	for i := range 2000 {
		fmt.Fprintf(&b, "    - {name: r%d, options: *o}\n", i)
	}
	return b.String()
}

// TestParseOfAnOpenGaussMember parses the file of an openGauss member, and rejects keys that apply
// only to PostgreSQL.
func TestParseOfAnOpenGaussMember(t *testing.T) {
	const text = `
cluster: orders
name: m1
address: 10.0.0.11:5432
dataDir: /data/m1
engine: openGauss
store: {endpoints: "10.0.0.1:2379"}
replication:
  password: {env: P}
  peers: [{name: m2, address: 10.0.0.12:5432}, {name: m3, address: 10.0.0.13:5432}]
server:
  programs: /opt/opengauss
  parameters: {max_connections: 300}
  access: [host orders app 10.0.0.0/8 sha256]
`
	c, err := member.Parse("m", []byte(text))
	if err != nil || c.Engine != member.OpenGauss || len(c.Replication.Peers) != 2 {
		t.Errorf("Parse = %+v, %v; want an openGauss member with 2 peers", c, err)
	}
	for wrong, want := range map[string]string{
		"setup: {databases: [{name: 1st}]}\n":                "openGauss allows only letters",
		"settings: {arbitration: dcf, durability: {k: 1}}\n": "not allowed with Arbitration dcf, where the group's majority confirms",
		"tags: {parent: m2}\n":                               "tags.parent: \"m2\": needs Tags.Cascade",
		"stopLimit: 5\n":                                     "stopLimit: \"5\": want a duration",
	} {
		if _, err := member.Parse("m", []byte(text+wrong)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", wrong, err, want)
		}
	}
	named := strings.Replace(text, "10.0.0.11", "m1.example.com", 1)
	if _, err := member.Parse("m", []byte(named)); err == nil || !strings.Contains(err.Error(), "m:4:1: address: ") {
		t.Errorf("a name in the place of an address: %v", err)
	}
}

// TestYAMLAliasesShareValues verifies that YAML aliases can share values between sections.
func TestYAMLAliasesShareValues(t *testing.T) {
	c, err := member.Parse("m", []byte(`
cluster: orders
name: m1
address: 10.0.0.1:5432
dataDir: /data
store: {endpoints: "10.0.0.1:2379"}
replication: {password: {env: P}}
setup:
  roles:
    - &app {name: app, options: [login, createdb]}
    - {<<: *app, name: other}
`))
	if err != nil {
		t.Fatal(err)
	}
	want := []member.Role{{Name: "app", Options: []string{"login", "createdb"}}, {Name: "other", Options: []string{"login", "createdb"}}}
	if !reflect.DeepEqual(c.Setup.Roles, want) {
		t.Errorf("got %+v; want %v", c.Setup.Roles, want)
	}
}

// TestSecretsStayHidden verifies that a secret in the file works, causes a warning, and is never
// printed.
func TestSecretsStayHidden(t *testing.T) {
	const secret = "hunter2"
	text := strings.Replace(sampleText(t), "{file: /etc/gausskit/replication}", secret, 1)
	c, err := member.Parse("m", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := c.Replication.Password.Read(); got != secret || err != nil {
		t.Errorf("the password is %q, %v", got, err)
	}
	if w := c.Warnings(); len(w) != 1 || !strings.Contains(w[0].Error(), "m:12:3: replication.password: the file contains the secret") {
		t.Errorf("warnings: %v; want one about the secret at 12:3", w)
	}
	for _, shown := range []string{shown(t, c), fmt.Sprint(c), fmt.Sprintf("%+v %#v", c, c), fmt.Sprint(c.Warnings())} {
		if strings.Contains(shown, secret) {
			t.Errorf("shows the secret: %s", shown)
		}
	}
}

func TestWorldReadableSecrets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	text := strings.Replace(sampleText(t), "/etc/gausskit/replication", file, 1)
	for mode, warnings := range map[os.FileMode]int{0o600: 0, 0o640: 0, 0o644: 1} {
		if err := errors.Join(os.WriteFile(file, []byte("x"), mode), os.Chmod(file, mode)); err != nil {
			t.Fatal(err)
		}
		c, err := member.Parse("m", []byte(text))
		if w := c.Warnings(); err != nil || len(w) != warnings {
			t.Errorf("mode %o: %v, %v; want %d warnings", mode, w, err, warnings)
		}
	}
}

func TestSecretRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	for _, text := range []string{"pass word\n", "pass word", "pass word\r\n", "\ufeffpass word\n"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := (member.Secret{File: file}).Read(); got != "pass word" || err != nil {
			t.Errorf("%q is read as %q, %v; want \"pass word\" and no error", text, got, err)
		}
	}
	t.Setenv("GAUSSKIT_TEST_SECRET", "x")
	if got, err := (member.Secret{Env: "GAUSSKIT_TEST_SECRET"}).Read(); got != "x" || err != nil {
		t.Errorf("got %q, %v; want \"x\" and no error", got, err)
	}
	for _, s := range []member.Secret{{Env: "GAUSSKIT_TEST_NONE"}, {File: file + ".none"}, {File: file, Env: "X"}} {
		if _, err := s.Read(); err == nil {
			t.Errorf("%v: no error; want an error", s)
		}
	}
}
