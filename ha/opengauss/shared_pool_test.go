// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

// asServer runs programs as the server user.
type asServer struct{ user *command.User }

func (a asServer) Run(ctx context.Context, _ string, c plan.Command) (plan.Result, error) {
	out, err := command.Cmd{Path: "/usr/bin/env", Args: c.Args, Env: c.Env, Stdin: c.Stdin, User: a.user}.Run(ctx)
	result := plan.Result{Stdout: out.Stdout, Stderr: out.Stderr}
	var exit *command.ExitError
	if errors.As(err, &exit) && ctx.Err() == nil {
		result.Exit, err = exit.Code, nil
	}
	return result, err
}

// serverUser returns the user that the engine runs servers as.
func serverUser(t *testing.T) (*user.User, *command.User) {
	t.Helper()
	u, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	if u.Uid != "0" {
		return u, nil
	}
	if u, err = user.Lookup("omm"); err != nil {
		u, err = user.Lookup("nobody")
	}
	if err != nil {
		t.Skip(err)
	}
	uid, err := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	return u, &command.User{UID: uint32(uid), GID: uint32(gid)}
}

// describe returns the specification of the resource-pooling cluster.
func (c *sharers) describe(members int, user string) respool.Cluster {
	t := c.t
	t.Helper()
	pool := respool.Cluster{
		Name: "c", Release: release.V700RC2, Data: "data", Log: "log", LockDir: filepath.Join(c.base, "lock"),
		Groups: []respool.Group{
			{Name: "data", Volume: filepath.Join(c.base, "dev", "data"), Size: 12 << 30, Unit: 2048},
			{Name: "log", Volume: filepath.Join(c.base, "dev", "log"), Size: 12 << 30, Unit: 2048},
		},
		Manager: respool.Manager{Kind: respool.ManagerNodes},
		Install: respool.Install{Home: c.dir(0, "app"), User: user, OS: user, Logs: filepath.Join(c.base, "log"), Root: c.base},
		Params: map[string]string{
			"shared_buffers": "128MB", "bulk_write_ring_size": "16MB", "cstore_buffers": "16MB", "max_connections": "30", "max_process_memory": "3GB",
			"ss_interconnect_channel_count": "2", "ss_work_thread_count": "16", "ss_recv_msg_pool_size": "32MB",
		},
	}
	for n := range members {
		c.install(n, os.Getenv("GAUSSHOME"))
		port := freePort(t)
		pool.Members = append(pool.Members, respool.Member{
			Name: fmt.Sprintf("dn%d", n), Addr: netip.MustParseAddr("127.0.0.1"), DSSHome: c.dir(n, "dss"), DataDir: c.dir(n, "data"),
			Port: uint16(port), DSSPort: uint16(port + 2), DMSPort: uint16(port + 3), ShmKey: 1 + os.Getpid()%32,
		})
	}
	return pool
}

// carryOut runs a plan, and calls the callback named "sure" when a step needs confirmation.
func carryOut(t *testing.T, p plan.Plan, as *command.User, sure func()) {
	t.Helper()
	runner := plan.Runner{
		Plan: p, Exec: asServer{as}, Store: new(plan.MemoryStore), Timeout: 30 * time.Minute,
		Secret: func(context.Context, string) (string, error) { return "Gauss_123", nil },
		Confirm: func(context.Context, string) (bool, error) {
			sure()
			return true, nil
		},
		Report: func(e plan.Event) {
			if e.Kind == plan.EventBegun || e.Kind == plan.EventDone {
				t.Logf("%s %s: %s", time.Now().Format(time.TimeOnly), e.Step, e.Kind)
			}
		},
	}
	if err := runner.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// use adopts the instances of an existing, stopped cluster.
func (c *sharers) use(pool respool.Cluster) {
	for n, m := range pool.Members {
		cfg := config(memberName(n), m.DataDir, int(m.Port), nil)
		cfg.Home = c.dir(n, "app")
		c.add(n, opengauss.SharedConfig{
			Config: cfg, DSS: dss.Cmd{Path: filepath.Join(cfg.Home, "bin", "dsscmd"), Home: m.DSSHome},
			Instance: n, Unfenced: true,
		})
	}
}
