// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestOldServersAreKnown(t *testing.T) {
	for version, old := range map[string]bool{
		"3.4.23": true, "3.4.42": false, "3.5.27": true, "3.5.28": false, "3.6.8": true, "3.6.9": false, "3.7.3": false, "3.3.9": true, "4.0.0": false, "": false,
	} {
		if isOld(version) != old {
			t.Errorf("%q: old %v; want %t", version, !old, old)
		}
	}
}

func TestMessageSizeLimitIsNotAnOutage(t *testing.T) {
	err := status.Error(codes.ResourceExhausted, "grpc: received message larger than max (3145728 vs. 2097152)")
	if c := classify(err); c != invalid {
		t.Errorf("class %d; want %d", c, invalid)
	}
}
