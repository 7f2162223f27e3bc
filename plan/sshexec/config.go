// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
	"golang.org/x/crypto/ssh/knownhosts"
)

// Config holds the settings for connecting to machines.
type Config struct {
	User string // login name on the machines
	// KnownHosts lists files in ssh's known_hosts format. At least one is required, and they are
	// read once. As with ssh, malformed lines are ignored, and host names are case-insensitive.
	KnownHosts []string
	// Keys lists private key files without a passphrase. Use an agent for keys that have one.
	Keys []string
	// Agent is the socket of an ssh-agent, usually the value of SSH_AUTH_SOCK. At least one of Keys
	// and Agent is required.
	Agent string
	Port  uint16 // SSH port; 0 means 22
	// Dial opens the connections. If nil, a net.Dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Timeout limits the time to connect and log in. 0 means 10 s.
	Timeout time.Duration
	// KeepAlive is the interval between keep-alive requests. The connection is closed if a request
	// is still unanswered when the next is due. 0 means 15 s.
	KeepAlive time.Duration
}

const (
	defaultPort      = 22
	defaultTimeout   = 10 * time.Second
	defaultKeepAlive = 15 * time.Second
)

// login is a validated Config with its files loaded.
type login struct {
	Config
	known knownHosts
	keys  []ssh.Signer
}

func (c Config) login() (login, error) {
	l := login{Config: c}
	if l.Port == 0 {
		l.Port = defaultPort
	}
	if l.Timeout == 0 {
		l.Timeout = defaultTimeout
	}
	if l.KeepAlive == 0 {
		l.KeepAlive = defaultKeepAlive
	}
	if l.Dial == nil {
		l.Dial = new(net.Dialer).DialContext
	}
	var errs []error
	bad := func(field string, err error) { errs = append(errs, fmt.Errorf("%s: %w", field, err)) }
	if c.User == "" {
		bad("User", errors.New("a user name is required"))
	}
	if l.Timeout < 0 || l.KeepAlive < 0 {
		bad("Timeout, KeepAlive", errors.New("must not be negative"))
	}
	if len(c.KnownHosts) == 0 {
		bad("KnownHosts", errors.New("a file is required to verify host keys"))
	} else if known, err := readKnownHosts(c.KnownHosts); err != nil {
		bad("KnownHosts", err)
	} else {
		l.known = known
	}
	if len(c.Keys) == 0 && c.Agent == "" {
		bad("Keys, Agent", errors.New("at least one is required"))
	}
	for _, file := range c.Keys {
		key, err := readKey(file)
		if err != nil {
			bad("Keys", err)
			continue
		}
		l.keys = append(l.keys, key)
	}
	if errs != nil {
		return l, fmt.Errorf("sshexec: %w", errors.Join(errs...))
	}
	return l, nil
}

func readKey(file string) (ssh.Signer, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	key, err := ssh.ParsePrivateKey(text)
	if locked := new(ssh.PassphraseMissingError); errors.As(err, &locked) {
		return nil, fmt.Errorf("%s: the key is protected by a passphrase; add it to an ssh agent", file)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

// place splits a step's host into user and address.
func (l login) place(host string) (user, address string) {
	user = l.User
	if at := strings.LastIndexByte(host, '@'); at >= 0 {
		user, host = host[:at], host[at+1:]
	}
	if _, _, err := net.SplitHostPort(host); err == nil {
		return user, host
	}
	return user, net.JoinHostPort(strings.Trim(host, "[]"), strconv.Itoa(int(l.Port)))
}

// connect opens a connection and logs in.
func (l login) connect(ctx context.Context, host string) (*ssh.Client, error) {
	user, address := l.place(host)
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	conn, err := l.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	// The handshake does not take a context.
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	signers, done := l.signers(ctx)
	defer done()
	address = strings.ToLower(address) // host names are lower case in known_hosts and in certificates
	c, channels, requests, err := ssh.NewClientConn(conn, address, &ssh.ClientConfig{
		User: user, Auth: []ssh.AuthMethod{ssh.PublicKeysCallback(signers)},
		HostKeyCallback: l.known.check, HostKeyAlgorithms: l.known.algorithms(address),
	})
	if err != nil {
		_ = conn.Close() // it may be closed already
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		return nil, l.explain(err)
	}
	return ssh.NewClient(c, channels, requests), nil
}

// signers returns a callback that supplies the keys from the key files and the SSH agent. The agent
// is not contacted until a server requests authentication.
func (l login) signers(ctx context.Context) (get func() ([]ssh.Signer, error), done func()) {
	var conn net.Conn
	get = func() ([]ssh.Signer, error) {
		all := l.keys
		if l.Agent == "" {
			return all, nil
		}
		var err error
		if conn, err = new(net.Dialer).DialContext(ctx, "unix", l.Agent); err != nil {
			return all, l.withoutAgent(err)
		}
		more, err := agent.NewClient(conn).Signers()
		if err != nil {
			return all, l.withoutAgent(err)
		}
		return append(all[:len(all):len(all)], more...), nil
	}
	return get, func() {
		if conn != nil {
			_ = conn.Close() // there is no pending data to lose
		}
	}
}

// withoutAgent ignores an SSH agent error if key files are configured, because those keys may be
// sufficient to log in.
func (l login) withoutAgent(err error) error {
	if len(l.keys) > 0 {
		return nil
	}
	return fmt.Errorf("agent %s: %w", l.Agent, err)
}

// explain adds advice to an error about an unknown or changed host key.
func (l login) explain(err error) error {
	var unlike *knownhosts.KeyError
	switch {
	case !errors.As(err, &unlike):
		return err
	case len(unlike.Want) == 0:
		return fmt.Errorf("%w: the host key is not in %s; connect once with ssh and verify the key's fingerprint", err, strings.Join(l.KnownHosts, " or "))
	}
	return fmt.Errorf("%w: the host key has changed, so the host was replaced or reinstalled; see %s, line %d",
		err, l.known.original[unlike.Want[0].Filename], unlike.Want[0].Line)
}
