// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/frozen"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// The URL paths that the control port serves.
const (
	PathStatus     = "/v1/status"
	PathJoin       = "/v1/join"
	PathRemove     = "/v1/remove"
	PathHandOver   = "/v1/hand-over"
	PathDefragment = "/v1/defragment"
	PathSnapshot   = "/v1/snapshot"
	PathRecover    = "/v1/recover"
)

// MaxSnapshot is the size limit of a snapshot in bytes, far above the store's quota.
const MaxSnapshot = 1 << 30

const (
	statusTimeout = 2 * time.Second
	maxReply      = 1 << 20
)

// ErrRefused means that a node rejected the request. Nothing was changed.
var ErrRefused = errors.New("refused")

// Client talks to the control ports of a store's nodes. It is safe for concurrent use.
type Client struct {
	cfg   Config
	tls   *tls.Config
	http  *http.Client
	hosts *hostcache.Cache

	mu    sync.Mutex
	local Node // most recent status of the local node that had HasData set
}

// NewClient reads or derives the credentials. It does not connect.
func NewClient(cfg Config) (*Client, error) {
	if err := ValidatePeers(cfg.Peers); err != nil {
		return nil, err
	}
	config, err := cfg.TLS()
	if err != nil {
		return nil, err
	}
	hosts := &hostcache.Cache{Connect: cfg.connect}
	transport := &http.Transport{DialContext: hosts.Dial, TLSClientConfig: config, TLSHandshakeTimeout: 2 * statusTimeout, IdleConnTimeout: 30 * time.Second}
	return &Client{cfg: cfg, tls: config, http: &http.Client{Transport: transport}, hosts: hosts}, nil
}

// Close closes idle connections. The client remains usable.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Status requests the status of one node. A node that does not answer is reported with
// [RoleUnreachable].
func (c *Client) Status(ctx context.Context, p Peer) Node {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var n Node
	err := c.call(ctx, http.MethodGet, p, PathStatus, nil, &n)
	if err == nil && (n.Name != p.Name || n.Cluster != c.cfg.Cluster) {
		err = fmt.Errorf("the address %s belongs to a different store node: %s of cluster %s", p.ClientAddress(), n.Name, n.Cluster)
	}
	if err != nil {
		return Node{Peer: p, Role: RoleUnreachable, Problem: explain(err)}
	}
	n.Peer = p // keep the address that is reachable from this host
	if n.Name == c.cfg.Name && n.HasData {
		c.mu.Lock()
		c.local = n
		c.mu.Unlock()
	}
	return n
}

// NoAnswer is the value of [Node].Problem if connecting to the node times out or it does not reply.
const NoAnswer = frozen.NodeTimeout

// explain shortens a connection error and names its usual cause.
func explain(err error) string {
	if request := (*url.Error)(nil); errors.As(err, &request) {
		err = request.Err
	}
	switch text := err.Error(); {
	case errors.Is(err, context.DeadlineExceeded):
		return NoAnswer
	case strings.Contains(text, "unknown authority"), strings.Contains(text, "unknown certificate authority"):
		return "certificate rejected: the node has a different secret, certificate authority or cluster name"
	default:
		return text
	}
}

// Inspect requests the status of the configured peers, the given peers, and every member that any
// of them lists.
func (c *Client) Inspect(ctx context.Context, more ...Peer) Report {
	var nodes []Node
	for next := slices.Concat(c.cfg.Peers, more); len(next) > 0 && len(nodes) < 2*MaxPeers; {
		asked := len(nodes)
		for _, p := range next {
			if !slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == p.Name }) {
				nodes = append(nodes, Node{Peer: p})
			}
		}
		var requests sync.WaitGroup
		for i := asked; i < len(nodes); i++ {
			requests.Go(func() { nodes[i] = c.Status(ctx, nodes[i].Peer) })
		}
		requests.Wait()
		next = nil
		for _, n := range nodes[asked:] {
			for _, m := range n.Members {
				next = append(next, m.Peer)
			}
		}
	}
	slices.SortFunc(nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	c.findMoved(ctx, nodes)
	return Assess(nodes)
}

// findMoved asks each unreachable peer again if the store lists it at another address. A node that is waiting
// to restart keeps its old peers, and restarts only if it can see that the other voters are healthy.
func (c *Client) findMoved(ctx context.Context, nodes []Node) {
	report := Assess(nodes)
	var requests sync.WaitGroup
	for i, n := range nodes {
		m := report.Member(n.Name)
		moved := m != nil && m.Peer != n.Peer
		if !moved || n.Role != RoleUnreachable || n.Name == c.cfg.Name {
			continue
		}
		requests.Go(func() {
			if found := c.Status(ctx, m.Peer); found.ID == m.ID {
				nodes[i] = found
			}
		})
	}
	requests.Wait()
}

// Join asks the leader to add a node as a learner with a new ID, after removing any
// member of the same name or address. It returns the leader's status afterwards.
func (c *Client) Join(ctx context.Context, leader, node Peer) (Node, error) {
	var after Node
	err := c.post(ctx, leader, PathJoin, node, &after)
	return after, err
}

// Remove asks the leader to remove a member. The request is refused if that member is still
// running.
func (c *Client) Remove(ctx context.Context, leader Peer, name string) error {
	return c.post(ctx, leader, PathRemove, name, nil)
}

// HandOver asks the leader to pass the leadership to another voter.
func (c *Client) HandOver(ctx context.Context, leader Peer) error {
	return c.post(ctx, leader, PathHandOver, nil, nil)
}

// Defragment asks a node to release the free pages of its database file.
func (c *Client) Defragment(ctx context.Context, node Peer) error {
	return c.post(ctx, node, PathDefragment, nil, nil)
}

// Snapshot returns a node's copy of the store, in the format of `etcdctl snapshot save`.
// It needs no majority.
func (c *Client) Snapshot(ctx context.Context, node Peer) ([]byte, error) {
	body, err := c.open(ctx, http.MethodGet, node, PathSnapshot, nil)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	snapshot, err := io.ReadAll(io.LimitReader(body, MaxSnapshot))
	if err == nil {
		err = VerifySnapshot(snapshot)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read a snapshot from store node %s: %w", node.Name, err)
	}
	return snapshot, nil
}

// VerifySnapshot checks the checksum at the end of a snapshot.
func VerifySnapshot(snapshot []byte) error {
	if end := len(snapshot) - sha256.Size; end <= 0 || sha256.Sum256(snapshot[:end]) != [sha256.Size]byte(snapshot[end:]) {
		return errors.New("not a complete etcd snapshot: the checksum does not match")
	}
	return nil
}

// Recover makes a node the only voter of a new store. The new store holds the snapshot, or the
// node's own data if the snapshot is nil. The node restarts, and the others join it. The node
// refuses the request while it can see a leader. Voters that are still running but cut off from the
// node continue as a second store.
func (c *Client) Recover(ctx context.Context, node Peer, snapshot []byte) error {
	return c.call(ctx, http.MethodPost, node, PathRecover, snapshot, nil)
}

func (c *Client) post(ctx context.Context, p Peer, path string, request, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, p, path, body, reply)
}

func (c *Client) call(ctx context.Context, method string, p Peer, path string, request []byte, reply any) error {
	body, err := c.open(ctx, method, p, path, request)
	if err != nil {
		return err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, maxReply))
	if err != nil || reply == nil {
		return err
	}
	return json.Unmarshal(text, reply)
}

func (c *Client) open(ctx context.Context, method string, p Peer, path string, request []byte) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+p.ControlAddress()+path, bytes.NewReader(request))
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, &dcs.UnavailableError{Op: strings.TrimPrefix(path, "/v1/"), MayHave: method != http.MethodGet, Cause: err}
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxReply)) // the HTTP status is reported even if the read fails
	if resp.StatusCode == http.StatusConflict {
		return nil, fmt.Errorf("store node %s %w: %s", p.Name, ErrRefused, bytes.TrimSpace(text))
	}
	return nil, fmt.Errorf("store node %s: %s: %s", p.Name, resp.Status, bytes.TrimSpace(text))
}
