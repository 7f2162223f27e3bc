// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
)

// knock connects to all addresses at the same time, and returns the cause of each failure.
func knock(ctx context.Context, addresses []string) []error {
	errs := make([]error, len(addresses))
	var calls sync.WaitGroup
	for i, address := range addresses {
		calls.Go(func() {
			conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", address)
			if failed, ok := errors.AsType[*net.OpError](err); ok {
				errs[i] = failed.Err
				return
			}
			errs[i] = err
			if err == nil {
				_ = conn.Close() // nothing was sent
			}
		})
	}
	calls.Wait()
	return errs
}

// checkPeers finds the ports that a firewall hides. A host refuses connections to an open port on which nothing listens yet.
func (i *inspection) checkPeers(ctx context.Context) {
	var addresses []string
	for _, peer := range i.needs.Peers {
		for _, port := range peer.Ports {
			addresses = append(addresses, net.JoinHostPort(peer.Address, strconv.Itoa(port)))
		}
	}
	errs := knock(ctx, addresses)
	for _, peer := range i.needs.Peers {
		err := describeHidden(peer, errs[:len(peer.Ports)])
		i.add(err != nil, "%v", err)
		errs = errs[len(peer.Ports):]
	}
}

// isResponse reports whether the peer itself has ended a connection. It resets one that arrives while its checkPorts
// holds the port.
func isResponse(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET)
}

func describeHidden(peer agent.Peer, errs []error) error {
	var hidden []string
	var cause error
	for n, err := range errs {
		if err != nil && !isResponse(err) {
			hidden, cause = append(hidden, strconv.Itoa(peer.Ports[n])), err
		}
	}
	if cause == nil {
		return nil
	}
	return fmt.Errorf("cannot reach %s (%s) on port %s: %w; check the address and the firewalls", peer.Name, peer.Address, strings.Join(hidden, ", "), cause)
}

// checkEtcd requires an external etcd that answers, and looks for the cluster in it if this host has the credentials.
func (i *inspection) checkEtcd(ctx context.Context) {
	endpoints := i.needs.Config.Texts("store.endpoints")
	if len(endpoints) == 0 {
		return
	}
	for n, endpoint := range endpoints {
		if _, address, isURL := strings.Cut(endpoint, "://"); isURL {
			endpoints[n] = strings.TrimSuffix(address, "/")
		}
	}
	if errs := knock(ctx, endpoints); !slices.Contains(errs, nil) {
		i.add(true, "cannot reach etcd at %s: %v; check store.endpoints", strings.Join(endpoints, ", "), errs[0])
		return
	}
	for file := range i.needs.Config.Only("store").Files() {
		if i.Files[file] == "" {
			return
		}
	}
	clusters, err := clustersInEtcd(ctx, i.needs)
	i.IsInEtcd = err == nil && slices.Contains(clusters, i.needs.Config.Text("cluster")) // a member's user may lack the right to list them
}

func clustersInEtcd(ctx context.Context, n agent.Needs) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c, err := n.Config.Config()
	if err != nil {
		return nil, err
	}
	store, err := member.OpenStore(&c, nil)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	return ha.Clusters(ctx, store)
}
