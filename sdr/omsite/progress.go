// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// Progress implements [sdr.Site]. The progress is stored on the nodes, and gs_sdr and gs_ddr
// respect the lock that protects it. If a process is killed, other processes on the same machine
// recognize its lock as stale immediately. On other machines, the lock becomes stale after half a
// minute without renewal.
func (s *Site) Progress() plan.Store { return &progress{s: s} }

// Lock timing.
const (
	renewEvery     = 5 * time.Second
	staleAfter     = 30 // seconds, for this package's locks
	toolStaleAfter = 60 // seconds, for gs_sdr and gs_ddr locks, whose process may be slow to appear in the process list
)

// lockPrefix returns the prefix of the lock file names that openGauss's tool uses. The tool refuses
// to start if any node has a file with that prefix.
func (s *Site) lockPrefix() string { return s.procedures().tool().Names().LockPrefix }

type progress struct {
	s *Site

	mu    sync.Mutex
	locks map[string]string // lock file by node; empty when unlocked
	left  []string          // lock files that this process created but could not remove
}

// holder is the content of a lock file, which identifies its owner.
type holder struct {
	Machine string `json:"machine"` // the kernel's boot ID
	PID     int    `json:"pid"`
	Began   string `json:"began"` // the process's start time, as the kernel reports it
}

// self identifies this process. If the kernel does not provide the details, only the lock's age
// decides whether it is stale.
func self() holder {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return holder{PID: os.Getpid()}
	}
	return holder{strings.TrimSpace(string(boot)), os.Getpid(), startTime(os.Getpid())}
}

// startTime returns the start time of a local process, or "" if it does not exist.
func startTime(pid int) string {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return ""
	}
	const fromState = 19 // offset of starttime (field 22) from state (field 3) in /proc/PID/stat
	_, rest, _ := strings.Cut(string(text[strings.LastIndexByte(string(text), ')')+1:]), " ")
	if fields := strings.Fields(rest); len(fields) > fromState && fields[0] != "Z" {
		return fields[fromState]
	}
	return ""
}

// hasExited reports whether the holder was a local process that has exited.
func (h holder) hasExited(me holder) bool {
	return h.Machine != "" && h.Machine == me.Machine && startTime(h.PID) != h.Began
}

// Lock implements [plan.Store].
func (p *progress) Lock(ctx context.Context) (func() error, error) {
	id := make([]byte, 16)
	if _, err := rand.Read(id); err != nil {
		return nil, err
	}
	name, me := fmt.Sprintf("%s%x", p.s.lockPrefix(), id), self()
	content, err := json.Marshal(me)
	if err != nil {
		return nil, err
	}
	release := func(ctx context.Context) (left bool, err error) {
		var errs []error
		for _, n := range p.s.probeAll(ctx) {
			err := p.s.remove(ctx, n, path.Join(p.s.runDir(n), name))
			if err != nil { // retry, because a leftover lock blocks other runs until this process exits
				err = p.s.remove(ctx, n, path.Join(p.s.runDir(n), name))
			}
			if err == nil {
				continue
			}
			left = true
			if !p.s.isUnreachable(ctx, n) { // the lock on an unreachable node will be stale by the time the node returns
				errs = append(errs, err)
			}
		}
		return left, errors.Join(errs...)
	}
	for _, m := range p.s.machines.of { // cached probe results may be months old
		m.invalidate()
	}
	seen := 0
	errs := []error(nil)
	locks := map[string]string{}
	for _, n := range p.s.probeAll(ctx) { // create the lock before listing others, so that two competing runs see each other
		if err := p.s.write(ctx, n, path.Join(p.s.runDir(n), name), content); err != nil {
			errs = append(errs, err)
			continue
		}
		locks[n.Name] = path.Join(p.s.runDir(n), name)
	}
	for _, n := range p.s.probeAll(ctx) {
		r, err := p.s.shell(ctx, n, nil, scripts.ListLocks, p.s.runDir(n), p.s.lockPrefix(), strings.TrimPrefix(p.s.procedures().tool().String(), "gs_"))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		seen++
		for _, l := range parseLocks(string(r.Stdout)) {
			if l.name == name {
				continue
			}
			if !l.isStale(me) && !p.hasLeft(l.name) {
				_, err := release(context.WithoutCancel(ctx))
				return nil, errors.Join(fmt.Errorf("%w: %s has the lock file %s, which is %d seconds old",
					plan.ErrBusy, n.Name, path.Join(p.s.runDir(n), l.name), l.age), err)
			}
			if err := p.s.remove(ctx, n, path.Join(p.s.runDir(n), l.name)); err != nil {
				errs = append(errs, err)
			}
		}
	}
	if err := p.s.enough(seen, errs); err != nil {
		_, _ = release(context.WithoutCancel(ctx)) // best effort
		return nil, fmt.Errorf("%s: lock: %w", p.s.c.Name, err)
	}
	p.set(locks)
	p.s.machines.tasks.Add(1)
	renewing, stop := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.renew(renewing, locks)
	}()
	return func() error {
		defer p.s.machines.tasks.Add(-1)
		stop()
		<-done
		p.set(nil)
		left, err := release(context.WithoutCancel(ctx))
		if left {
			p.leave(name)
		}
		if err != nil {
			err = fmt.Errorf("%s: unlock: %w", p.s.c.Name, err)
		}
		return err
	}, nil
}

// leave records a lock file that this process failed to remove, so that the next Lock call does not
// have to wait for the file to become stale.
func (p *progress) leave(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.left = append(p.left, name)
}

func (p *progress) hasLeft(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.left, name)
}

func (p *progress) set(locks map[string]string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.locks = locks
}

// renew periodically refreshes the lock's modification time.
func (p *progress) renew(ctx context.Context, locks map[string]string) {
	tick := time.NewTicker(renewEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		for _, n := range p.s.probeAll(ctx) {
			_, _ = p.s.shell(ctx, n, nil, scripts.TouchFile, locks[n.Name]) // Save detects a lost lock
		}
	}
}

// lockFile is a lock file found on a node.
type lockFile struct {
	age     int // seconds
	name    string
	holder  holder
	running bool // the tool is running on the lock's node
}

func parseLocks(text string) []lockFile {
	var all []lockFile
	running := false
	for line := range strings.Lines(text) {
		describe := strings.SplitN(strings.TrimSpace(line), " ", 3)
		age, err := strconv.Atoi(describe[0])
		if err != nil || len(describe) < 2 {
			running = running || describe[0] == "running"
			continue
		}
		f := lockFile{age: age, name: describe[1]}
		if len(describe) > 2 {
			_ = json.Unmarshal([]byte(describe[2]), &f.holder) // a parse error means that another program wrote the lock
		}
		all = append(all, f)
	}
	for i := range all {
		all[i].running = running
	}
	return all
}

// isStale reports whether the lock's owner exited without removing it.
func (f lockFile) isStale(me holder) bool {
	if f.holder.PID == 0 {
		return !f.running && f.age > toolStaleAfter
	}
	return f.holder.hasExited(me) || f.age > staleAfter
}

// Load implements [plan.Store].
func (p *progress) Load(ctx context.Context) (newest plan.Progress, err error) {
	seen, errs := 0, []error(nil)
	for _, n := range p.s.probeAll(ctx) {
		text, ok, err := p.s.read(ctx, n, path.Join(p.s.files(n), progressFile))
		var one plan.Progress
		if err == nil && ok {
			one, err = plan.ParseProgress(text)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", n.Name, err))
			continue
		}
		seen++
		if one.Saved >= newest.Saved {
			newest = one
		}
	}
	if err := p.s.enough(seen, errs); err != nil {
		return plan.Progress{}, fmt.Errorf("%s: cannot load progress: %w", p.s.c.Name, err)
	}
	return newest, nil
}

// Save implements [plan.Store]. It saves nothing if the lock was lost.
func (p *progress) Save(ctx context.Context, new plan.Progress) error {
	text, err := json.MarshalIndent(new, "", "  ")
	if err != nil {
		return err
	}
	p.mu.Lock()
	locks := p.locks
	p.mu.Unlock()
	if len(locks) == 0 {
		return fmt.Errorf("%w: %s is not locked", plan.ErrBusy, p.s.c.Name)
	}
	done, errs := 0, []error(nil)
	for _, n := range p.s.probeAll(ctx) {
		r, err := p.s.shell(ctx, n, append(text, '\n'), scripts.WriteFile, path.Join(p.s.files(n), progressFile), locks[n.Name])
		switch {
		case err != nil:
			errs = append(errs, err)
		case r.Exit == scripts.NotThere:
			return fmt.Errorf("%w: the lock of %s on %s was lost", plan.ErrBusy, p.s.c.Name, n.Name)
		default:
			done++
		}
	}
	if err := p.s.enough(done, errs); err != nil {
		return fmt.Errorf("%s: cannot save progress: %w", p.s.c.Name, err)
	}
	return nil
}
