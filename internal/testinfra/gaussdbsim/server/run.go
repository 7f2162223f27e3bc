// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
)

// drainTime is how long a fast shutdown waits for standbys to receive all WAL.
const drainTime = 3 * time.Second

// now returns the wall-clock time with the precision of a timestamp.
func (s *Server) now() time.Time { return time.Now().UTC().Truncate(time.Microsecond) }

// file returns the path of a file that the configuration names.
func (s *Server) file(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return s.dir.Path(name)
}

// Run runs the gaussdb process and returns its exit code.
func Run(o Options, stderr io.Writer) int {
	dir := datadir.Dir(o.Dir)
	if dir.Exists(datadir.BuildStart) {
		return refuseUnbuilt(o, stderr)
	}
	lock, err := dir.LockServer()
	if err != nil {
		fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  lock file %q already exists\n", dir.PIDPath())
		return 1
	}
	defer lock.Close()
	signals := make(chan os.Signal, 100)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	s, err := open(o, stderr)
	if err != nil {
		fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  %v\n", err)
		return 1
	}
	if err := s.start(o); err != nil {
		fmt.Fprintf(stderr, " 0 [BACKEND] FATAL:  %v\n", err)
		s.stop(errShutdown)
		return 1
	}
	s.replayPrepared()
	err = s.postmaster(signals)
	if errors.Is(err, errShutdown) {
		s.stopStatistics()
	}
	s.stop(err)
	switch {
	case errors.Is(err, errImmediate):
		return 0
	case errors.Is(err, errShutdown):
		s.must(s.saveControl(s.controlAtEnd()))
		_ = s.dir.RemovePID() // harmless on failure: the next start overwrites the PID file
		return 0
	case errors.Is(err, errDemoted):
		_ = s.dir.RemovePID()
		return 0
	}
	s.out.printf("%v", err)
	return 1
}

func (s *Server) controlAtEnd() opengauss.ControlState {
	if s.inRecovery() {
		return opengauss.ControlShutDownRecovery
	}
	return opengauss.ControlShutDown
}

// The real server's "global stats" thread notices a shutdown request only while sleeping. If the
// request arrives while the thread reads statistics, as it always does in the first second after
// startup, the shutdown is delayed by one more sleep (globalstats.cpp: GlobalStatsTrackerMain). The
// simulator shortens that sleep by a factor of twenty.
const (
	readsStatistics = time.Second
	sleepsFor       = 20 // seconds, unless ustore_attr overrides it
	napPerSecond    = time.Second / 20
)

// stopStatistics waits for the "global stats" thread to exit.
func (s *Server) stopStatistics() {
	if time.Since(s.started) > readsStatistics {
		return
	}
	seconds := sleepsFor
	for part := range strings.SplitSeq(s.cfg.text("ustore_attr"), ";") {
		if key, value, _ := strings.Cut(part, "="); strings.EqualFold(strings.TrimSpace(key), "ustats_tracker_naptime") {
			if n, err := strconv.Atoi(strings.TrimSpace(value)); err == nil {
				seconds = n
			}
		}
	}
	time.Sleep(time.Duration(seconds) * napPerSecond)
}

// SlowStart is a file in the data directory that contains a duration. It delays the next start by
// that duration, before the server becomes visible.
const SlowStart = "simulated_slow_start"

// start opens the ports and assumes the role from the command line.
func (s *Server) start(o Options) error {
	if err := s.cfg.checkCombinations(); err != nil {
		return err
	}
	if text, ok := s.dir.Take(SlowStart); ok {
		pause, err := time.ParseDuration(strings.TrimSpace(string(text)))
		if err != nil {
			return err
		}
		time.Sleep(pause)
	}
	port := s.cfg.int("port")
	socketDir := s.cfg.text("unix_socket_directory")
	if socketDir == "" {
		socketDir = os.Getenv("PGHOST")
	}
	if !strings.HasPrefix(socketDir, "/") {
		socketDir = os.TempDir()
	}
	listen := ""
	for _, a := range s.addresses() {
		if listen == "" && a != "localhost" && a != "" {
			listen = a
		}
	}
	s.mu.Lock()
	if o.Mode == opengauss.ModeMainStandby {
		o.Mode, s.mu.main = opengauss.ModeStandby, true
	}
	s.mu.mode = o.Mode
	s.mu.Unlock()
	pid := datadir.PID{PID: os.Getpid(), Dir: o.Dir, Start: s.started.Unix(), Port: port, SocketDir: socketDir, Listen: listen}
	if err := s.listen(port, socketDir); err != nil {
		return err
	}
	if err := s.dir.WritePID(pid); err != nil {
		return err
	}
	if err := s.dir.WriteOpts(o.Argv); err != nil {
		return err
	}
	s.out.printf("create gaussdb state file success: db state(STARTING_STATE), server mode(%s), connection index(1)", o.Mode)
	s.save()
	if err := s.redirect(); err != nil {
		return err
	}
	mode := o.Mode
	if mode == opengauss.ModeNormal && len(s.cfg.channels()) > 0 {
		// A real server with replication channels also becomes a primary, in a configuration hook
		// that runs once shared memory exists.
		mode = opengauss.ModePrimary
	}
	state := opengauss.ControlArchiveRecovery
	if mode == opengauss.ModePrimary || mode == opengauss.ModeNormal {
		state = opengauss.ControlProduction
	}
	if err := s.saveControl(state); err != nil {
		return err
	}
	if s.dcf != nil {
		return s.dcf.start(mode)
	}
	if s.dms != nil {
		return s.dms.start()
	}
	if err := s.startArchiver(); err != nil {
		return err
	}
	return s.enter(mode)
}

// redirect sends standard output and standard error to the log file instead of to gs_ctl's caller.
func (s *Server) redirect() error {
	dir := s.file(s.cfg.text("log_directory"))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, "gaussdb.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := takeOver(f); err != nil {
		return err
	}
	s.out.to(f)
	return nil
}

// addresses returns listen_addresses.
func (s *Server) addresses() []string {
	var all []string
	for _, a := range strings.Split(s.cfg.text("listen_addresses"), ",") {
		switch a = strings.TrimSpace(a); a {
		case "":
		case "*":
			all = append(all, "")
		default:
			all = append(all, a)
		}
	}
	return all
}

// listen opens the SQL port, the next higher port (for replication and tools), and the local ports
// of the channels.
func (s *Server) listen(port int, socketDir string) error {
	type place struct {
		network, address string
		isHA             bool
	}
	places := []place{
		{"unix", filepath.Join(socketDir, fmt.Sprintf(".s.PGSQL.%d", port)), false},
		{"unix", filepath.Join(socketDir, fmt.Sprintf(".s.PGSQL.%d", port+1)), true},
	}
	taken := map[string]bool{}
	for _, a := range s.addresses() {
		for i := range 2 {
			at := net.JoinHostPort(a, strconv.Itoa(port+i))
			if a == "localhost" {
				at = net.JoinHostPort("127.0.0.1", strconv.Itoa(port+i))
			}
			if !taken[at] {
				places = append(places, place{"tcp", at, i == 1})
			}
			taken[at] = true
			taken[net.JoinHostPort("", strconv.Itoa(port+i))] = taken[net.JoinHostPort("", strconv.Itoa(port+i))] || a == ""
		}
	}
	for _, ch := range s.cfg.channels() {
		p := strconv.Itoa(int(ch.LocalPort))
		at := net.JoinHostPort(ch.LocalHost, p)
		if !taken[at] && !taken[net.JoinHostPort("", p)] {
			places = append(places, place{"tcp", at, true})
			taken[at] = true
		}
	}
	for _, p := range places {
		if p.network == "unix" {
			_ = os.Remove(p.address) // left by a killed server; safe to remove because this server holds the lock
		}
		l, err := net.Listen(p.network, p.address)
		if err != nil {
			return fmt.Errorf("could not bind %s socket: %w", p.network, err)
		}
		context.AfterFunc(s.ctx, func() { l.Close() })
		s.tasks.Go(func() { s.accept(l, p.isHA) })
	}
	return nil
}

func (s *Server) accept(l net.Listener, isHA bool) {
	if !s.dms.opened(s.ctx) {
		return
	}
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.mu.Lock()
		if s.mu.closing {
			s.mu.Unlock()
			conn.Close()
			return
		}
		s.mu.conns[conn] = true
		s.tasks.Go(func() {
			defer func() {
				conn.Close()
				s.mu.Lock()
				delete(s.mu.conns, conn)
				s.mu.Unlock()
			}()
			s.serve(conn, isHA)
		})
		s.mu.Unlock()
	}
}

// postmaster handles signals and requests until the server must exit. The error gives the reason.
func (s *Server) postmaster(signals <-chan os.Signal) error {
	for {
		select {
		case do := <-s.events:
			do()
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		case sig := <-signals:
			switch sig {
			case syscall.SIGUSR1:
				s.requests()
			case syscall.SIGHUP:
				s.reload()
			case syscall.SIGQUIT:
				return errImmediate
			default:
				if s.dms.reforms() {
					s.out.printf("received fast shutdown request in a reform, exit by force")
					return errImmediate
				}
				if err := s.outlast(signals); err != nil {
					return err
				}
				s.shutdown()
				return errShutdown
			}
		}
	}
}

// shutdown is the first phase of a fast shutdown: sessions end, and the standbys receive the
// remaining WAL. Like the real server, it rejects new sessions from now on (postmaster.cpp:
// canAcceptConnections), so the shutdown checkpoint is the last record.
func (s *Server) shutdown() {
	s.out.printf("received fast shutdown request")
	s.mu.Lock()
	s.mu.draining = true
	for _, c := range s.mu.sessions {
		c.terminate(errShutdown)
	}
	s.mu.Unlock()
	if s.inRecovery() || s.dcf != nil {
		return
	}
	ctx, cancel := context.WithTimeout(s.ctx, drainTime)
	defer cancel()
	for held := false; !held; {
		select {
		case <-s.writer:
			held = true
		case do := <-s.events: // keep handling events: a demotion in progress must finish to release the writer lock
			do()
		case <-ctx.Done():
			return
		}
	}
	if s.inRecovery() { // the demotion succeeded
		s.writer <- struct{}{}
		return
	}
	s.must(s.record(s.takeTerm(), kindCheckpoint))
	end := s.log.End().LSN
	// Ignore a timeout, so that unresponsive standbys cannot block the shutdown.
	_ = s.wait(ctx, func() bool {
		for snd := range s.mu.senders {
			// A standby that is still catching up counts too (walsender.cpp: WalSndLoop).
			if snd.state != opengauss.SenderBackup && snd.ack.Flush < end {
				return false
			}
		}
		return true
	})
	s.writer <- struct{}{}
}

// stop stops all goroutines.
func (s *Server) stop(cause error) {
	if s == nil {
		return
	}
	s.mu.Lock()
	s.mu.closing = true
	s.mu.Unlock()
	s.cancel(cause)
	s.mu.Lock()
	for _, c := range s.mu.sessions {
		c.terminate(errShutdown)
	}
	for conn := range s.mu.conns {
		if errors.Is(cause, errImmediate) {
			conn.Close()
		} else {
			_ = conn.SetReadDeadline(time.Unix(1, 0)) // on failure, the connection is closed below
		}
	}
	for snd := range s.mu.senders {
		snd.conn.Close()
	}
	s.mu.Unlock()
	_ = s.leave() // leave only waits for goroutines to exit
	if s.dcf != nil {
		s.dcf.close()
	}
	s.tasks.Wait()
	s.must(s.log.Close())
}
