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

// Config says how machines are reached.
type Config struct {
	User string // on the machines
	// KnownHosts are files in the format of ssh's known_hosts. At least one; they are read
	// once. As with ssh, malformed lines are ignored, and so is the case of host names.
	KnownHosts []string
	// Keys are files with private keys that have no passphrase. Others belong into an agent.
	Keys []string
	// Agent is the socket of an ssh-agent, which is what SSH_AUTH_SOCK has. At least one of
	// Keys and Agent.
	Agent string
	Port  uint16 // 0: 22
	// Dial makes the connections; nil: net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Timeout is for connecting and logging in; 0: 10 s.
	Timeout time.Duration
	// KeepAlive is the pause between two questions whether the machine is there. One that
	// is not answered before the next is due ends the connection; 0: 15 s.
	KeepAlive time.Duration
}

const (
	defaultPort      = 22
	defaultTimeout   = 10 * time.Second
	defaultKeepAlive = 15 * time.Second
)

// login is what a Config comes to.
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
		bad("User", errors.New("want the name of a user"))
	}
	if l.Timeout < 0 || l.KeepAlive < 0 {
		bad("Timeout, KeepAlive", errors.New("want no negative time"))
	}
	if len(c.KnownHosts) == 0 {
		bad("KnownHosts", errors.New("want a file, or nobody knows whose machine answers"))
	} else if known, err := readKnownHosts(c.KnownHosts); err != nil {
		bad("KnownHosts", err)
	} else {
		l.known = known
	}
	if len(c.Keys) == 0 && c.Agent == "" {
		bad("Keys, Agent", errors.New("want at least one"))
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
		return nil, fmt.Errorf("%s: it has a passphrase: give the key to an agent", file)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

// place takes a step's host apart.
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

// connect logs in.
func (l login) connect(ctx context.Context, host string) (*ssh.Client, error) {
	user, address := l.place(host)
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	conn, err := l.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	// The handshake knows no context.
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	signers, done := l.signers(ctx)
	defer done()
	address = strings.ToLower(address) // as in known_hosts and in certificates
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

// signers gives the keys of the files, and those of the agent when a server asks.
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
			_ = conn.Close() // nothing was written that could be lost
		}
	}
}

// withoutAgent: the files may be enough.
func (l login) withoutAgent(err error) error {
	if len(l.keys) > 0 {
		return nil
	}
	return fmt.Errorf("agent %s: %w", l.Agent, err)
}

// explain says what to do about a key that is not the known one.
func (l login) explain(err error) error {
	var unlike *knownhosts.KeyError
	switch {
	case !errors.As(err, &unlike):
		return err
	case len(unlike.Want) == 0:
		return fmt.Errorf("%w: its key is not in %s: connect once by hand, and compare the key with the machine's", err, strings.Join(l.KnownHosts, " or "))
	}
	return fmt.Errorf("%w: it is another machine, or was installed anew: see %s, line %d", err, l.known.original[unlike.Want[0].Filename], unlike.Want[0].Line)
}
