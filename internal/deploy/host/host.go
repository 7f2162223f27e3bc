// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package host executes the requests of "gausskit apply" on a Linux host with systemd. It runs as root.
package host

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	unit       = "gausskit-member"
	configDir  = "/etc/gausskit"
	recordFile = configDir + "/applied.json"
	lockFile   = "/run/gausskit-apply.lock"
	// abandoned is the content of the lock file while a request of a run that has ended is being finished.
	abandoned = "abandoned"
)

// Host is this machine.
type Host struct {
	self      string // the path of this program
	digest    string // of this program
	installed bool   // this program is the installed one
	lock      atomic.Pointer[os.File]
}

// New fails unless this program has the given digest.
func New(digest string) (*Host, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	if own, err := agent.DigestOf(self); err != nil || own != digest {
		return nil, errors.Join(err, fmt.Errorf("%s is not the program that the command has sent", self))
	}
	return &Host{self: self, digest: digest, installed: isSameFile(self, agent.ProgramPath)}, nil
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a) // SameFile accepts nil
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// Do implements [agent.Host].
func (h *Host) Do(ctx context.Context, r agent.Request, body io.Reader) (reply agent.Reply, err error) {
	switch r.Op {
	case agent.OpLock:
		err = h.takeLock(ctx, r.Text)
		reply.Busy = errors.Is(err, filelock.ErrHeld)
		if reply.Busy {
			reply.Data, _ = os.ReadFile(lockFile) // the name is optional
			err = fmt.Errorf("started by %s", reply.Data)
		}
	case agent.OpObserve:
		reply.Facts, err = h.observe(ctx)
	case agent.OpDraft:
		reply.Keys, err = r.Draft.Keys()
	case agent.OpInspect:
		reply.Findings = inspect(ctx, r.Needs)
	case agent.OpMeasure:
		reply.Size = measure(filepath.Join(r.Text, "base"))
	case agent.OpView:
		reply.View = view(ctx, r.Args != nil)
	case agent.OpRead:
		reply.Data, err = readPinned(r.Text)
	case agent.OpBundle:
		reply.Data, err = h.bundle(ctx, r.Args)
	default:
		err = h.change(ctx, r, body)
	}
	return reply, err
}

func (h *Host) change(ctx context.Context, r agent.Request, body io.Reader) error {
	if h.lock.Load() == nil {
		return fmt.Errorf("%s: the run has not locked the host", r.Op)
	}
	switch r.Op {
	case agent.OpRecord:
		return saveRecord(r.Record)
	case agent.OpPrepare:
		return prepare(ctx, r.Needs)
	case agent.OpProvide:
		return provide(ctx, r.Needs)
	case agent.OpInstall:
		return h.install(ctx)
	case agent.OpUnpack:
		return unpack(body, r.Text, r.Needs)
	case agent.OpWrite:
		return writeSecret(r.Text, r.Data, r.Needs)
	case agent.OpInstance:
		return createInstance(ctx, r.Draft)
	case agent.OpRelist:
		return relist(r.Text, r.Args)
	case agent.OpConfigure:
		return h.configure(ctx, r.Text, len(r.Args) > 0)
	case agent.OpStart:
		return start(ctx, "start")
	case agent.OpStop:
		return stop(ctx)
	case agent.OpRetire:
		return retire(ctx)
	case agent.OpErase:
		return erase(r.Args)
	case agent.OpUninstall:
		return uninstall(ctx, r.Needs.Programs, len(r.Args) > 0)
	}
	return h.operate(ctx, r)
}

// takeLock waits while the agent of a killed run finishes its request.
func (h *Host) takeLock(ctx context.Context, name string) error {
	const notice = 2 * time.Second // within which that agent notices the end of its connection
	f, err := os.OpenFile(lockFile, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	began := time.Now()
	for range wait.Attempts(ctx, wait.Every(20*time.Millisecond)) {
		err = filelock.Try(f)
		holder, _ := os.ReadFile(lockFile) // it is open
		if err == nil || (string(holder) != abandoned && time.Since(began) > notice) {
			break
		}
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	h.lock.Store(f)
	return os.WriteFile(lockFile, []byte(name), 0o600)
}

// Abandon implements [agent.Host].
func (h *Host) Abandon() {
	if h.lock.Load() != nil {
		_ = os.WriteFile(lockFile, []byte(abandoned), 0o600) // otherwise the next run is refused until this one exits
	}
}

func loadRecord() (*agent.Record, error) {
	text, err := os.ReadFile(recordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var r agent.Record
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", recordFile, err)
	}
	return &r, nil
}

func saveRecord(r *agent.Record) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return writeFile(recordFile, append(text, '\n'), 0o600)
}

// writeFile replaces a file of root, unless it has that content, and creates its directory.
func writeFile(path string, content []byte, mode fs.FileMode) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(path, content, mode, atomicfile.Owner{})
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// isEmpty reports whether a directory is missing, or has nothing but what a new file system has.
func isEmpty(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing directory is empty
	return len(entries) == 0 || (len(entries) == 1 && entries[0].Name() == "lost+found")
}

// run returns a program's output. The error has the end of its messages.
func run(ctx context.Context, name string, args ...string) (string, error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=/root", "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive", "SUDO_USER=" + os.Getenv("SUDO_USER")}
	cmd.Stderr, cmd.WaitDelay = &messages, time.Second
	out, err := cmd.Output()
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return string(out), nil
	}
	lines := strings.Split(strings.TrimSpace(messages.String()), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { // gausskit's own remarks
		return strings.HasPrefix(line, "warning: ") || strings.HasPrefix(line, "note: ") || strings.HasSuffix(line, "--help for usage.")
	})
	text := strings.Join(lines[max(0, len(lines)-6):], "\n")
	if message, isOurs := strings.CutPrefix(text, "gausskit: "); isOurs {
		return string(out), &commandError{message, err}
	}
	return string(out), fmt.Errorf("%s: %w: %s", filepath.Base(name), err, text)
}

// commandError is a failure of gausskit itself, whose message needs neither the program's name nor its exit code.
type commandError struct {
	message string
	exit    error
}

func (e *commandError) Error() string { return e.message }
func (e *commandError) Unwrap() error { return e.exit }

func (h *Host) bundle(ctx context.Context, flags []string) (content []byte, err error) {
	if !exists(member.DefaultFile) {
		return nil, fmt.Errorf("the host runs no member: it has no %s", member.DefaultFile)
	}
	dir, err := os.MkdirTemp("", "gausskit-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file := filepath.Join(dir, "bundle.tar.gz")
	if _, err := run(ctx, h.self, append([]string{"support-bundle", file}, flags...)...); err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}
