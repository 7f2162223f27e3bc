// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/filewatch"
	"github.com/gausskit/gausskit/internal/host/supervise"
)

const (
	watchInterval = time.Second
	// settleTime is how long changed files must stay unchanged, so that a partly written one is not read.
	settleTime = 200 * time.Millisecond
	// A reload that failed on a valid file is repeated after a delay that doubles between these limits.
	minReloadDelay, maxReloadDelay = 5 * time.Second, 5 * time.Minute
)

// memberFile is the configuration file of a member that runs as a service.
type memberFile struct {
	path       string
	helpers    Helpers
	supervisor *supervise.Link // nil if there is none
	loop       *managerLoop
	text       []byte        // as last read
	seen       filewatch.Set // the file and those that it refers to, as last read
}

// load reads the file, and notes the state of all files that the member depends on.
func (f *memberFile) load() (cfg Config, err error) {
	f.seen = filewatch.Set{}
	f.seen.Add(f.path)
	if f.text, err = readConfig(f.path); err != nil {
		return cfg, err
	}
	return f.parse()
}

func (f *memberFile) parse() (Config, error) {
	cfg, err := Parse(f.path, f.text)
	cfg.Guard, cfg.StoreLauncher = f.helpers.Guard, f.helpers.Store
	cfg.Archiver = f.helpers.Archiver
	cfg.loop = f.loop
	f.seen.Add(slices.Collect(maps.Values(cfg.files()))...)
	return cfg, err
}

// startPrevious starts a member with the text that an earlier manager of the same supervisor used.
// The server may be running, and must not stay unmanaged because of a mistake in the file.
func (f *memberFile) startPrevious(ctx, adoptCtx context.Context, cause error) (*Member, error) {
	f.text = f.supervisor.Recall()
	if len(f.text) == 0 {
		return nil, cause
	}
	cfg, err := f.parse()
	if err != nil {
		return nil, cause
	}
	m, err := start(ctx, adoptCtx, cfg)
	if err != nil {
		return nil, errors.Join(cause, err)
	}
	logProblems(m.log.Logger, zap.ErrorLevel, "cannot use the configuration file; running with its previous contents", cause)
	return m, nil
}

func (f *memberFile) remember(m *Member) {
	if err := f.supervisor.Remember(f.text); err != nil {
		m.log.Warn("cannot keep the configuration for the next manager", zap.Error(err))
	}
}

// reload applies the file. It returns true if another attempt with the same files may succeed.
func (f *memberFile) reload(ctx context.Context, m *Member) (retry bool) {
	next, err := f.load()
	if err != nil {
		m.logReload(Reloaded{}, err)
		return false
	}
	done, err := m.Reload(ctx, next)
	restart := len(done.Restart) > 0 && f.supervisor != nil && m.Config().Watch
	if err == nil && len(done.Restart) == 0 {
		f.remember(m)
	}
	if restart {
		m.log.Info("restarting the manager to apply these changes; the database keeps running", zap.Strings("keys", done.Restart))
		done.Restart = nil
	}
	m.logReload(done, err)
	if restart {
		select {
		case m.restarts <- struct{}{}:
		default:
		}
	}
	return err != nil
}

// follow reloads on each request, and when a file changes, until the channel is closed.
func (f *memberFile) follow(ctx context.Context, m *Member, requests <-chan struct{}) {
	var (
		delay   time.Duration
		retryAt time.Time
		changed filewatch.Set // the state at the last poll, if it differed from f.seen
	)
	for wait := watchInterval; ; {
		select {
		case _, open := <-requests:
			if !open {
				return
			}
		case <-time.After(wait):
			wait = watchInterval
			if !m.Config().Watch || ctx.Err() != nil {
				continue
			}
			now := f.seen.Now()
			if same := now.Equal(f.seen); same && (delay == 0 || time.Now().Before(retryAt)) {
				continue
			} else if !same && !now.Equal(changed) {
				changed, wait = now, settleTime
				continue
			}
		}
		if f.reload(ctx, m) {
			delay = min(max(2*delay, minReloadDelay), maxReloadDelay)
		} else {
			delay = 0
		}
		retryAt = time.Now().Add(delay)
	}
}

// leaveForRestart makes one attempt to stop the manager for a restart that the member itself wants.
// Unlike a restart by signal, it never stops a server or interrupts a copy.
func (m *Member) leaveForRestart(ctx context.Context) (left bool, err error) {
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if _, known := m.node.Cluster(); !known { // the change may be what the store needs to start
		if o, err := m.engine.Observe(ctx); err == nil && !o.Running {
			m.leaving.Store(true)
			return true, errors.Join(m.node.Close(ctx), m.clean())
		}
	}
	err = m.Leave(ctx)
	if m.life.Err() != nil {
		return true, err
	}
	if errors.Is(err, ha.ErrUnguarded) {
		m.log.Warn("cannot restart the manager while this member is the primary", zap.Error(err))
	}
	return false, nil
}

// awaitEnd waits until ctx is done, or the node has ended or must end. It returns true if the manager has stopped
// for a restart instead.
func (m *Member) awaitEnd(ctx context.Context) (left bool, err error) {
	var retry <-chan time.Time
	for delay := time.Second; !left; delay = min(2*delay, time.Minute) {
		select {
		case <-m.restarts:
		case <-retry:
		case <-ctx.Done():
			return false, nil
		case <-m.holds:
			return false, nil
		case <-m.node.Done():
			if observer := m.observer.Load(); observer != nil {
				select {
				case <-ctx.Done():
				case <-observer.Done():
				}
			}
			return false, nil
		}
		left, err = m.leaveForRestart(ctx)
		retry = time.After(delay)
	}
	return true, err
}
