// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/gausskit/gausskit/plan/sshexec"
)

// server is a local SSH server that runs commands in a shell.
type server struct {
	address string
	host    ssh.PublicKey
	logins  atomic.Int32
	deaf    atomic.Bool // ignores keepalive requests

	authority   ssh.PublicKey // the authority that signed the server's certificate
	maxSessions atomic.Int32  // 0 means no limit
	refusals    chan struct{} // gets a non-blocking send whenever a session is refused because of maxSessions

	mu       sync.Mutex
	conns    []net.Conn
	commands []string
}

// newKey generates a key and writes it to a file.
func newKey(t *testing.T, dir string) (ssh.Signer, string) {
	t.Helper()
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "id_"+rand.Text())
	if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
		t.Fatal(err)
	}
	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return signer, file
}

// start starts a server that accepts one key, and stops it when the test ends. The returned
// configuration connects to that server.
func start(t *testing.T) (*server, sshexec.Config) {
	t.Helper()
	dir := t.TempDir()
	hostKey, _ := newKey(t, dir)
	userKey, file := newKey(t, dir)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &server{address: l.Addr().String(), host: hostKey.PublicKey()}
	config := &ssh.ServerConfig{PublicKeyCallback: func(c ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if c.User() != "omm" || string(key.Marshal()) != string(userKey.PublicKey().Marshal()) {
			return nil, errors.New("no")
		}
		return nil, nil
	}}
	config.AddHostKey(hostKey)
	authority, _ := newKey(t, dir)
	s.authority, s.refusals = authority.PublicKey(), make(chan struct{}, 1)
	cert := &ssh.Certificate{Key: s.host, CertType: ssh.HostCert, ValidPrincipals: []string{"node1"}, ValidBefore: ssh.CertTimeInfinity}
	if err := cert.SignCert(rand.Reader, authority); err != nil {
		t.Fatal(err)
	}
	certified, err := ssh.NewCertSigner(cert, hostKey)
	if err != nil {
		t.Fatal(err)
	}
	config.AddHostKey(certified)
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			s.mu.Lock()
			s.conns = append(s.conns, c)
			s.mu.Unlock()
			all.Go(func() { s.serve(c, config) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		s.cut()
		all.Wait()
	})
	known := filepath.Join(dir, "known_hosts")
	if err := os.WriteFile(known, []byte(knownhosts.Line([]string{s.address}, s.host)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return s, sshexec.Config{User: "omm", KnownHosts: []string{known}, Keys: []string{file}}
}

// cut breaks all connections.
func (s *server) cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		_ = c.Close()
	}
	s.conns = nil
}

func (s *server) serve(c net.Conn, config *ssh.ServerConfig) {
	conn, channels, requests, err := ssh.NewServerConn(c, config)
	if err != nil {
		return
	}
	s.logins.Add(1)
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() {
		for r := range requests {
			if r.WantReply && !s.deaf.Load() {
				_ = r.Reply(false, nil) // reject the request as sshd does; any reply shows that the server is alive
			}
		}
	})
	var open atomic.Int32
	for ch := range channels {
		if limit := s.maxSessions.Load(); limit > 0 && open.Load() >= limit {
			_ = ch.Reject(ssh.Prohibited, "open failed")
			select {
			case s.refusals <- struct{}{}:
			default:
			}
			continue
		}
		open.Add(1)
		channel, requests, err := ch.Accept()
		if err != nil {
			break
		}
		all.Go(func() { s.session(channel, requests); open.Add(-1) })
	}
	_ = conn.Close()
}

func (s *server) session(channel ssh.Channel, requests <-chan *ssh.Request) {
	var process *exec.Cmd
	var running sync.WaitGroup
	for r := range requests {
		switch r.Type {
		case "exec":
			var what struct{ Command string }
			if ssh.Unmarshal(r.Payload, &what) != nil {
				return
			}
			s.mu.Lock()
			s.commands = append(s.commands, what.Command)
			s.mu.Unlock()
			process = exec.Command("sh", "-c", what.Command)
			process.Stdout, process.Stderr = channel, channel.Stderr()
			process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			stdin, err := process.StdinPipe()
			if err == nil {
				err = process.Start()
			}
			_ = r.Reply(err == nil, nil)
			if err != nil {
				return
			}
			running.Go(func() { _, _ = io.Copy(stdin, channel); _ = stdin.Close() })
			running.Go(func() { finish(channel, process) })
		case "signal":
			_ = syscall.Kill(-process.Process.Pid, syscall.SIGKILL)
		}
	}
	if process != nil {
		_ = syscall.Kill(-process.Process.Pid, syscall.SIGKILL)
	}
	running.Wait()
}

func finish(channel ssh.Channel, process *exec.Cmd) {
	err := process.Wait()
	status, _ := process.ProcessState.Sys().(syscall.WaitStatus)
	switch {
	case status.Signaled():
		_, _ = channel.SendRequest("exit-signal", false, ssh.Marshal(struct {
			Signal string
			Core   bool
			Error  string
			Lang   string
		}{Signal: "KILL"}))
	default:
		_ = err // the exit status reports the failure
		_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Status uint32 }{uint32(status.ExitStatus())}))
	}
	_ = channel.Close()
}
