// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"fmt"
)

// killScript removes the link first, so that peers see silence, as after a loss of power, and not
// closed connections.
const killScript = `
pid=$(cat "$LIVE/$1/pid")
ip link set $1 nomaster
kill -KILL $pid
rm "$LIVE/$1/pid"
while [ -e /proc/$pid ]; do sleep 0.02; done
ip link del $1
ip netns del $1
`

// CutOff drops all traffic between a node, with its Pods, and the rest of the cluster. Its
// processes keep running, and [Lab.DialFrom] still reaches them from that node.
func (l *Lab) CutOff(ctx context.Context, node string) error {
	return l.onNode(ctx, "cut off", node, `ip link set $1 nomaster`)
}

// Reconnect undoes [Lab.CutOff].
func (l *Lab) Reconnect(ctx context.Context, node string) error {
	return l.onNode(ctx, "reconnect", node, `ip link set $1 master br0; ip neigh flush dev br0
		for n in $(ls /run/netns); do ip -n $n neigh flush dev eth0; done`)
}

// DenyAPI drops the traffic from a node's Pods to the API server, as a network policy would.
func (l *Lab) DenyAPI(ctx context.Context, node string) error {
	return l.onNode(ctx, "deny the API on", node, `nsenter --net=/run/netns/$1 nft 'add table ip deny;
		add chain ip deny pods { type filter hook forward priority 0; }; add rule ip deny pods ip daddr `+bridgeIP+` tcp dport != 53 drop'`)
}

// AllowAPI undoes [Lab.DenyAPI].
func (l *Lab) AllowAPI(ctx context.Context, node string) error {
	return l.onNode(ctx, "allow the API on", node, `nsenter --net=/run/netns/$1 nft delete table ip deny`)
}

// Kill ends all processes of a node at once, without notice to its peers. Its volumes and images
// remain, with all data written, whether synchronized or not.
func (l *Lab) Kill(ctx context.Context, node string) error {
	return l.onNode(ctx, "kill", node, killScript)
}

// Restart starts a killed node, and waits until it is ready, which needs the API server and DNS. A
// running node is killed first.
func (l *Lab) Restart(ctx context.Context, node string) error {
	if err := l.onNode(ctx, "restart", node, `if [ -e "$LIVE/$1/pid" ]; then`+killScript+`fi`); err != nil {
		return err
	}
	if err := l.boot(ctx, node); err != nil {
		return fmt.Errorf("kubelab: restart %s: %w", node, err)
	}
	return nil
}

func (l *Lab) onNode(ctx context.Context, operation, node, script string) error {
	err := l.checkNode(node)
	if err == nil {
		err = l.shell(ctx, script, node)
	}
	if err != nil {
		return fmt.Errorf("kubelab: %s %s: %w", operation, node, err)
	}
	return nil
}

// FreezeAPI stops the process of the API server: connections open, but requests get no response.
func (l *Lab) FreezeAPI(ctx context.Context) error { return l.signal(ctx, "kube-apiserver", "STOP") }

// ThawAPI undoes [Lab.FreezeAPI].
func (l *Lab) ThawAPI(ctx context.Context) error { return l.signal(ctx, "kube-apiserver", "CONT") }

// FreezeDNS stops the process of the DNS server: queries get no response.
func (l *Lab) FreezeDNS(ctx context.Context) error { return l.signal(ctx, "coredns", "STOP") }

// ThawDNS undoes [Lab.FreezeDNS].
func (l *Lab) ThawDNS(ctx context.Context) error { return l.signal(ctx, "coredns", "CONT") }

func (l *Lab) signal(ctx context.Context, program, signal string) error {
	pid, err := l.pidOf(program)
	if err == nil {
		err = l.shell(ctx, `kill -$1 $2`, signal, pid)
	}
	if err != nil {
		return fmt.Errorf("kubelab: send SIG%s to %s: %w", signal, program, err)
	}
	return nil
}
