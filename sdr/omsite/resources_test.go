// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"slices"
	"testing"
)

const resourceFile = `{"resources": [{"name": "dss"}, {"name": "vip", "float_ip": "10.0.0.9"}]}`

func TestResourceFileAsUsersSaveIt(t *testing.T) {
	for _, text := range []string{resourceFile, "\ufeff" + resourceFile + "\r\n", resourceFile + "\x1a"} {
		if got, err := virtualIPs([]byte(text)); err != nil || !slices.Equal(got, []string{"10.0.0.9"}) {
			t.Errorf("virtualIPs(%q) = %q, %v; want 10.0.0.9", text, got, err)
		}
	}
	if got, err := virtualIPs([]byte(resourceFile[:30])); err == nil {
		t.Errorf("a truncated file gives %q, want an error", got)
	}
}

func FuzzVirtualIPs(f *testing.F) {
	f.Add([]byte(resourceFile))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if got, err := virtualIPs(raw); slices.Contains(got, "") || (err != nil && got != nil) {
			t.Errorf("virtualIPs(%q) = %q, %v; want either addresses or an error", raw, got, err)
		}
	})
}
