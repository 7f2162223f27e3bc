// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/priority"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// variable is the environment variable that makes this program a store node. It holds a [launch] as
// JSON.
const variable = "GAUSSKIT_STORE_NODE"

// failurePrefix is the prefix of the last line that a node prints before it exits with an error.
const failurePrefix = "store node failed: "

// walSegment is the size of etcd's log files. etcd's default size would reserve 128 MB at once.
const walSegment = 8 << 20

// The signals that a node accepts. Signals still work after the credentials have changed, whereas
// the control port does not.
const (
	signalStopNow = syscall.SIGTERM
	signalLeave   = syscall.SIGUSR1 // stop once this node is not needed for a majority
	signalRestart = syscall.SIGUSR2 // like signalLeave, but the node will be restarted immediately
	signalStay    = syscall.SIGHUP  // cancels a pending leave or restart, and reloads the peers
)

// launch holds the startup parameters that the supervisor passes to the node's process. It contains
// no secrets.
type launch struct {
	Config      control.Config
	Fingerprint string
	Resumes     *removal `json:",omitempty"`
	HasDevices  bool     `json:",omitempty"` // see pair.WithDevices
	// Restarted is true if the supervisor has seen the previous process run etcd.
	Restarted bool `json:",omitempty"`
}

// Command starts this program again as a store node. [Helper] returns it.
type Command struct{ path string }

var _ control.Launcher = Command{}

// Helper returns the command that starts this program as a store node. If the current process was
// started by that command, Helper does not return: it runs the node and exits. Call it at the
// beginning of main.
func Helper() Command {
	// exits: this is the main function of a node
	text := os.Getenv(variable)
	if text == "" {
		// Avoid os.Executable: an upgrade may have replaced the file.
		return Command{path: "/proc/self/exe"}
	}
	if err := runProcess(text); err != nil {
		fmt.Fprintln(os.Stderr, failurePrefix+err.Error())
		os.Exit(1)
	}
	os.Exit(0)
	return Command{}
}

func runProcess(text string) error {
	var l launch
	if err := json.Unmarshal([]byte(text), &l); err != nil {
		return fmt.Errorf("invalid %s: %w", variable, err)
	}
	// Install the signal handlers before locking the directory, because supervisors send signals to
	// the process that holds the lock.
	ctx, stop := signal.NotifyContext(context.Background(), signalStopNow, os.Interrupt)
	defer stop()
	requests := make(chan os.Signal, 8)
	signal.Notify(requests, signalLeave, signalRestart, signalStay)
	dir := directory(l.Config.Dir)
	lock, err := dir.acquire(l.Fingerprint)
	if err != nil {
		return err
	}
	defer lock.Close()

	// Limit resource use: the store holds only kilobytes of data and shares its host with a database.
	wal.SegmentSizeBytes = walSegment
	runtime.GOMAXPROCS(1) // avoids waking a second thread on every heartbeat
	defer priority.Raise()()

	net.DefaultResolver = cachingResolver(&hostcache.Cache{Resolve: net.DefaultResolver.LookupHost})
	n, err := newNode(l.Config, newLogger())
	if err != nil {
		return err
	}
	n.resumes = l.Resumes
	n.beginPairing(l.HasDevices, l.Restarted)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { // ends with the process
		for tick := time.Tick(healthInterval); ; {
			select {
			case s := <-requests:
				n.request(s)
				if s == signalStay {
					n.reloadPeers()
				}
			case <-tick:
				if !isLinked(lock) {
					cancel(errDeleted)
				}
			}
		}
	}()
	err = n.run(ctx)
	if errors.Is(context.Cause(ctx), errDeleted) {
		return errDeleted
	}
	if r := n.removes.Load(); r != nil {
		return l.resume(r)
	}
	return err
}

// resume replaces this process with a new one. Writes are blocked, and the supervisor would notice an exit only at its next check.
//
// The directory is not locked meanwhile, because a threaded process keeps its locks across an exec only since Linux 5.11. The
// supervisor must not start another node then: that node would take the lock, and wait for the voter that is off.
func (l launch) resume(r *removal) error {
	l.Resumes, l.Restarted = r, true
	text, err := json.Marshal(l)
	if err != nil {
		return err
	}
	_ = directory(l.Config.Dir).recordExec(identify(os.Getpid())) // a full disk must not block the takeover
	runtime.LockOSThread()
	priority.Reset() // the new process would keep the priority of this one thread, and leave its others as they are
	return fmt.Errorf("cannot restart: %w", syscall.Exec("/proc/self/exe", os.Args, []string{variable + "=" + string(text)}))
}

var errDeleted = errors.New("the store directory was deleted")

// isLinked reports whether an open file still exists at the path from which it was opened.
func isLinked(f *os.File) bool {
	open, err := f.Stat()
	if err != nil {
		return true
	}
	named, err := os.Stat(f.Name())
	if err != nil {
		return !errors.Is(err, os.ErrNotExist)
	}
	return os.SameFile(open, named)
}

// newLogger writes to standard error, which is the log file. etcd repeats its warnings with
// every heartbeat while a peer is down, so repeated messages are dropped.
func newLogger() *zap.Logger {
	format := zap.NewProductionEncoderConfig()
	format.EncodeTime, format.EncodeDuration = zapcore.ISO8601TimeEncoder, zapcore.StringDurationEncoder
	core := zapcore.NewCore(zapcore.NewConsoleEncoder(format), zapcore.Lock(os.Stderr), zap.InfoLevel)
	return zap.New(relevant{zapcore.NewSamplerWithOptions(core, time.Minute, 5, 0)})
}

// relevant filters out the etcd log messages that do not apply to this store. These are the
// warnings about password tokens and about heavy HTTP traffic alongside watches.
type relevant struct{ zapcore.Core }

// Check implements zapcore.Core.
func (r relevant) Check(e zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if strings.HasPrefix(e.Message, "simple token is not") || strings.HasPrefix(e.Message, "Running http and grpc server on single port") {
		return checked
	}
	return r.Core.Check(e, checked)
}
