// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestLocalDSNFindsTheSocket covers a server whose postgresql.conf names a socket directory, as OM's does.
func TestLocalDSNFindsTheSocket(t *testing.T) {
	c := member.Config{Engine: member.OpenGauss, Address: "10.0.0.1:5432", DataDir: t.TempDir()}
	for _, test := range []struct {
		file opengauss.PIDFile
		want string
	}{
		{opengauss.PIDFile{PID: 7, Port: 5432, SocketDir: "/opt/tmp"}, "/opt/tmp"},
		{opengauss.PIDFile{PID: 7, Port: 5432, SocketDir: "."}, c.DataDir},
		{opengauss.PIDFile{PID: 7, Port: 5432}, c.DataDir + ".run"},
		{opengauss.PIDFile{PID: 7, Port: 6000, SocketDir: "/opt/tmp"}, c.DataDir + ".run"},
	} {
		if err := os.WriteFile(filepath.Join(c.DataDir, "postmaster.pid"), []byte(test.file.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := c.LocalDSN().Addresses; !slices.Equal(got, []string{test.want + ":5432"}) {
			t.Errorf("with the pid file %+v, the addresses are %q, want the directory %s", test.file, got, test.want)
		}
	}
}
