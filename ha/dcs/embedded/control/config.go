// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// Defaults and limits.
const (
	DefaultPort            = 7379
	DefaultElectionTimeout = 500 * time.Millisecond
	MinElectionTimeout     = 100 * time.Millisecond
	MaxElectionTimeout     = 10 * time.Second
	MaxVoters              = 5  // further nodes replicate the store as learners
	MaxPeers               = 32 // maximum number of nodes, including learners
	MinSecret              = 16 // minimum secret length in characters; not enforced if all peers are on loopback
)

// ports is the number of consecutive ports that a node uses.
const ports = 3

// Peer is the name and address of a node.
type Peer struct {
	Name string `json:"name"`
	Host string `json:"host"` // IP address or DNS name
	Port int    `json:"port"` // client port; the peer port is Port+1 and the control port is Port+2
}

var (
	namePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9_.-]{0,62}$`)                 // read-only
	hostPattern = regexp.MustCompile(`^([a-z0-9_][a-z0-9_-]*\.)*[a-z][a-z0-9_-]*$`) // read-only
)

// ParsePeer parses NAME=HOST or NAME=HOST:PORT. An IPv6 address with a port needs brackets.
func ParsePeer(text string) (Peer, error) {
	name, address, ok := strings.Cut(strings.ToLower(text), "=")
	if !ok {
		return Peer{}, fmt.Errorf("%.80q: want NAME=HOST or NAME=HOST:PORT, such as m1=10.0.0.11", text)
	}
	p := Peer{Name: strings.TrimSpace(name), Host: strings.TrimSpace(address), Port: DefaultPort}
	if strings.Contains(p.Host, "://") {
		return Peer{}, fmt.Errorf("%.80q: want HOST or HOST:PORT after the name, not a URL", p.Name)
	}
	if host, port, err := net.SplitHostPort(p.Host); err == nil {
		if p.Port, err = strconv.Atoi(port); err != nil {
			return Peer{}, fmt.Errorf("%.80q: the port is not a number", text)
		}
		p.Host = host
	} else if strings.HasPrefix(p.Host, "[") && strings.HasSuffix(p.Host, "]") {
		p.Host = p.Host[1 : len(p.Host)-1]
	}
	if ip, err := netip.ParseAddr(p.Host); err == nil {
		p.Host = ip.Unmap().String()
	}
	if err := p.Validate(); err != nil {
		return Peer{}, fmt.Errorf("%.80q: %w", text, err)
	}
	return p, nil
}

// Validate reports an invalid name, host or port.
func (p Peer) Validate() error {
	const lastPort, longestHost = 65535 - ports + 1, 253
	ip, err := netip.ParseAddr(p.Host)
	switch {
	case !namePattern.MatchString(p.Name):
		return errors.New("the name is not a valid member name")
	case err != nil && (len(p.Host) > longestHost || !hostPattern.MatchString(p.Host)):
		return errors.New("the host is neither an IP address nor a DNS name")
	case err == nil && (ip.IsUnspecified() || ip.Zone() != ""):
		return errors.New("the host must be an address that the other nodes can connect to")
	case p.Port < 1 || p.Port > lastPort:
		return fmt.Errorf("the port must be 1 to %d, because a node also uses the next two ports", lastPort)
	}
	return nil
}

// String returns the form that [ParsePeer] reads.
func (p Peer) String() string { return p.Name + "=" + p.ClientAddress() }

// ClientAddress is host:port for etcd clients.
func (p Peer) ClientAddress() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port)) }

// RaftAddress is host:port for replication between the nodes.
func (p Peer) RaftAddress() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port+1)) }

// ControlAddress is host:port for the requests of a [Client].
func (p Peer) ControlAddress() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port+2)) }

func (p Peer) isLoopback() bool {
	ip, err := netip.ParseAddr(p.Host)
	return p.Host == "localhost" || (err == nil && ip.IsLoopback())
}

// Certificates names PEM files that secure the store instead of a shared secret.
type Certificates struct {
	CA         string // every certificate signed by this authority has full access to the store
	Cert       string // must be valid for the node's host, for server and client authentication
	Key        string
	ServerName string // optional; if set, certificates are verified against this name, not the host
}

// Config describes an embedded store and, optionally, the node that runs on this host.
type Config struct {
	// Cluster is the name of the database cluster. Nodes of different clusters reject
	// each other. Required.
	Cluster string
	// Peers are the nodes of the store, including this one. Required.
	Peers []Peer
	// Secret is the shared secret from which all certificates are derived. It is
	// required unless Certificates is set.
	Secret etcd.Secret `json:"-"`
	// AcceptedSecret is an optional second secret whose certificates are trusted too, so that the nodes
	// can change Secret one at a time.
	AcceptedSecret etcd.Secret `json:"-"`
	// Certificates are used instead of Secret.
	Certificates Certificates

	// Name is this host's entry in Peers. It is required to run a node. A client prefers to connect
	// to the named node.
	Name string
	// Dir is the node's directory, an absolute path. Only a node needs it.
	Dir string
	// Listen is the IP address that the node binds. If Listen is empty, the node binds the address in
	// its own Peers entry. If that entry has a DNS name, the node binds all addresses.
	Listen string
	// ElectionTimeout is how long a node waits for the store's leader before it starts an
	// election. Zero means DefaultElectionTimeout.
	ElectionTimeout time.Duration
}

// Self returns this host's entry in Peers.
func (c *Config) Self() (Peer, bool) {
	i := slices.IndexFunc(c.Peers, func(p Peer) bool { return p.Name == c.Name })
	if i < 0 {
		return Peer{}, false
	}
	return c.Peers[i], true
}

// ListenHost returns the IP address that the node binds.
func (c *Config) ListenHost() string {
	self, _ := c.Self()
	if _, err := netip.ParseAddr(self.Host); err == nil {
		return cmp.Or(c.Listen, self.Host)
	}
	if self.isLoopback() {
		return cmp.Or(c.Listen, "127.0.0.1")
	}
	return cmp.Or(c.Listen, "0.0.0.0")
}

// ValidatePeers reports all problems of a list of peers.
func ValidatePeers(peers []Peer) error {
	if len(peers) == 0 || len(peers) > MaxPeers {
		return fmt.Errorf("%d peers are listed, want 1 to %d", len(peers), MaxPeers)
	}
	var errs []error
	for i, p := range peers {
		if err := p.Validate(); err != nil {
			errs = append(errs, fmt.Errorf("%.80q: %w", p, err))
		}
		for _, o := range peers[:i] {
			if o.Name == p.Name {
				errs = append(errs, fmt.Errorf("%s is listed twice", p.Name))
			} else if o.Host == p.Host && max(o.Port-p.Port, p.Port-o.Port) < ports {
				errs = append(errs, fmt.Errorf("the ports of %s and %s overlap: each node uses three consecutive ports", o, p))
			}
		}
	}
	if i := slices.IndexFunc(peers, Peer.isLoopback); i >= 0 && !allLoopback(peers) {
		errs = append(errs, fmt.Errorf("%s is a loopback address, which the other peers cannot reach", peers[i]))
	}
	return errors.Join(errs...)
}

func allLoopback(peers []Peer) bool {
	return !slices.ContainsFunc(peers, func(p Peer) bool { return !p.isLoopback() })
}

// Launcher starts the local store node, or takes over supervision if it is already running. Call
// embedded.Helper to get a Launcher.
type Launcher interface {
	// Launch returns once the node's process is running, even if the store has no majority yet. The
	// context applies only to startup. The logger may be nil.
	Launch(ctx context.Context, cfg Config, log *zap.Logger) (Process, error)
}

// Process is a supervised node. It is restarted whenever it exits, until Stop or Detach.
type Process interface {
	// Status returns the status that the node most recently reported.
	Status() Node
	// SetPrimary tells the node whether this host runs the primary database. If so, the store's
	// leadership moves to another host, so that a failure of this host does not also force an election
	// in the store.
	SetPrimary(bool)
	// Stop stops the node. If the store would lose its majority without this node, the node keeps
	// running until another voter is back or all nodes have been asked to stop. In that case, Stop
	// returns without waiting for the node to exit.
	Stop(ctx context.Context) error
	// Detach ends the supervision and leaves the node running for the next manager.
	Detach()
}
