// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
)

func TestParametersThatContradictDurability(t *testing.T) {
	for _, x := range []struct {
		k           int
		name, value string
		warned      bool
	}{
		{1, "synchronous_commit", "off", true},
		{1, "synchronous_commit", "LOCAL", true},
		{1, "synchronous_commit", "remote_write", true},
		{1, "synchronous_commit", "remote_apply", false},
		{1, "synchronous_commit", "true", false},
		{0, "synchronous_commit", "off", false},
		{1, "fsync", "false", true},
		{1, "fsync", "on", false},
		{0, "fsync", "off", false},
	} {
		c := member.Config{Settings: ha.Settings{Durability: ha.Durability{K: x.k}}, Server: member.Server{Parameters: map[string]string{x.name: x.value}}}
		warned := false
		for _, w := range c.Warnings() {
			warned = warned || strings.HasSuffix(w.Key, "."+x.name)
		}
		if warned != x.warned {
			t.Errorf("k %d, %s = %s: warnings %v", x.k, x.name, x.value, c.Warnings())
		}
	}
}
