// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"errors"
	"net"
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/test/etcdtest"
)

func TestRenewedAuthorityOfEtcdIsUsed(t *testing.T) {
	t.Parallel()
	a, local := newAuthority(t), net.IPv4(127, 0, 0, 1)
	a.sign("server", local)
	a.sign("m1", local)
	s := server(t, etcdtest.WithTLS(a.file("server"), a.file("server-key"), a.file("ca")))
	store, err := member.OpenStore(&member.Config{Store: member.Store{
		Endpoints: s.Endpoints(), TLS: member.TLS{CA: a.file("ca"), Cert: a.file("m1"), Key: a.file("m1-key")},
	}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	put(t, store, "a", "1")
	restart := func(what string) {
		t.Helper()
		s.Stop()
		if err := errors.Join(s.Restart(bounded(t, patience)), retry(bounded(t, patience), loader(store))); err != nil {
			t.Fatalf("%s: cannot restart etcd and read from it: %v", what, err)
		}
	}
	a.cert, a.key = a.sign("ca", nil)
	a.sign("server", local)
	a.sign("m1", local)
	restart("with a new authority")
	if err := os.WriteFile(a.file("m1-key"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	restart("while a file is half written")
}
