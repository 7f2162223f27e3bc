// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// Config describes a cluster.
type Config struct {
	Name  string // must differ from the other site's name
	Nodes []Node // all database servers of the cluster
	Port  int    // SQL port, the same on all nodes; tools and replication use Port+1
	// Exec runs programs on the nodes, as the system user that owns the cluster.
	Exec plan.Executor
	// Parallel is the maximum number of programs that Exec runs concurrently, on different nodes; 0
	// means one. It affects how long a switchover blocks writes, so set it to the number of nodes
	// if Exec supports concurrent calls.
	Parallel int
	// Env is the programs' environment, as NAME=value. GAUSSHOME and PGHOST are required; set PATH
	// and LD_LIBRARY_PATH as the tools need them.
	Env []string
	// Login returns the database account that a main standby uses to connect to the other cluster.
	// The account must already exist, have the REPLICATION attribute, and be the same for both
	// sites. Login is called only when a step of the start task needs the account.
	Login func(context.Context) (gssdr.Login, error)
	// HasCM states that CM and OM manage the cluster (cm_ctl, gs_om).
	HasCM bool
	// Storage is set if the cluster's servers use shared storage, and specifies how the WAL reaches
	// the other site. Both sites must be of the same kind. A cluster on shared storage needs DSS_HOME
	// in Env, and does not need Login. If Storage is empty, each server has its own data and the sites
	// use streaming replication.
	Storage gssdr.Storage
	// Partner is the name of the other site in a relation created by gs_sdr, which stores no names.
	// If Partner is empty, such relations are not detected.
	Partner string
	// Patience is the timeout for servers to reach a requested state; 0 means [DefaultPatience].
	// Copying data has no timeout.
	Patience time.Duration
	// Poll is the interval between checks of the servers; 0 means one second.
	Poll time.Duration
}

// DefaultPatience is the default for Config.Patience. It is long enough for the crash recovery of a
// large server.
const DefaultPatience = 20 * time.Minute

// Node is a database server.
type Node struct {
	Name    string   // pgxc_node_name: "dn_6001"
	Host    string   // machine name passed to Exec; empty means the machine that the executor runs on
	Address string   // IP address used by the other cluster's servers
	IP      string   // address used within the node's own cluster; defaults to Address
	Dir     string   // data directory
	Env     []string // overrides Config.Env on this node
	Cascade bool     // replicate from a standby rather than the primary while this is the primary cluster
}

// Site is an openGauss cluster. It is safe for concurrent use.
type Site struct {
	c     Config
	slots chan struct{} // semaphore that limits concurrent programs

	machines *machines
	view     view
}

// ErrConfig means that the configuration is invalid. The errors that [New] returns match it.
var ErrConfig = errors.New("omsite: invalid configuration")

// New validates a configuration without contacting any server. The error lists every problem.
func New(c Config) (*Site, error) {
	var errs []error
	bad := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: "+format, append([]any{ErrConfig}, args...)...))
	}
	if c.Name == "" || strings.ContainsAny(c.Name, " \t\n\r\x00") {
		bad("Name %q: must be a single word", c.Name)
	}
	if c.Exec == nil {
		bad("Exec: required")
	}
	if len(c.Nodes) == 0 {
		bad("Nodes: at least one is required")
	}
	s := &Site{c: c, slots: make(chan struct{}, max(1, c.Parallel))}
	s.machines = newMachines(s.nodes())
	const last = 65530 // the servers also use the next five ports
	if c.Port < 1 || c.Port > last {
		bad("Port %d: want 1 to %d", c.Port, last)
	}
	needed := []string{"GAUSSHOME", "PGHOST"}
	switch c.Storage {
	case "":
	case gssdr.Dorado, gssdr.Stream:
		needed, s.c.Login = append(needed, "DSS_HOME"), nil
	default:
		bad("Storage %q: must be %s, %s or empty", c.Storage, gssdr.Dorado, gssdr.Stream)
	}
	names, places := map[string]bool{}, map[string]bool{}
	for i, n := range c.Nodes {
		_, err := netip.ParseAddr(n.Address)
		if err == nil && n.IP != "" {
			_, err = netip.ParseAddr(n.IP)
		}
		switch {
		case n.Name == "" || names[n.Name]:
			bad("Nodes[%d].Name %q: must be unique and not empty", i, n.Name)
		case err != nil:
			bad("Nodes[%d].Address %q, IP %q: want IP addresses", i, n.Address, n.IP)
		case places[n.Address]:
			bad("Nodes[%d].Address %s: already used by another node", i, n.Address)
		case !path.IsAbs(n.Dir):
			bad("Nodes[%d].Dir %q: want an absolute path", i, n.Dir)
		}
		for _, name := range needed {
			if text := s.value(&n, name); !path.IsAbs(text) {
				bad("Nodes[%d]: Env: %s=%q: want an absolute path", i, name, text)
			}
		}
		names[n.Name], places[n.Address] = true, true
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return s, nil
}

// FindStorage determines [Config.Storage] for a cluster on shared storage by reading the server
// configuration on its nodes. The result is empty if the configuration does not specify a value.
func FindStorage(ctx context.Context, c Config) (gssdr.Storage, error) {
	c.Storage = gssdr.Dorado // any value will do
	s, err := New(c)
	if err != nil {
		return "", err
	}
	var errs []error
	for _, n := range s.probeAll(ctx) {
		text, err := s.configuration(ctx, n)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if is := settingIn(text, "ss_disaster_mode"); is != nil && (gssdr.Storage(*is) == gssdr.Dorado || gssdr.Storage(*is) == gssdr.Stream) {
			return gssdr.Storage(*is), nil
		}
		return "", nil
	}
	return "", fmt.Errorf("%w: %s: %w", sdr.ErrUnseen, c.Name, errors.Join(errs...))
}

// dataAddress and address return the addresses of a node that New has validated.
func (n *Node) dataAddress() netip.Addr { return parsed(n.Address) }
func (n *Node) address() netip.Addr     { return parsed(cmp.Or(n.IP, n.Address)) }

func parsed(text string) netip.Addr {
	a, _ := netip.ParseAddr(text)
	return a.Unmap()
}

// env is the environment of programs on a node.
func (s *Site) env(n *Node) []string { return slices.Concat(s.c.Env, n.Env) }

// Paths on a node.
func (s *Site) bin(n *Node) string    { return path.Join(s.value(n, "GAUSSHOME"), "bin") }
func (s *Site) runDir(n *Node) string { return s.value(n, "PGHOST") }
func (s *Site) files(n *Node) string  { return path.Join(s.runDir(n), recordDir) }

// value returns the last value of a variable in a node's environment.
func (s *Site) value(n *Node, name string) string {
	text := ""
	for _, e := range s.env(n) {
		if v, ok := strings.CutPrefix(e, name+"="); ok {
			text = v
		}
	}
	return text
}

// Name implements [sdr.Site].
func (s *Site) Name() string { return s.c.Name }

func (s *Site) timeout() time.Duration { return cmp.Or(s.c.Patience, DefaultPatience) }
func (s *Site) poll() time.Duration    { return cmp.Or(s.c.Poll, time.Second) }

// each calls f for each node, with as much concurrency as Exec allows.
func (s *Site) each(f func(i int, n *Node)) {
	var all sync.WaitGroup
	defer all.Wait()
	for i, n := range s.nodes() {
		if s.c.Parallel > 1 {
			all.Go(func() { f(i, n) })
		} else {
			f(i, n)
		}
	}
}

// nodes returns all nodes.
func (s *Site) nodes() []*Node {
	all := make([]*Node, len(s.c.Nodes))
	for i := range s.c.Nodes {
		all[i] = &s.c.Nodes[i]
	}
	return all
}
