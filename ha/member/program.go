// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
)

// run runs a program of the site's own. It gets PATH, HOME, LANG and what is told here:
// the manager's own variables can hold secrets. The error has the last line that it wrote.
func (p *Program) run(ctx context.Context, usual time.Duration, user *command.User, variables ...string) error {
	limit := cmp.Or(time.Duration(p.Limit), usual)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %v", limit))
	defer cancel()
	for _, name := range []string{"PATH", "HOME", "LANG", "TZ"} {
		if value := os.Getenv(name); value != "" {
			variables = append(variables, name+"="+value)
		}
	}
	out, err := command.Cmd{Path: filepath.Clean(p.Run[0]), Args: p.Run[1:], Env: variables, User: user}.Run(ctx)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	said := strings.Split(strings.TrimSpace(string(out.Stderr)), "\n")
	if last := said[len(said)-1]; last != "" {
		const most = 300
		err = fmt.Errorf("%w: %.*s", err, most, last)
	}
	return fmt.Errorf("%s: %w", p.Run[0], err)
}

// about is what every program is told.
func (c *Config) about(more ...string) []string {
	return append([]string{"GAUSSKIT_CLUSTER=" + c.Cluster, "GAUSSKIT_MEMBER=" + string(c.Name), "GAUSSKIT_DATA_DIR=" + c.DataDir}, more...)
}

// firstCopy fills the data directory from a backup.
func (c *Config) firstCopy(ctx context.Context, up ha.Upstream) error {
	as, err := engine.FindAccount(c.Server.OSUser, "PostgreSQL", "postgres", "nobody")
	if err != nil {
		return err
	}
	return c.Server.Copy.run(ctx, DefaultCopyLimit, as.User, c.about("GAUSSKIT_UPSTREAM="+up.Address)...)
}

// hook asks the programs that may say no.
func hook(current func() *Config) ha.Hook {
	return func(ctx context.Context, info ha.HookInfo) error {
		c := current()
		p := &c.Hooks.Promote
		if info.Phase == ha.HookSwitchover {
			p = &c.Hooks.Switchover
		}
		if len(p.Run) == 0 {
			return nil
		}
		return p.run(ctx, DefaultHookLimit, nil, c.about("GAUSSKIT_PHASE="+info.Phase.String(), fmt.Sprintf("GAUSSKIT_TERM=%d", info.Term), "GAUSSKIT_TO="+string(info.To))...)
	}
}

// teller runs the program that is told of changes, one after the other. What has changed
// again meanwhile is not told any more.
type teller struct {
	current func() *Config
	log     *zap.Logger

	mu      sync.Mutex
	next    *ha.StateChange // that waits; nil for none
	running bool
	told    string        // the role that was told last
	idle    chan struct{} // closed while nothing runs
}

func newTeller(current func() *Config, log *zap.Logger) *teller {
	t := &teller{current: current, log: log, idle: make(chan struct{})}
	close(t.idle)
	return t
}

// roleOf is what a state is to people outside; "" is none, a step on the way.
func roleOf(s ha.State) string {
	switch s {
	case ha.StatePrimary, ha.StateLeading:
		return "primary"
	case ha.StateStandby, ha.StateMainStandby:
		return "standby"
	case ha.StateStopped:
		return "stopped"
	}
	return ""
}

func (t *teller) changed(c ha.StateChange) {
	if roleOf(c.To) == "" || len(t.current().Hooks.Changed.Run) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.next = &c
	if !t.running {
		t.running, t.idle = true, make(chan struct{})
		go t.work(t.idle)
	}
}

func (t *teller) work(idle chan struct{}) {
	defer close(idle)
	for {
		t.mu.Lock()
		next := t.next
		if t.next = nil; next == nil {
			t.running = false
			t.mu.Unlock()
			return
		}
		role := roleOf(next.To)
		before := t.told
		t.told = role
		t.mu.Unlock()
		if role == before {
			continue
		}
		c := t.current()
		err := c.Hooks.Changed.run(context.Background(), DefaultChangedLimit, nil, c.about("GAUSSKIT_ROLE="+role, "GAUSSKIT_FORMER_ROLE="+before, fmt.Sprintf("GAUSSKIT_TERM=%d", next.Term))...)
		if err != nil {
			t.log.Warn("hooks.changed failed", zap.Error(err))
		}
	}
}

// wait returns when all was told, or ctx ends.
func (t *teller) wait(ctx context.Context) error {
	t.mu.Lock()
	idle := t.idle
	t.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return errors.New("hooks.changed did not finish in time")
	}
}
