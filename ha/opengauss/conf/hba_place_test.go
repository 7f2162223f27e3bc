// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

func TestSetBefore(t *testing.T) {
	rule := func(text string) conf.HBARule {
		r, ok, err := conf.ParseHBARule(text)
		if !ok || err != nil {
			t.Fatalf("ParseHBARule(%q) found no rule (error %v)", text, err)
		}
		return r
	}
	replication := func(r conf.HBARule) bool { return slices.Contains(r.Databases, conf.HBAToken{Text: "replication"}) }
	ours := rule("host replication dr 10.0.0.1/32 sha256")
	const line = "host    replication     dr              10.0.0.1/32             sha256\n"
	for name, tt := range map[string]struct{ text, want string }{
		"none of the kind":  {"local all all trust", "local all all trust\n" + line},
		"before the others": {"# a\nlocal all all trust\nhost replication a 10.0.0.0/8 trust\n", "# a\nlocal all all trust\n" + line + "host replication a 10.0.0.0/8 trust\n"},
		"too low":           {"host replication a 10.0.0.0/8 trust\r\nhost replication dr 10.0.0.1/32 sha256\r\n", line[:len(line)-1] + "\r\nhost replication a 10.0.0.0/8 trust\r\n"},
		"there, other way":  {"host replication dr 10.0.0.1/32 trust # b\nhost replication a 10.0.0.0/8 trust\n", "host replication dr 10.0.0.1/32 sha256 # b\nhost replication a 10.0.0.0/8 trust\n"},
	} {
		h := conf.ParseHBA("h", tt.text)
		for range 2 { // the second run must change nothing
			if err := h.SetBefore(ours, replication); err != nil || h.String() != tt.want {
				t.Errorf("%s: %v\n%q, want\n%q", name, err, h, tt.want)
			}
		}
	}
	h := conf.ParseHBA("h", "local all all trust\n")
	if err := h.SetBefore(conf.HBARule{Type: "host"}, replication); !errors.Is(err, conf.ErrInvalid) || h.String() != "local all all trust\n" {
		t.Errorf("half a rule: %v\n%s", err, h)
	}
}

func TestRemove(t *testing.T) {
	h := conf.ParseHBA("h", "local all all trust\nhost all a 10.0.0.1/32 md5\nhost all a 10.0.0.1 255.255.255.255 trust # twice\nhost all a 10.0.0.1/32 trust\n")
	r, _, _ := conf.ParseHBARule("host all a 10.0.0.1/32 trust")
	if n := h.Remove(r); n != 2 || h.String() != "local all all trust\nhost all a 10.0.0.1/32 md5\n" {
		t.Errorf("removed %d:\n%s\nwant two rules removed, and the others unchanged", n, h)
	}
}
