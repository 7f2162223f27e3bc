// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service_test

import (
	"errors"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/topology/service"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

func read(t testing.TB, path string) string {
	text, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestReadsKeysOfAllSections(t *testing.T) {
	c, err := service.Parse("f", []byte("clusters:\r\n\t- {name: Orders, seeds: db1:5432, recover: yes, user: dba}\r\n"+
		"mysql: {user: a, replication_user: b}\r\nrecovery: {coolDown: {failover: 2 min}}\r\npoll: {networks: [10.0.0.0/8]}\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	cluster := c.Clusters[0]
	got := []any{cluster.Name, cluster.Seeds, cluster.Recover, cluster.User, c.MySQL.User, c.MySQL.ReplicationUser, c.Recovery.CoolDown.Failover, c.Poll.Networks[0].String()}
	if want := []any{"Orders", []string{"db1:5432"}, true, "dba", "a", "b", 2 * time.Minute, "10.0.0.0/8"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestConfigErrorsNameTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"clusters:\n  - {name: a, seeds: [h:1], recovery: true}":          "f:2:29: clusters[0].recovery: no such key; did you mean recover?",
		"clusters: [{name: a, seeds: [h]}]":                               "clusters[0].seeds[0]: ",
		"clusters: [{name: a/b, seeds: [h:1]}]":                           "clusters[0].name: ",
		"clusters: [{name: a, seeds: [h:1]}, {name: a, seeds: [g:1]}]":    "duplicate name",
		"clusters: [{name: a, seeds: [h:1]}, {name: b, seeds: [h:1]}]":    "also belongs to cluster a",
		"members: [{address: h, promotion: always}]":                      "want prefer, neutral, avoid or never",
		"recovery: {clusters: ['*']}":                                     ".* selects all clusters",
		"poll: {timeout: 5}":                                              "want a duration with a unit",
		"hooks: {fence: [{run: power-off}]}":                              "hooks.fence[0].run: want a list that begins with the absolute path",
		"postgresql: {password: {file: secret}}":                          "want an absolute path",
		"postgresql: {osUser: -oProxyCommand=x}":                          "want a user name",
		"name: c\nstore: {embedded: {peers: [a=10.0.0.1, b=10.0.0.2]}}\n": "f:2:20: store.embedded.peers: must include",
	} {
		if _, err := service.Parse("f", []byte(text)); !errors.Is(err, member.ErrConfig) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestSamplesAreValid(t *testing.T) {
	samples := []string{read(t, "packaging/monitor.yaml")}
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(read(t, "docs/monitor/monitor.md")+read(t, "docs/monitor/monitor-failover.md")+read(t, "docs/reference/monitor-file.md"), -1) {
		samples = append(samples, block[1])
	}
	for _, sample := range samples {
		if _, err := service.Parse("sample", []byte(sample)); err != nil {
			t.Errorf("Parse rejects a sample: %v\n%s", err, sample)
		}
	}
}

func TestPageListsEveryKey(t *testing.T) {
	page := read(t, "docs/reference/monitor-file.md")
	var walk func(reflect.Type)
	walk = func(typ reflect.Type) {
		for _, f := range reflect.VisibleFields(typ) {
			name, of := configfile.FieldName(f), f.Type
			for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
				of = of.Elem()
			}
			if name != "" && !regexp.MustCompile("[`.]"+name+"[`.[]").MatchString(page) {
				t.Errorf("the page lacks the key %s", name)
			}
			if name != "" && of.Kind() == reflect.Struct && strings.Contains(of.PkgPath(), "/topology/") {
				walk(of)
			}
		}
	}
	walk(reflect.TypeFor[service.Config]())
}

func FuzzParse(f *testing.F) {
	f.Add(read(f, "packaging/monitor.yaml"))
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := service.Parse("f", []byte(text)); err != nil && !errors.Is(err, member.ErrConfig) {
			t.Fatal(err)
		}
	})
}
