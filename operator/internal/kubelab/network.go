// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

func searchDomains() []string {
	return []string{"default.svc.cluster.local", "svc.cluster.local", "cluster.local"}
}

// DialContext connects from [ClientNode]; see [Lab.DialFrom].
func (l *Lab) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	return l.DialFrom(ctx, ClientNode, network, addr)
}

// DialFrom connects from a node to a Pod or a Service, through the rules of that node's kube-proxy.
// It resolves a name as a Pod in the namespace default would.
func (l *Lab) DialFrom(ctx context.Context, node, network, addr string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(addr)
	if err == nil {
		err = l.checkNode(node)
	}
	var ips []string
	if err == nil {
		ips, err = l.resolve(ctx, node, host)
	}
	for _, ip := range ips {
		var conn net.Conn
		if conn, err = dialIn(ctx, l.netns(node), network, net.JoinHostPort(ip, port)); err == nil {
			return conn, nil
		}
	}
	return nil, fmt.Errorf("kubelab: dial %s from %s: %w", addr, node, err)
}

// LookupHost resolves a name from [ClientNode] with the cluster's DNS. Use it with drivers that
// resolve names before they dial, such as pgx.
func (l *Lab) LookupHost(ctx context.Context, host string) ([]string, error) {
	if err := l.checkNamespaces(); err != nil {
		return nil, fmt.Errorf("kubelab: look up %s: %w", host, err)
	}
	return l.resolve(ctx, ClientNode, host)
}

func (l *Lab) netns(node string) string { return l.outside("/run/netns/" + node) }

func (l *Lab) resolve(ctx context.Context, node, host string) (ips []string, err error) {
	if net.ParseIP(host) != nil {
		return []string{host}, nil
	}
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return dialIn(ctx, l.netns(node), network, bridgeIP+":53")
	}}
	host = strings.TrimSuffix(strings.TrimSuffix(host, "."), ".cluster.local")
	for _, domain := range searchDomains() {
		ips, err = resolver.LookupHost(ctx, host+"."+domain+".")
		if dns, ok := errors.AsType[*net.DNSError](err); !ok || !dns.IsNotFound {
			break
		}
	}
	return ips, err
}

func (l *Lab) probe(ctx context.Context, node, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	conn, err := dialIn(ctx, l.netns(node), "tcp", addr)
	if err != nil {
		return err
	}
	return conn.Close()
}

// dialIn connects from a network namespace. addr must have an IP address: for a name, the dialer
// would create its sockets on other threads.
func dialIn(ctx context.Context, namespace, network, addr string) (conn net.Conn, err error) {
	target, err := os.Open(namespace)
	if err != nil {
		return nil, err
	}
	defer target.Close()
	var dialing sync.WaitGroup
	dialing.Go(func() {
		// Unless it returns to its own namespace, the thread stays locked and ends with the goroutine.
		runtime.LockOSThread()
		var own *os.File
		if own, err = os.Open("/proc/thread-self/ns/net"); err != nil {
			return
		}
		defer own.Close()
		if err = unix.Setns(int(target.Fd()), unix.CLONE_NEWNET); err != nil {
			return
		}
		conn, err = new(net.Dialer).DialContext(ctx, network, addr)
		if unix.Setns(int(own.Fd()), unix.CLONE_NEWNET) == nil {
			runtime.UnlockOSThread()
		}
	})
	dialing.Wait()
	return conn, err
}

// relay forwards connections to the API server until ctx ends.
func (l *Lab) relay(ctx context.Context, ln net.Listener) {
	var conns sync.WaitGroup
	defer conns.Wait()
	context.AfterFunc(ctx, func() { ln.Close() })
	for {
		in, err := ln.Accept()
		if err != nil {
			return
		}
		conns.Go(func() {
			defer in.Close()
			if l.checkNamespaces() != nil {
				return
			}
			out, err := dialIn(ctx, fmt.Sprintf("/proc/%d/ns/net", l.state.Init), "tcp", net.JoinHostPort(bridgeIP, apiPort))
			if err != nil {
				return
			}
			closeBoth := func() { in.Close(); out.Close() }
			defer context.AfterFunc(ctx, closeBoth)()
			conns.Go(func() { _, _ = io.Copy(out, in); closeBoth() })
			_, _ = io.Copy(in, out)
			closeBoth()
		})
	}
}

// Command returns a command that runs a program of the host in the network of [ClientNode], with
// the cluster's DNS and an administrator's KUBECONFIG. To add variables, append them to its Env.
// Without nodes, the program runs in the host's network.
func (l *Lab) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	env := append(os.Environ(), "KUBECACHEDIR="+l.path("cache"), "KUBECONFIG="+l.outside(l.live("kubeconfig")), "NO_PROXY=*", "no_proxy=*")
	if l.state.APIOnly {
		cmd := exec.CommandContext(ctx, name, args...)
		cmd.Env = env
		return cmd
	}
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"--net=" + l.netns(ClientNode), "unshare", "-m", "--propagation", "private",
		"sh", "-ec", `mount -n --bind "$0" /etc/resolv.conf; exec "$@"`, l.path("resolv.conf"), name}, args...)...)
	cmd.Env = env
	if err := l.checkNamespaces(); err != nil {
		cmd.Err = fmt.Errorf("kubelab: run %s: %w", name, err)
	}
	return cmd
}
