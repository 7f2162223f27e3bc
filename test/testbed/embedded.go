// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/host/freeport"
)

const storeSecret = "only on loopback"

// StoreNode is the embedded store node that belongs to one member. The testbed supervises it
// instead of the manager, so that a node killed by a test is not restarted automatically.
type StoreNode struct {
	launcher control.Launcher
	cfg      control.Config

	mu      sync.Mutex
	process control.Process // nil while the node is killed
}

// startStoreNodes starts one node for each member.
func (c *Cluster) startStoreNodes(ctx context.Context) error {
	ports, err := freeport.Take(len(c.cfg.Members), 1, 2)
	if err != nil {
		return err
	}
	var peers []control.Peer
	for i, name := range c.cfg.Members {
		peers = append(peers, control.Peer{Name: string(name), Host: "127.0.0.1", Port: ports[i]})
	}
	c.nodes = map[ha.MemberID]*StoreNode{}
	for _, name := range c.cfg.Members {
		c.nodes[name] = &StoreNode{launcher: c.cfg.Embedded, cfg: control.Config{
			Cluster: c.cfg.Name, Name: string(name), Peers: peers, Secret: storeSecret, Dir: filepath.Join(c.cfg.Dir, string(name)+".store"),
		}}
		if err := c.nodes[name].Start(ctx); err != nil {
			return err
		}
	}
	return nil
}

// storeAccess holds the proxy addresses through which one client reaches the store.
type storeAccess struct {
	Endpoint string         `json:"etcd"`       // for an external etcd
	Nodes    []control.Peer `json:"storeNodes"` // for the embedded store
}

// connectStore creates the proxies between one client and the store. Traffic between embedded store
// nodes is not proxied, because each node advertises the same address to all its peers.
func (c *Cluster) connectStore(from Party) (storeAccess, error) {
	if c.nodes == nil {
		err := c.Net.Add(from, PartyEtcd, c.etcd.Addr())
		return storeAccess{Endpoint: "http://" + c.Net.Way(from, PartyEtcd)}, err
	}
	ports, err := freeport.Take(len(c.nodes), 1, 2)
	if err != nil {
		return storeAccess{}, err
	}
	var access storeAccess
	for i, name := range c.cfg.Members {
		node, _ := c.nodes[name].cfg.Self()
		access.Nodes = append(access.Nodes, control.Peer{Name: node.Name, Host: node.Host, Port: ports[i]})
		err = errors.Join(err, c.Net.AddAt(ports[i], from, PartyEtcd, node.ClientAddress()), c.Net.AddAt(ports[i]+2, from, PartyEtcd, node.ControlAddress()))
	}
	return access, err
}

func (a storeAccess) open(cluster string, self ha.MemberID) (*Store, error) {
	if a.Nodes == nil {
		return openStore(a.Endpoint)
	}
	client, err := control.NewClient(control.Config{Cluster: cluster, Name: string(self), Peers: a.Nodes, Secret: storeSecret})
	if err != nil {
		return nil, err
	}
	store, err := etcd.Dial(client.StoreConfig())
	if err != nil {
		return nil, err
	}
	return &Store{Store: store}, nil
}

// StoreNode returns a member's node, or nil if the cluster uses an external etcd.
func (c *Cluster) StoreNode(name ha.MemberID) *StoreNode { return c.nodes[name] }

// StoreProblem returns "" if every node is a healthy voter, or if there are no nodes.
func (c *Cluster) StoreProblem() string {
	for name, n := range c.nodes {
		if status := n.status(); !status.Serves() {
			return fmt.Sprintf("store node %s is %s: %s", name, status.Role, status.Problem)
		}
	}
	return ""
}

// AwaitStore waits until every node is a healthy voter.
func (c *Cluster) AwaitStore(ctx context.Context) error {
	for c.StoreProblem() != "" {
		Wait(ctx, 100*time.Millisecond)
		if ctx.Err() != nil {
			return fmt.Errorf("%s: %w", c.StoreProblem(), context.Cause(ctx))
		}
	}
	return nil
}

func (c *Cluster) killStoreNodes() (start func() error, err error) {
	for _, n := range c.nodes {
		err = errors.Join(err, n.Kill())
	}
	return func() (err error) {
		for _, n := range c.nodes {
			err = errors.Join(err, n.Start(context.Background()))
		}
		return err
	}, err
}

func (n *StoreNode) status() control.Node {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process == nil {
		return control.Node{Role: control.RoleUnreachable, Problem: "killed"}
	}
	return n.process.Status()
}

func (n *StoreNode) setPrimary(primary bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process != nil {
		n.process.SetPrimary(primary)
	}
}

// Log is the path of the node's log.
func (n *StoreNode) Log() string { return filepath.Join(n.cfg.Dir, "store.log") }

// Start starts a node that was killed.
func (n *StoreNode) Start(ctx context.Context) error {
	process, err := n.launcher.Launch(ctx, n.cfg, nil)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.process = process
	return err
}

// Kill sends SIGKILL and waits for the process to exit.
func (n *StoreNode) Kill() error {
	n.mu.Lock()
	process := n.process
	n.process = nil
	n.mu.Unlock()
	if process == nil {
		return nil
	}
	process.Detach()
	return errors.Join(n.signal(syscall.SIGKILL), process.Stop(context.Background()))
}

// Wipe kills the node and deletes its directory.
func (n *StoreNode) Wipe() error { return errors.Join(n.Kill(), os.RemoveAll(n.cfg.Dir)) }

// Freeze suspends the node's process, and returns a function that resumes it.
func (n *StoreNode) Freeze() (thaw func() error, err error) {
	return func() error { return n.signal(syscall.SIGCONT) }, n.signal(syscall.SIGSTOP)
}

func (n *StoreNode) signal(s syscall.Signal) error {
	pid, err := embedded.ProcessID(n.cfg.Dir)
	if pid == 0 {
		return err
	}
	if err := syscall.Kill(pid, s); !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}
