// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/pair"
)

const (
	pollInterval  = 20 * time.Millisecond // how often Launch and Stop poll the node
	renewInterval = 5 * time.Second
	// hungAfter is how long a node's control port may be unresponsive before the node is killed.
	hungAfter = time.Minute
	// settleTime is how long to wait after a promotion before moving the store's leadership off the
	// new primary's host. The move briefly blocks writes to the store, which would delay the
	// promotion.
	settleTime = 3 * time.Second
	// leaveTimeout is how long Stop waits for a node that the majority may depend on.
	leaveTimeout = 6 * time.Second
)

// supervisor monitors the process of one store node and restarts it when it exits.
type supervisor struct {
	path   string
	cfg    control.Config
	self   control.Peer
	dir    directory
	creds  control.Credentials
	client *control.Client
	log    *zap.Logger
	// access is a hash of the node's address and TLS configuration, and settings is a hash of its
	// election timeout and its executable. If access changes and the running node is unreachable, it is
	// restarted at once. Otherwise, the restart waits until the other nodes have a majority.
	access, settings string
	hasDevices       bool // see pair.WithDevices

	stop    context.CancelFunc
	running sync.WaitGroup

	// Owned by the goroutine that supervises:
	child     int   // PID of the child process; 0 after it has been reaped
	logOffset int64 // where the child's output begins in the log
	started   time.Time
	known     processID // the last process whose configuration fingerprint was checked
	responded time.Time
	served    bool // the node was running etcd when it last answered
	lastError string

	renewed      time.Time // when the certificate files were last read
	renewalError string

	mu           sync.Mutex
	status       control.Node
	primarySince time.Time // zero unless this host runs the primary
}

// Launch starts the node named cfg.Name, or takes over a node that is already running in cfg.Dir. A
// running node with a different configuration or program is restarted as soon as the other nodes
// can keep a majority during the restart. A change of the other peers needs no restart.
//
// If a node without data cannot start, for example because a port is in use, Launch returns an
// error. If the node has data, the start is retried in the background, so that the manager can
// still manage the database.
func (c Command) Launch(ctx context.Context, cfg control.Config, log *zap.Logger) (control.Process, error) {
	s, err := c.newSupervisor(cfg, pair.HasDevices(ctx), cmp.Or(log, zap.NewNop()))
	if err != nil {
		return nil, fmt.Errorf("cannot start the store node: %w", err)
	}
	starting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for ; starting.Err() == nil && s.Status().Role == control.RoleUnreachable; wait.For(starting, pollInterval) {
		if err := s.check(starting); err != nil {
			if _, statErr := os.Stat(s.dir.data()); statErr != nil {
				return nil, fmt.Errorf("cannot start the store node: %w", err)
			}
			s.report(err)
			break
		}
		if s.child == 0 && s.known.pid != 0 { // the node was already running, so the manager does not wait for it
			break
		}
	}
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.stop = stop
	s.running.Go(func() {
		for life.Err() == nil {
			s.report(s.check(life))
			if s.Status().Healthy {
				wait.For(life, healthInterval)
			} else {
				wait.For(life, retryInterval)
			}
		}
	})
	return s, nil
}

func (c Command) newSupervisor(cfg control.Config, hasDevices bool, log *zap.Logger) (*supervisor, error) {
	self, listed := cfg.Self()
	_, listenErr := netip.ParseAddr(cfg.ListenHost())
	switch timeout := cmp.Or(cfg.ElectionTimeout, control.DefaultElectionTimeout); {
	case c.path == "":
		return nil, errors.New("the command must come from embedded.Helper")
	case !listed:
		return nil, fmt.Errorf("%q is not among the peers", cfg.Name)
	case !filepath.IsAbs(cfg.Dir):
		return nil, fmt.Errorf("directory %q: want an absolute path", cfg.Dir)
	case listenErr != nil:
		return nil, fmt.Errorf("listen address %q: want an IP address", cfg.Listen)
	case timeout < control.MinElectionTimeout || timeout > control.MaxElectionTimeout:
		return nil, fmt.Errorf("election timeout %v: want %v to %v", timeout, control.MinElectionTimeout, control.MaxElectionTimeout)
	}
	s := &supervisor{
		path:   c.path,
		cfg:    cfg,
		self:   self,
		dir:    directory(filepath.Clean(cfg.Dir)),
		log:    log,
		status: control.Node{Peer: self, Role: control.RoleUnreachable},
	}
	s.hasDevices = hasDevices
	var err error
	if s.client, err = control.NewClient(cfg); err != nil {
		return nil, err
	}
	if s.creds, err = cfg.Credentials(); err != nil {
		return nil, err
	}
	if err := verifyCertificate(s.creds, cmp.Or(cfg.Certificates.ServerName, self.Host)); err != nil {
		return nil, fmt.Errorf("the other nodes would reject %s: %w", cfg.Certificates.Cert, err)
	}
	program, err := os.Stat(c.path)
	if err != nil {
		return nil, err
	}
	hash := func(values ...any) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, values...))) }
	s.access = hash(cfg.Cluster, self, cfg.ListenHost(), cfg.Certificates, s.creds.CA)
	s.settings = hash(cfg.ElectionTimeout, hasDevices, program.Size(), program.ModTime().UnixNano())
	return s, nil
}

// verifyCertificate detects certificate problems that would otherwise appear only as failed TLS
// handshakes. It accepts an expired certificate so that the manager can start; the certificate can
// be renewed without a restart.
func verifyCertificate(creds control.Credentials, host string) error {
	keyPair, err := tls.X509KeyPair(creds.Cert, creds.Key)
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{DNSName: host, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	options.Roots.AppendCertsFromPEM(creds.CA)
	options.Intermediates.AppendCertsFromPEM(creds.Cert)
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		options.KeyUsages = []x509.ExtKeyUsage{usage}
		_, err := keyPair.Leaf.Verify(options)
		var invalid x509.CertificateInvalidError
		if errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage {
			return errors.New("the certificate must allow both serverAuth and clientAuth")
		} else if err != nil && invalid.Reason != x509.Expired {
			return err
		}
	}
	return nil
}

// check starts the node if necessary, and asks for its status.
func (s *supervisor) check(ctx context.Context) error {
	failure := s.reap()
	pid, fingerprint, err := s.dir.holder()
	if pid == 0 {
		problem := cmp.Or(failure, err, errors.New("the node's process is not running"))
		s.update(control.Node{Peer: s.self, Role: control.RoleUnreachable, Problem: problem.Error()})
		if failure != nil || err != nil || s.child != 0 || time.Since(s.started) < time.Second {
			return cmp.Or(failure, err)
		}
		if s.runsWithoutLock() {
			return nil
		}
		return s.spawn()
	}
	if pid != s.known.pid {
		s.known, s.responded = identify(pid), time.Now()
		if pid != s.child {
			s.adopt(ctx, pid, fingerprint)
		}
	}
	if err := s.renewCertificate(); err != nil && err.Error() != s.renewalError {
		s.renewalError = err.Error()
		s.log.Warn("cannot use the store's renewed certificate; keeping the old one", zap.Error(err))
	}
	status := s.client.Status(ctx, s.self)
	if ctx.Err() != nil {
		return nil
	}
	s.update(status)
	s.note(&status)
	if status.Problem != control.NoAnswer {
		s.responded = time.Now()
	} else if time.Since(s.responded) > hungAfter {
		return errors.Join(fmt.Errorf("the node's process did not respond for %v and was killed", hungAfter), syscall.Kill(pid, syscall.SIGKILL))
	}
	s.avoidPrimary(ctx, &status)
	return nil
}

// runsWithoutLock reports whether a node exists although the directory was not locked; see launch.resume.
func (s *supervisor) runsWithoutLock() bool { return s.known.isAlive() || s.dir.hasLiveExec() }

// note remembers whether the node runs etcd.
func (s *supervisor) note(status *control.Node) {
	if status.Role != control.RoleUnreachable {
		s.served = status.Role != control.RoleWaiting
	}
}

// renewCertificate passes a renewed certificate on to the node. Changing the certificate authority
// requires a restart.
func (s *supervisor) renewCertificate() error {
	if s.cfg.Certificates == (control.Certificates{}) || time.Since(s.renewed) < renewInterval {
		return nil
	}
	s.renewed = time.Now()
	creds, err := s.cfg.Credentials()
	if err != nil {
		return err
	}
	creds.CA = s.creds.CA
	if !bytes.Equal(creds.Cert, s.creds.Cert) {
		if err := verifyCertificate(creds, cmp.Or(s.cfg.Certificates.ServerName, s.self.Host)); err != nil {
			return err
		}
		s.creds = creds
	}
	_, err = s.dir.writeCredentials(s.creds)
	return err
}

// adopt takes over a node that an earlier manager left running.
func (s *supervisor) adopt(ctx context.Context, pid int, fingerprint string) {
	status := s.client.Status(ctx, s.self)
	s.note(&status)
	signal, action := signalStay, "took over the running store node"
	// A node that still answers, as after a CA was added to the bundle, can wait for its turn.
	if !strings.HasPrefix(fingerprint, s.access) && !status.Healthy {
		signal, action = signalStopNow, "restarting the store node, because its address or credentials changed"
	} else if fingerprint != s.access+s.settings {
		signal, action = signalRestart, "the store node restarts with the new program or settings as soon as the majority can spare it"
	} else if err := s.dir.writePeers(s.cfg.Peers); err != nil {
		s.log.Warn("cannot pass the list of peers to the store node; it keeps the old list", zap.Error(err))
	}
	s.log.Info(action, zap.Int("pid", pid))
	_ = syscall.Kill(pid, signal) // if the process has exited, the next check detects that
}

func (s *supervisor) spawn() error {
	s.started = time.Now()
	// Create the parent with mode 0755, because it usually also contains the database's data
	// directory, which may belong to another user.
	if err := os.MkdirAll(filepath.Dir(string(s.dir)), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(string(s.dir), 0o700); err != nil {
		return err
	}
	if err := os.Remove(s.dir.peers()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	cfg := s.cfg
	var err error
	if cfg.Certificates, err = s.dir.writeCredentials(s.creds); err != nil {
		return err
	}
	cfg.Certificates.ServerName = s.cfg.Certificates.ServerName
	text, err := json.Marshal(launch{Config: cfg, Fingerprint: s.access + s.settings, HasDevices: s.hasDevices, Restarted: s.served})
	if err != nil {
		return err
	}
	_ = rotateLog(s.dir.log()) // a node that keeps exiting never rotates its own log
	output, err := os.OpenFile(s.dir.log(), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer output.Close()
	if info, err := output.Stat(); err == nil {
		s.logOffset = info.Size()
	}
	// The manager's environment may hold secrets, and is not passed on.
	cmd := &exec.Cmd{
		Path: s.path, Args: []string{"gausskit-store", cfg.Name}, Env: []string{variable + "=" + string(text)},
		Stdout: output, Stderr: output, SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.child = cmd.Process.Pid
	return cmd.Process.Release() // s.reap polls for the exit, because no goroutine may be left waiting after Detach
}

// reap collects a child that has exited, and returns why it failed.
func (s *supervisor) reap() error {
	if s.child == 0 {
		return nil
	}
	var state syscall.WaitStatus
	if pid, err := syscall.Wait4(s.child, &state, syscall.WNOHANG, nil); pid == 0 || errors.Is(err, syscall.EINTR) {
		return nil
	}
	s.child = 0
	if state.Signaled() {
		return fmt.Errorf("the node's process was terminated by a signal: %v", state.Signal())
	}
	if state.ExitStatus() == 0 {
		return nil
	}
	output, _ := os.ReadFile(s.dir.log()) // the log only adds detail to the error message
	for line := range strings.Lines(string(output[min(s.logOffset, int64(len(output))):])) {
		for _, marker := range []string{failurePrefix, "panic: ", "\tfatal\t"} {
			if _, cause, ok := strings.Cut(line, marker); ok {
				return fmt.Errorf("%.300s", strings.TrimSpace(cause))
			}
		}
	}
	return fmt.Errorf("the node's process exited with status %d; see %s", state.ExitStatus(), s.dir.log())
}

// report logs an error, unless it is a repetition.
func (s *supervisor) report(err error) {
	if err != nil && err.Error() != s.lastError {
		s.lastError = err.Error()
		s.log.Error("the store node failed and will be restarted", zap.Error(err))
	} else if s.Status().Healthy {
		s.lastError = ""
	}
}

// update stores a status and logs what changed.
func (s *supervisor) update(now control.Node) {
	s.mu.Lock()
	before := s.status
	s.status = now
	s.mu.Unlock()
	switch {
	case now.Role == control.RoleUnreachable:
	case now.Healthy && (!before.Healthy || before.Role != now.Role):
		s.log.Info("the store node is healthy", zap.String("role", string(now.Role)), zap.String("id", now.ID))
	case !now.Healthy && now.Problem != before.Problem:
		s.log.Warn("the store node is not ready", zap.String("reason", now.Problem))
	}
}

// avoidPrimary moves the store's leader off the primary's host.
func (s *supervisor) avoidPrimary(ctx context.Context, status *control.Node) {
	// Moving the leader does not help with two voters, because the store needs both of them.
	if status.Role != control.RoleLeader || len(status.Members) < 3 {
		return
	}
	s.mu.Lock()
	due := !s.primarySince.IsZero() && time.Since(s.primarySince) >= settleTime
	if due {
		s.primarySince = time.Now() // wait another settleTime before the next attempt
	}
	s.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.client.HandOver(ctx, s.self); err != nil {
		s.log.Debug("cannot move the store's leadership away from the primary's host", zap.Error(err))
	}
}

// Status is described at [control.Process].
func (s *supervisor) Status() control.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// SetPrimary is described at [control.Process].
func (s *supervisor) SetPrimary(primary bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !primary {
		s.primarySince = time.Time{}
	} else if s.primarySince.IsZero() {
		s.primarySince = time.Now()
	}
}

// Detach is described at [control.Process].
func (s *supervisor) Detach() {
	s.stop()
	s.running.Wait()
	s.client.Close()
}

// Stop is described at [control.Process].
func (s *supervisor) Stop(ctx context.Context) error {
	s.Detach()
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	for asked := 0; ; wait.For(ctx, pollInterval) {
		_ = s.reap() // the node is being stopped, so ignore its exit status
		pid, _, err := s.dir.holder()
		if err != nil || (pid == 0 && s.child == 0 && !s.runsWithoutLock()) {
			return err
		}
		if pid != 0 && pid != asked {
			asked = pid
			_ = syscall.Kill(pid, signalLeave) // it may have exited
		}
		if ctx.Err() == nil {
			continue
		}
		if asked == 0 && s.child == 0 {
			return fmt.Errorf("cannot stop the store node in %s: its process is running, but has not locked the directory", s.dir)
		}
		if asked == 0 { // the process has not locked the directory yet
			return syscall.Kill(s.child, syscall.SIGKILL)
		}
		s.log.Warn("the store node keeps running, because the store would lose its majority without it; it will exit when another voter returns or all members have stopped", zap.Int("pid", asked))
		return nil
	}
}
