// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"reflect"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
)

func TestFenceFlagsBecomeTheSection(t *testing.T) {
	flags := fenceFlags{agent: "fence_x", options: []string{"url=https://a:1/?b=c", "m1:ip=::1", "m1:plug=2"}, secrets: []string{"m1:password=/pw"}}
	want := member.Fence{
		Agent: "fence_x", Options: map[string]string{"url": "https://a:1/?b=c"}, Secrets: map[string]member.Secret{},
		Hosts: []member.FenceHost{{
			Member: "m1", Options: map[string]string{"ip": "::1", "plug": "2"}, Secrets: map[string]member.Secret{"password": {File: "/pw"}},
		}},
	}
	if got, err := flags.section(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("section() = %+v, %v; want %+v", got, err, want)
	}
	for _, bad := range []fenceFlags{
		{options: []string{"ip=a"}}, {agent: "fence_x", options: []string{"ip"}}, {agent: "fence_x", options: []string{"m1:=a"}},
		{agent: "fence_x", secrets: []string{"password="}},
	} {
		if _, err := bad.section(); err == nil {
			t.Errorf("section() of %+v succeeded, want an error", bad)
		}
	}
}

func TestBundleOmitsTheOptionsThatAnAgentQuotes(t *testing.T) {
	secrets, err := secretsOf(&member.Config{Fence: member.Fence{
		Options: map[string]string{"community": "private-1"},
		Hosts:   []member.FenceHost{{Member: "db-host-1", Options: map[string]string{"plug": "db-host-1", "password_script": "/bin/get private-2"}}},
	}})
	const want = "db-host-1: snmpget -c (omitted); (omitted)"
	if got := secrets.Text("db-host-1: snmpget -c private-1; /bin/get private-2"); err != nil || got != want {
		t.Errorf("the redacted text is %q, with the error %v; want %q", got, err, want)
	}
}
