// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"errors"
	"net"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/network/hostcache"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestNodeResolvesItsPeersWithoutANameService(t *testing.T) {
	names := testkit.NameService{Name: "m2.invalid.", Addresses: []string{"127.0.0.2", "::1"}}
	resolver := cachingResolver(&hostcache.Cache{Resolve: names.Resolve})
	resolver.PreferGo = true
	for phase := range names.Phases {
		got, err := resolver.LookupHost(t.Context(), names.Name)
		if slices.Sort(got); !slices.Equal(got, names.Addresses) {
			t.Errorf("addresses while the name service %s = %v, %v; want %v", phase, got, err, names.Addresses)
		}
		// A timeout here would delay every name that is in a later search domain.
		_, err = resolver.LookupHost(t.Context(), "m2.other.invalid.")
		if dns, ok := errors.AsType[*net.DNSError](err); !ok || dns.IsTimeout {
			t.Errorf("error for an unknown name while the name service %s = %v, want one that is no timeout", phase, err)
		}
	}
}
