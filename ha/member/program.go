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
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// run runs a configured program. It passes only PATH, HOME, LANG and the given variables, because
// the manager's environment can hold secrets. An error includes the line of the program's
// output that names the cause, or else the last.
func (p *Program) run(ctx context.Context, usual time.Duration, user *command.User, variables ...string) error {
	limit := cmp.Or(time.Duration(p.Limit), usual)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %v", limit))
	defer cancel()
	variables = append(programEnvironment(), variables...) // the given ones take precedence
	out, err := command.Cmd{Path: filepath.Clean(p.Run[0]), Args: p.Run[1:], Env: variables, User: user}.Run(ctx)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if line := cmp.Or(excerpt.Cause(string(out.Stderr)), excerpt.LastLine(out.Stderr)); line != "" {
		const most = 300
		err = fmt.Errorf("%w: %.*s", err, most, line)
	}
	return fmt.Errorf("%s: %w", p.Run[0], err)
}

// programEnvironment returns the variables that a program inherits from the manager.
func programEnvironment() (variables []string) {
	for _, name := range []string{"PATH", "HOME", "LANG", "TZ"} {
		if value := os.Getenv(name); value != "" {
			variables = append(variables, name+"="+value)
		}
	}
	return variables
}

// about returns the environment variables that every program gets.
func (c *Config) about(more ...string) []string {
	return append([]string{"GAUSSKIT_CLUSTER=" + c.Cluster, "GAUSSKIT_MEMBER=" + string(c.Name), "GAUSSKIT_DATA_DIR=" + c.DataDir}, more...)
}

// dataProgram is a program that changes the data directory. It runs as the server's user.
type dataProgram struct {
	program   Program
	variables []string // those that every program gets
	host      localHost
}

func (c *Config) dataProgram(p Program) dataProgram {
	return dataProgram{program: p, variables: c.about(), host: c.host()}
}

func (d dataProgram) run(ctx context.Context, up ha.Upstream) error {
	as, err := d.host.account()
	if err != nil {
		return err
	}
	env, err := readEnv[string](d.host)
	if err != nil {
		return err
	}
	variables := append([]string{"HOME=" + as.HomeOr(d.host.runDir), "GAUSSKIT_UPSTREAM=" + up.Address}, engine.Variables(env)...)
	if d.host.toolsNeedVariables {
		local, err := d.host.backupServer(ctx)
		if err != nil {
			return err
		}
		variables = slices.Concat(local.env, variables, []string{"PGDATA=" + d.host.dataDir})
	}
	return d.program.run(ctx, DefaultCopyLimit, as.User, slices.Concat(d.variables, variables)...)
}

// hook runs the programs that can veto a role change.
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
		return p.run(ctx, DefaultHookLimit, nil,
			c.about("GAUSSKIT_PHASE="+info.Phase.String(), fmt.Sprintf("GAUSSKIT_TERM=%d", info.Term), "GAUSSKIT_TO="+string(info.To))...)
	}
}

// notifier runs hooks.changed, one instance at a time. It skips changes that are superseded while
// they wait.
type notifier struct {
	current func() *Config
	log     *zap.Logger

	mu       sync.Mutex
	next     *ha.StateChange // the pending change, or nil
	running  bool
	notified string        // the role that was last reported
	idle     chan struct{} // closed while no hook is running
}

func newNotifier(current func() *Config, log *zap.Logger) *notifier {
	t := &notifier{current: current, log: log, idle: make(chan struct{})}
	close(t.idle)
	return t
}

// roleOf returns the role to report for a state, or "" for a transitional state.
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

func (t *notifier) changed(c ha.StateChange) {
	if roleOf(c.To) == "" {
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

func (t *notifier) work(idle chan struct{}) {
	defer close(idle)
	for {
		t.mu.Lock()
		next := t.next
		t.next = nil
		if next == nil {
			t.running = false
			t.mu.Unlock()
			return
		}
		role := roleOf(next.To)
		before := t.notified
		t.notified = role
		t.mu.Unlock()
		c := t.current()
		if role == before || len(c.Hooks.Changed.Run) == 0 { // the role is tracked even without a hook, in case a reload adds one
			continue
		}
		err := c.Hooks.Changed.run(context.Background(), DefaultChangedLimit, nil,
			c.about("GAUSSKIT_ROLE="+role, "GAUSSKIT_FORMER_ROLE="+before, fmt.Sprintf("GAUSSKIT_TERM=%d", next.Term))...)
		if err != nil {
			t.log.Warn("hooks.changed failed", zap.Error(err))
		}
	}
}

// wait returns when all changes have been reported, or ctx is done.
func (t *notifier) wait(ctx context.Context) error {
	t.mu.Lock()
	idle := t.idle
	t.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.running || len(t.current().Hooks.Changed.Run) == 0 { // something else has used up the time
		return nil
	}
	return errors.New("hooks.changed did not finish in time")
}
