// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf_test

import (
	"net"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
)

func TestWithOpenings(t *testing.T) {
	interfaces := func() ([]net.Addr, error) {
		return []net.Addr{&net.IPNet{IP: net.IP{127, 0, 0, 1}, Mask: net.CIDRMask(8, 32)}, &net.IPNet{IP: net.IP{10, 0, 0, 11}, Mask: net.CIDRMask(24, 32)}}, nil
	}
	for rule, networks := range map[string][]string{
		"host all app 10.0.0.0/24 sha256":     nil,
		"host all app samehost sha256":        nil,
		"host all app samenet reject":         nil,
		"local all app sha256":                nil,
		"hostssl all app samenet sha256":      {"10.0.0.0/24"},
		"host all app all sha256":             {"0.0.0.0/0", "::/0"},
		"host all app web.example.com sha256": {"0.0.0.0/0", "::/0"},
	} {
		want := []string{rule, rule}
		for _, network := range networks {
			want = append(want, "host template0 gausskit_none "+network+" sha256")
		}
		if got, err := gsconf.WithOpenings([]string{rule, rule}, interfaces); err != nil || !slices.Equal(got, want) {
			t.Errorf("WithOpenings(%q) = %q, %v, want %q", rule, got, err, want)
		}
	}
}
