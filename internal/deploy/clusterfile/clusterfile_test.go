// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clusterfile_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const minimal = "cluster: orders\nengine: opengauss\nhosts:\n  - {name: m1, address: 10.0.0.11}\n"

func TestCompleteFile(t *testing.T) {
	f, err := clusterfile.Load("testdata/complete.yaml")
	testkit.Must(t, err)
	first := f.Sites[0]
	want := keys.Keys{
		"backupRepository.location": `"s3://backups/production"`, "backupRepository.retention": `"14d"`,
		"backupRepository.s3.accessKey": `{"file":"/etc/gausskit/secrets/access-key"}`, "backupRepository.s3.secretKey": `{"env":"KEY"}`,
		"server.parameters.pg_stat_statements.max": `"100"`, "server.parameters.shared_buffers": keys.Unset, "server.access": keys.Unset, "tls.names": `["db.example.com"]`,
	}
	if !maps.Equal(first.Keys, want) {
		t.Errorf("the keys for all hosts = %v\nwant %v", first.Keys, want)
	}
	got := fmt.Sprint(f.Archive, " ", f.TLS, " ", f.Compatibility, " ", f.Copies, " ", first.Hosts[1].Port, " ", first.Hosts[1].Keys, " ",
		f.Destination(first.Hosts[0]), " ", f.Destination(first.Hosts[1]), " ", f.Sites[1].Cluster)
	const summary = `testdata/server.tar.bz2 true PG map[/etc/gausskit/secrets/access-key:testdata/keys/access-key] 15400 map[tags.zone:"b"] ` +
		"admin@10.0.0.11 ssh://admin@db2:2222 south"
	if got != summary {
		t.Errorf("the file has %s\nwant %s", got, summary)
	}
}

func TestMistakesAreReportedWithTheirPlace(t *testing.T) {
	for added, want := range map[string]string{
		"  - {name: m1, address: 10.0.0.12}":                       "5:6: hosts[1].name: m1 is listed twice",
		"  - {name: m2, address: '10.0.0.11:5433'}":                "hosts[1].address: m2 has the same host as m1: 10.0.0.11",
		"  - {name: m2, adress: 10.0.0.12}":                        "did you mean address?",
		"  - {name: m2}":                                           "hosts[1].address: missing",
		"  - 10.0.0.12":                                            "want a mapping",
		"  - {name: m2, address: 10.0.0.12, ssh: -oProxyCommand=}": "hosts[1].ssh",
		"  - {name: m2, address: 10.0.0.12, settings: {ttl: 9s}}":  "cannot be set for one host",
		"  - {name: w, address: 10.0.0.12, witness: true}":         "needs at least two members",
		"name: m1":              "belongs in an entry of hosts",
		"tls: maybe":            "want true or false",
		"compatibility: oracle": "want A, B, C, D or PG",
		"timing: slow":          "want fast",
		"tablespaces: [data]":   "want an absolute path",
		"replication: {password: hunter2-hunter2}":            "must not contain a secret",
		"secondSite: {cluster: orders}":                       "secondSite.hosts: missing",
		"server: {env: {A: {file: a/key}, B: {file: b/key}}}": "rename one",
	} {
		_, err := clusterfile.Parse("c.yaml", []byte(minimal+added))
		if !errors.Is(err, member.ErrConfig) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("Parse with %q = %v, want an error with %q", added, err, want)
		}
	}
}

func TestMistypedEngineIsOneMistake(t *testing.T) {
	_, err := clusterfile.Parse("c.yaml", []byte("{cluster: c, engine: openguass, archive: a.tar, dcf: true, hosts: [{name: m1, address: db1}]}"))
	if err == nil || strings.Contains(err.Error(), "\n") {
		t.Errorf("Parse = %v, want one problem", err)
	}
}

func TestXMLOfOM(t *testing.T) {
	f, err := clusterfile.Load("testdata/cluster.xml")
	testkit.Must(t, err)
	text, err := f.Text()
	testkit.Must(t, err)
	const want = `cluster: orders
engine: opengauss
port: 15400
hosts:
- {name: dn_6001, address: 10.0.0.11, dataDir: /opt/om/data/dn, tags: {zone: AZ1}}
- {name: dn_6002, address: 10.0.0.12, dataDir: /opt/om/data/dn, tags: {zone: AZ2}}
server: {programs: /opt/om/app}
`
	if string(text) != want {
		t.Errorf("the XML file as YAML is\n%s\nwant\n%s", text, want)
	}
	group, err := clusterfile.Parse("cluster.xml", []byte(strings.Replace(string(f.XML), "<CLUSTER>", `<CLUSTER><PARAM name="enable_dcf" value="on"/>`, 1)))
	if err != nil || !group.DCF {
		t.Errorf("Parse of a file with enable_dcf = %+v, %v; want a DCF group", group, err)
	}
}

// checkRoundTrip checks that a valid file keeps its members' keys when it is written and read again.
func checkRoundTrip(t *testing.T, text []byte) {
	f, err := clusterfile.Parse("/c.yaml", text)
	if err != nil {
		if !errors.Is(err, member.ErrConfig) {
			t.Fatalf("Parse(%q) = %v, want ErrConfig", text, err)
		}
		return
	}
	written, err := f.Text()
	testkit.Must(t, err)
	again, err := clusterfile.Parse("/c.yaml", written)
	if err != nil {
		t.Fatalf("cannot read the written form of %q: %v\n%s", text, err, written)
	}
	for i, s := range f.Sites {
		for j, h := range s.Hosts {
			other := again.Sites[i].Hosts[j]
			if before, after := (keys.Keys{}).With(s.Keys, h.Keys), (keys.Keys{}).With(again.Sites[i].Keys, other.Keys); !reflect.DeepEqual(before, after) {
				t.Fatalf("the keys of %s changed from %v to %v in:\n%s", h.Name, before, after, written)
			}
		}
	}
}

func samples(t testing.TB) (all [][]byte) {
	for _, name := range []string{"complete.yaml", "cluster.xml"} {
		text, err := os.ReadFile("testdata/" + name)
		testkit.Must(t, err)
		all = append(all, text)
	}
	return append(all, []byte(minimal))
}

func TestEditedFilesSurviveARoundTrip(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, sample := range samples(t) {
		checkRoundTrip(t, sample)
		for range 200 {
			at := random.IntN(len(sample) - 8)
			checkRoundTrip(t, []byte(string(sample[:at])+string(sample[at+random.IntN(8):])))
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, sample := range samples(f) {
		f.Add(sample)
	}
	f.Fuzz(checkRoundTrip)
}
