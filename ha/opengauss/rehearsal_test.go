// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

func TestRehearsalTriesThePeers(t *testing.T) {
	c, ctx := newMembers(t, 2), t.Context()
	c.pair(t)
	admit := func(method string) {
		if err := errors.Join(os.WriteFile(c[0].path("pg_hba.conf"), []byte("local all all trust\nhost all all 127.0.0.1/32 "+method+"\n"), 0o600), c[0].signal(syscall.SIGHUP)); err != nil {
			t.Fatal(err)
		}
	}
	c[1].cfg.Password = "Wrong_123"
	warning := func() string { // a new engine has no cached result
		w, _ := c[1].newEngine().Rehearse(ctx, []ha.Upstream{c[0].Upstream()}).Get(readiness.RejoinBlocked)
		return w.Text
	}
	admit("reject")
	await(t, "a warning about the rule", func() bool { return strings.Contains(warning(), "cannot log in to m-1") })
	admit("sha256")
	await(t, "the end of the warning", func() bool { return warning() == "" })
	for range 11 { // more than failed_login_attempts
		if got := warning(); got != "" {
			t.Fatalf("warning = %q, want none", got)
		}
	}
	if _, err := c[0].Has(ctx, "a"); err != nil {
		t.Errorf("cannot log in after the rehearsals: %v", err)
	}
	if err := c[0].Kill(); err != nil {
		t.Fatal(err)
	}
	await(t, "a warning about the port", func() bool { return strings.Contains(warning(), "cannot replicate from m-1") })
}
