// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
)

func TestFileOfAnotherHost(t *testing.T) {
	const foreign = "203.0.113.9" // reserved for documentation; the check makes no connection
	for _, tt := range []struct {
		host, listen, peer, key string
	}{
		{"127.0.0.2", "", "127.0.0.2", ""},
		{foreign, "", foreign, "address"},
		{foreign, "*", foreign + ":7000", "store.embedded.peers"},
		{foreign, "*", "db.example", ""},
	} {
		c := member.Config{Name: "m", Address: tt.host + ":5432", Server: member.Server{Listen: tt.listen}}
		c.Store.Embedded = &member.Embedded{Peers: []string{"other=" + foreign, "m=" + tt.peer}}
		got := c.HostWarnings()
		if (len(got) > 0) != (tt.key != "") || len(got) > 0 && (got[0].Key != tt.key || !strings.Contains(got[0].Text, "copy")) {
			t.Errorf("%+v: the warnings are %s", tt, fmt.Sprint(got))
		}
	}
}
