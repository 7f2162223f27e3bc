// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"runtime/debug"
	"sync"
	"syscall"

	"github.com/coreos/go-systemd/v22/daemon"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/internal/host/supervise"
)

// RunFile runs the member described by a configuration file as a service. It handles these signals:
//
//	SIGTERM, SIGINT  hand over and stop the server; a second signal stops a primary immediately and exits
//	SIGUSR1          exit, and leave the server running for the next manager
//	SIGHUP           reload the file
//
// After this call, a crash ends the process with SIGABRT instead of exit status 2. RunFile notifies
// systemd when the member has started. The helper argument is the result of [guard.Helper].
func RunFile(ctx context.Context, path string, helper guard.Command) error {
	return RunFileWith(ctx, path, Helpers{Guard: helper})
}

// Helpers holds the launchers for a member's child processes, which run the same executable as the
// member. Each field is optional.
type Helpers struct {
	Guard    guard.Command    // from [guard.Helper]
	Store    control.Launcher // from embedded.Helper
	Archiver ArchiveCommand   // from [ArchiveHelper]
}

// RunFileWith is like [RunFile], for a program that also offers the embedded store.
func RunFileWith(ctx context.Context, path string, helpers Helpers) error {
	// By default a Go program exits with status 2 when it crashes. That status means an
	// invalid configuration, after which systemd does not restart the manager.
	debug.SetTraceback("crash")
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt, syscall.SIGUSR1, syscall.SIGHUP)
	defer signal.Stop(signals)
	// Otherwise a write to standard error ends the process once the reader of that pipe has exited.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)
	file := &memberFile{path: path, helpers: helpers, supervisor: supervise.Attach()}
	file.loop = &managerLoop{waits: func(log *zap.Logger) {
		file.supervisor.Send(supervise.Started)
		notify(log, daemon.SdNotifyReady)
	}}
	for {
		if err := runMember(ctx, file, signals); !errors.Is(err, errParked) {
			return err
		}
	}
}

// runMember reads the file, and runs one member until it ends.
func runMember(ctx context.Context, file *memberFile, signals chan os.Signal) error {
	path := file.path
	adoptCtx, release := signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt, syscall.SIGUSR1)
	defer release()
	if file.loop.parked && hasStopSignal(signals) { // it has arrived between two members
		release()
	}
	file.supervisor.Send(supervise.Listening)
	cfg, err := file.load()
	if err == nil && cfg.Witness {
		file.supervisor.Send(supervise.Started)
		return runWitness(ctx, cfg, path, signals)
	}
	var m *Member
	unusable := err != nil
	if err == nil {
		m, err = start(ctx, adoptCtx, cfg)
	}
	if unusable || errors.Is(err, ErrConfig) {
		m, err = file.startPrevious(ctx, adoptCtx, err)
	}
	release()
	if errors.Is(err, errNotAdopted) || errors.Is(err, errStoppedWhileParked) {
		return nil // the log has the reason
	}
	if err != nil {
		return err
	}
	file.remember(m)
	file.supervisor.Send(supervise.Started)
	notify(m.log.Logger, daemon.SdNotifyReady)
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	over := make(chan struct{})
	var listener sync.WaitGroup
	reloads := make(chan struct{}, 1)
	listener.Go(func() { file.follow(ctx, m, reloads) }) // in a separate goroutine, so that a slow reload cannot delay other signals
	listener.Go(func() {
		defer close(reloads)
		for {
			select {
			case s := <-signals:
				if s == syscall.SIGUSR1 && namesOtherData(path, m.Config().DataDir) {
					m.log.Warn("stopping the server too, because the member file names another data directory, so the next manager would not adopt the server")
					file.supervisor.Send(supervise.Again)
					s = syscall.SIGTERM
				}
				if s != syscall.SIGHUP {
					m.handleSignal(ctx, s, end)
				} else if len(reloads) == 0 {
					reloads <- struct{}{}
				}
			case <-over:
				return
			}
		}
	})
	err = m.Wait(ctx)
	if m.leaving.Load() || errors.Is(context.Cause(ctx), ha.ErrLeave) {
		file.supervisor.Send(supervise.Again)
	}
	close(over)
	listener.Wait()
	if errors.Is(err, errParked) && ctx.Err() != nil { // a signal has arrived while the node was ending
		return nil
	}
	return err
}

// hasStopSignal empties the channel, and reports whether it had a signal other than SIGHUP.
func hasStopSignal(signals <-chan os.Signal) (found bool) {
	for len(signals) > 0 {
		if <-signals != syscall.SIGHUP {
			found = true
		}
	}
	return found
}

// namesOtherData reports whether a valid member file names a data directory other than the given one.
func namesOtherData(path, dataDir string) bool {
	text, err := readConfig(path)
	if err != nil {
		return false
	}
	next, err := Parse(path, text)
	if err != nil || next.DataDir == dataDir {
		return false
	}
	was, wasErr := os.Stat(dataDir)
	is, err := os.Stat(next.DataDir)
	return wasErr == nil && (err != nil || !os.SameFile(was, is)) // a server is also found in a directory that has moved
}

var errAgain = errors.New("exiting immediately because a second signal was received")

func (m *Member) handleSignal(ctx context.Context, s os.Signal, end context.CancelCauseFunc) {
	if ctx.Err() != nil && s != syscall.SIGUSR1 {
		m.log.Warn("received a second signal; exiting immediately", zap.Stringer("signal", s))
		now, cancel := context.WithCancelCause(context.Background())
		cancel(errAgain)
		_ = m.node.Close(now) // Wait returns the same error
		return
	}
	m.log.Info("received a signal; shutting down", zap.Stringer("signal", s), zap.Bool("leaveServer", s == syscall.SIGUSR1))
	notify(m.log.Logger, daemon.SdNotifyStopping)
	if s == syscall.SIGUSR1 {
		end(ha.ErrLeave)
	} else {
		end(context.Canceled)
	}
}

// notify sends a state to systemd, if systemd started this process.
func notify(log *zap.Logger, state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Warn("cannot notify systemd", zap.Error(err))
	}
}
