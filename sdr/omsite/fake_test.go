// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// fake injects faults into simulated machines, for tests that kill a process at each of hundreds of
// commands.
type fake struct {
	*sitesim.World
	t     *testing.T
	poll  time.Duration // the polling interval
	count int           // number of commands run
	// stop kills the calling process before or after a given command.
	stop   func(count int, args []string) (before, after bool)
	cancel func(error)
	dead   bool
	// fail makes one command fail on its machine.
	fail func(args []string) bool

	gone    string   // a machine that does not answer
	clients bool     // if true, a simulated client tries to write to every server before each command
	acked   []string // the writes that were acknowledged to the client
	noLogin bool     // the operator gives no replication user
	single  bool     // at most one server may accept writes

	// before is a hook that runs before each command and can supply the command's result.
	before func(h *sitesim.Host, args []string) (plan.Result, bool)
	silent map[string]bool // machines that drop packets: ssh gives up after TCP's timeout

	mu sync.Mutex // needed because a long task renews its lock while its commands are running
}

// inject returns a fake for the given machines.
func inject(t *testing.T, world *sitesim.World) *fake {
	w := &fake{World: world, t: t, poll: time.Millisecond}
	world.Reachable, world.Errorf = w.isUp, t.Errorf
	return w
}

var errKilled = errors.New("the process was killed")

// Run implements [plan.Executor].
func (w *fake) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	if ctx.Err() != nil {
		return plan.Result{}, context.Cause(ctx)
	}
	if err := w.dropPackets(ctx, host); err != nil {
		return plan.Result{}, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.dead {
		return plan.Result{}, errKilled
	}
	for _, e := range c.Env {
		if strings.Contains(e, sitesim.Password) {
			w.t.Errorf("the password is in the environment of %v", c.Args)
		}
	}
	if strings.Contains(strings.Join(c.Args, " "), sitesim.Password) {
		w.t.Errorf("the password is an argument of %v", c.Args)
	}
	w.count++
	before, after := false, false
	if w.stop != nil {
		before, after = w.stop(w.count, c.Args)
	}
	if before {
		return plan.Result{}, w.kill()
	}
	h := w.Hosts[host]
	w.Replicate()
	w.write()
	if host == w.gone {
		return plan.Result{}, errors.New("no route to host")
	}
	if w.fail != nil && w.fail(c.Args) {
		w.fail = nil
		return plan.Result{Exit: 1, Stderr: []byte("no space left on device")}, nil
	}
	if w.before != nil {
		if r, answered := w.before(h, c.Args); answered {
			return r, nil
		}
	}
	r := h.Do(w.World, c)
	w.Replicate()
	if after {
		return plan.Result{}, w.kill()
	}
	return r, nil
}

func (w *fake) dropPackets(ctx context.Context, host string) error {
	w.mu.Lock()
	silent := w.silent[host]
	w.mu.Unlock()
	if !silent {
		return nil
	}
	began := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, 127*time.Second, errors.New("connection timed out"))
	defer cancel()
	<-ctx.Done()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.Waited += time.Since(began)
	return context.Cause(ctx)
}

// isUp reports whether h is reachable from the other machines of its site.
func (w *fake) isUp(h *sitesim.Host) bool { return h.Name != w.gone && !w.silent[h.Name] }

func (w *fake) kill() error {
	w.dead = true
	w.cancel(errKilled)
	return errKilled
}

// write simulates a client that writes to any server that accepts writes.
func (w *fake) write() {
	var all []string
	for _, h := range w.Hosts {
		if h.Writes() {
			all = append(all, h.Name)
		}
		if h.Writes() && !h.Maintained && w.clients {
			text := fmt.Sprint("row ", len(w.acked))
			w.Commit(h, text)
			w.acked = append(w.acked, text)
		}
	}
	if len(all) > 1 && w.single {
		w.t.Errorf("%v accept writes", all)
	}
}
