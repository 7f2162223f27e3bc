// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"testing"
	"time"
)

func TestLastConnectError(t *testing.T) {
	const failed = "0 [BACKEND] WARNING:  walreceiver could not connect to the remote server,the connection info :host=10.0.0.1 port=5433 : "
	for log, want := range map[string]string{
		"": "",
		failed + "refused\n" + failed + "wait 10.0.0.1:5433 timeout expired\n\t\n":     "wait 10.0.0.1:5433 timeout expired",
		failed + "refused\nLOG:  Connected to remote server :host=10.0.0.1 success.\n": "",
	} {
		if got := lastConnectError(log); got != want {
			t.Errorf("lastConnectError(%q) = %q, want %q", log, got, want)
		}
	}
}

func TestConnectTimeoutFollowsThePatience(t *testing.T) {
	for patience, want := range map[time.Duration]string{time.Millisecond: "2", 2500 * time.Millisecond: "3", 10 * time.Second: "10"} {
		if got := connectTimeout(patience); got != want {
			t.Errorf("connectTimeout(%v) = %s, want %s", patience, got, want)
		}
	}
}
