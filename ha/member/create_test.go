// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/member"
)

func TestMemberWithACopyProgramCreatesNoDatabaseByDefault(t *testing.T) {
	for _, test := range []struct {
		copy           []string
		create, noInit bool
	}{
		{},
		{copy: []string{"/usr/bin/pgbackrest", "restore"}, noInit: true},
		{copy: []string{"/usr/bin/pgbackrest", "restore"}, create: true},
	} {
		var c member.Config
		c.Server.Copy.Run, c.Setup.Create = test.copy, test.create
		if got := member.NodeConfig(&c, nil, nil, zap.NewNop()).NoInit; got != test.noInit {
			t.Errorf("%+v: NoInit is %v", test, got)
		}
	}
}
