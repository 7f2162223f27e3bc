// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hba_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/format/hba"
)

func TestEarlierRuleHidesOrCoversALaterOne(t *testing.T) {
	for _, c := range []struct {
		first, later  string
		hides, covers bool
	}{
		{"host all app samenet scram-sha-256", "host all all all reject", true, false},
		{"host all app samenet scram-sha-256", "host orders app 10.0.0.0/24 scram-sha-256", false, false},
		{"host all all all md5", `hostssl "my db","all" app 10.0.0.1 255.255.255.255 reject # note`, true, true},
		{"host all all 10.0.0.0 255.0.0.0 md5", "host all app 10.1.0.0/16 md5 clientcert=verify-ca", true, true},
		{"host all all 10.0.0.0/8 md5", "host all all 192.168.0.0/16 reject", false, false},
		{"host all all 0.0.0.0/0 md5", "host all all ::/0 reject", false, false},
		{"host all all all md5", "host replication all all reject", false, false},
		{`host "all" all all md5`, "host orders all all reject", false, false},
		{"hostssl all all all md5", "hostnossl all all all reject", false, false},
		{"hostssl all all all md5", "host all all all reject", true, false},
		{"host all +staff all md5", "host all alice all reject", true, false},
		{"host all bob, carol all md5", `host all "carol" all reject`, true, true},
		{"local all all peer", "host all all all reject", false, false},
		{"local all all peer", "local orders app reject", true, true},
	} {
		first, _ := hba.Parse(c.first)
		later, _ := hba.Parse(c.later)
		if hides, covers := first.Hides(later), first.Covers(later); hides != c.hides || covers != c.covers {
			t.Errorf("%q before %q: hides %t and covers %t, want %t and %t", c.first, c.later, hides, covers, c.hides, c.covers)
		}
	}
	if r, _ := hba.Parse("host all all all ldap ldapbindpasswd=secret"); strings.Contains(r.String(), "secret") {
		t.Errorf("String shows the options: %s", r)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`host "a b",c +d 10.0.0.0 255.0.0.0 md5 x=y # z`)
	f.Fuzz(func(t *testing.T, line string) {
		if r, ok := hba.Parse(line); ok && r.Hides(r) {
			t.Errorf("%q hides itself", line)
		}
	})
}
