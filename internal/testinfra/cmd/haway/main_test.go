// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestWaysLeadToThePromotion(t *testing.T) {
	longtest.Skip(t, "rebuilds package ha with coverage counters")
	var out bytes.Buffer
	if err := count(t.Context(), "../../../..", true, &out); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"failover\tpromotion.go\t*promotion.advance\n", "failover: ",
		"switchover\tadmin.go\t*Admin.Switchover\n", "switchover\tpromotion.go\t*promotion.advance\n", "switchover: ",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, out.String())
		}
	}
}
