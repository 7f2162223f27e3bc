// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestNewPasswordMustNotChangeTheStore(t *testing.T) {
	dir := t.TempDir()
	file := Secret{File: filepath.Join(dir, "password")}
	for name, test := range map[string]struct {
		store   Store
		refused bool
	}{
		"default":         {Store{}, true},
		"no secret":       {Store{Embedded: &Embedded{}}, true},
		"the same file":   {Store{Embedded: &Embedded{Secret: file}}, true},
		"separate secret": {Store{Embedded: &Embedded{Secret: ClearSecret("other")}}, false},
		"certificates":    {Store{Embedded: &Embedded{}, TLS: TLS{CA: "/ca"}}, false},
		"external":        {Store{Endpoints: []string{"127.0.0.1:2379"}}, false},
	} {
		c := Config{DataDir: filepath.Join(dir, "data"), Store: test.store, Replication: Replication{Password: ClearSecret("old")}}
		if err := openRing(&c); err != nil {
			t.Fatal(err)
		}
		c.Replication.Password = file
		if err := os.WriteFile(file.File, []byte("new"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := c.checkFile(passwordKey); (err != nil) != test.refused {
			t.Errorf("%s: the new password gives %v, want refused %v", name, err, test.refused)
		}
	}
}

func TestStoreReadiness(t *testing.T) {
	learner := func(voters int) control.Node {
		return control.Node{Healthy: true, Role: control.RoleLearner, Members: append(make([]control.Member, voters), control.Member{Learner: true})}
	}
	for _, test := range []struct {
		node  control.Node
		ready bool
	}{
		{control.Node{Healthy: true, Role: control.RoleFollower}, true},
		{control.Node{Role: control.RoleFollower}, false},
		{control.Node{Healthy: true, Role: control.RoleLeader, Stopping: true}, false},
		{learner(4), false},
		{learner(5), true},
	} {
		if why := storeProblem(test.node); (why == "") != test.ready {
			t.Errorf("storeProblem(%+v) = %q, want ready %v", test.node, why, test.ready)
		}
	}
}
