// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestCommandOnRealEtcd runs the gausskit command as an operator would, against a cluster whose
// records are in a real etcd that requires a password.
func TestCommandOnRealEtcd(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program := fixture.Gausskit(t, dir)
	s := server(t)
	withUsers(t, s)
	store := open(t, asM1(s))
	servers := hatest.NewServers()
	for _, name := range []ha.MemberID{"m1", "m2"} {
		v := servers.Server(name)
		node, err := ha.Start(t.Context(), ha.Config{Cluster: "orders", Name: name, Address: v.Address(), Engine: v, Store: store})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), patience)
			defer cancel()
			if err := node.Close(ctx); err != nil {
				t.Error(err)
			}
		})
	}
	admin := ha.NewAdmin(store, "orders", "test")
	for status := range admin.Watch(bounded(t, patience)) {
		if status.Writable && len(status.Alarms()) == 0 {
			break
		}
	}

	file := func(password string) string {
		path := filepath.Join(dir, password+".yaml")
		text := fmt.Sprintf("cluster: orders\nstore:\n  endpoints: [%q]\n  prefix: c1\n  user: m1\n  password: {file: %s}\n", s.Endpoints()[0], path+".secret")
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o600), os.WriteFile(path+".secret", []byte(password+"\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	right, wrong := file("m1's password"), file("another")
	gausskit := func(code int, want string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(bounded(t, patience), program, args...)
		cmd.Env = []string{"USER=anna"}
		var out bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &out
		err := cmd.Run()
		if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
			t.Fatal(err)
		}
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(out.String(), want) {
			t.Errorf("gausskit %s: code %d, want %d and %q:\n%s", strings.Join(args, " "), cmd.ProcessState.ExitCode(), code, want, out.String())
		}
	}
	gausskit(0, "standby  standby", "list", "-c", right)
	gausskit(3, "is not a terminal", "switchover", "-c", right)
	gausskit(0, "is the primary, term 2", "switchover", "--yes", "-c", right)
	gausskit(0, "switchover (anna)", "history", "-c", right)
	gausskit(0, "m1\t", "__complete", "-c", right, "switchover", "")
	gausskit(6, "access denied", "status", "-c", wrong)
	gausskit(6, "connection refused", "status", "--cluster", "orders", "--etcd", "127.0.0.1:1")
}
