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
	Name  string // unique among the two sites
	Nodes []Node // all database servers of the cluster
	Port  int    // of SQL clients, the same on all nodes; tools and replication use the next one
	// Exec runs programs on the nodes, as the system's user whose the cluster is.
	Exec plan.Executor
	// Parallel is how many programs Exec may be asked to run at once, on different nodes; 0 is
	// one. The time without writes in a switchover depends on it: see that it is the number of
	// nodes with an Exec that can.
	Parallel int
	// Env is their environment, as NAME=value: GAUSSHOME and PGHOST are needed, PATH and
	// LD_LIBRARY_PATH as the tools need them.
	Env []string
	// Login gives the database user with the attribute REPLICATION as whom a main standby logs
	// in to the other cluster, the same for both sites. It is asked for when a step needs it;
	// only a start does. The user must be there before.
	Login func(context.Context) (gssdr.Login, error)
	// HasCM says that CM and OM run the cluster (cm_ctl, gs_om).
	HasCM bool
	// Storage says that the servers of the cluster share one storage, and how the log reaches
	// the other site, which has the same. They need DSS_HOME in Env, and no Login. Empty: each
	// server has its own data, and the sites stream.
	Storage gssdr.Storage
	// Partner is the name of the other site, for a relation that gs_sdr has made, which knows
	// no names. Empty: such a relation is not looked for.
	Partner string
	// Patience is how long servers may take to become what they are told to be; 0 is
	// [DefaultPatience]. Copying data has no limit.
	Patience time.Duration
	// Poll is the pause between two looks at servers; 0 is a second.
	Poll time.Duration
}

// DefaultPatience is more than a large server needs for its start after a crash.
const DefaultPatience = 20 * time.Minute

// Node is a database server.
type Node struct {
	Name    string   // pgxc_node_name: "dn_6001"
	Host    string   // its machine, for Exec; empty: where Exec is at home
	Address string   // by which the servers of the other cluster reach it: an IP address
	IP      string   // by which those of its own do; empty: the same
	Dir     string   // its data directory
	Env     []string // what differs from Config.Env on this node
	Cascade bool     // in a primary cluster it follows a standby, not the primary
}

// Site is a cluster. Its methods may be called from several goroutines.
type Site struct {
	c    Config
	turn chan struct{} // full when no more programs may run

	machines *machines
	view     view
}

// ErrConfig is matched by the errors of [New].
var ErrConfig = errors.New("omsite: invalid configuration")

// New checks a configuration. It asks no server. The error tells all that is wrong.
func New(c Config) (*Site, error) {
	var errs []error
	bad := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: "+format, append([]any{ErrConfig}, args...)...))
	}
	if c.Name == "" || strings.ContainsAny(c.Name, " \t\n\r\x00") {
		bad("Name %q: want a word", c.Name)
	}
	if c.Exec == nil {
		bad("Exec: want one")
	}
	if len(c.Nodes) == 0 {
		bad("Nodes: want at least one")
	}
	s := &Site{c: c, turn: make(chan struct{}, max(1, c.Parallel))}
	s.machines = newMachines(s.nodes())
	const last = 65530 // the servers use the five ports above theirs, too
	if c.Port < 1 || c.Port > last {
		bad("Port %d: want 1 to %d", c.Port, last)
	}
	needed := []string{"GAUSSHOME", "PGHOST"}
	switch c.Storage {
	case "":
	case gssdr.Dorado, gssdr.Stream:
		needed, s.c.Login = append(needed, "DSS_HOME"), nil
	default:
		bad("Storage %q: want %s, %s or nothing", c.Storage, gssdr.Dorado, gssdr.Stream)
	}
	names, places := map[string]bool{}, map[string]bool{}
	for i, n := range c.Nodes {
		_, err := netip.ParseAddr(n.Address)
		if err == nil && n.IP != "" {
			_, err = netip.ParseAddr(n.IP)
		}
		switch {
		case n.Name == "" || names[n.Name]:
			bad("Nodes[%d].Name %q: want a name of its own", i, n.Name)
		case err != nil:
			bad("Nodes[%d].Address %q, IP %q: want IP addresses", i, n.Address, n.IP)
		case places[n.Address]:
			bad("Nodes[%d].Address %s: another node has it, too", i, n.Address)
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

// FindStorage asks the nodes of a cluster on shared storage for [Config.Storage], which stands in
// their servers' files. It is empty when there is none.
func FindStorage(ctx context.Context, c Config) (gssdr.Storage, error) {
	c.Storage = gssdr.Dorado // any
	s, err := New(c)
	if err != nil {
		return "", err
	}
	var errs []error
	for _, n := range s.survey(ctx) {
		text, err := s.configuration(ctx, n)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if is := written(text, "ss_disaster_mode"); is != nil && (gssdr.Storage(*is) == gssdr.Dorado || gssdr.Storage(*is) == gssdr.Stream) {
			return gssdr.Storage(*is), nil
		}
		return "", nil
	}
	return "", fmt.Errorf("%w: %s: %w", sdr.ErrUnseen, c.Name, errors.Join(errs...))
}

// dataAddress and address are those of a node that New has checked.
func (n *Node) dataAddress() netip.Addr { return parsed(n.Address) }
func (n *Node) address() netip.Addr     { return parsed(cmp.Or(n.IP, n.Address)) }

func parsed(text string) netip.Addr {
	a, _ := netip.ParseAddr(text)
	return a.Unmap()
}

// env is the environment of programs on a node.
func (s *Site) env(n *Node) []string { return slices.Concat(s.c.Env, n.Env) }

// Where things are on a node.
func (s *Site) bin(n *Node) string    { return path.Join(s.value(n, "GAUSSHOME"), "bin") }
func (s *Site) runDir(n *Node) string { return s.value(n, "PGHOST") }
func (s *Site) files(n *Node) string  { return path.Join(s.runDir(n), recordDir) }

// value gives the last value of a name in that.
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

func (s *Site) patience() time.Duration { return cmp.Or(s.c.Patience, DefaultPatience) }
func (s *Site) poll() time.Duration     { return cmp.Or(s.c.Poll, time.Second) }

// each calls f for each node, at once for as many as Exec takes.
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

// nodes gives all nodes.
func (s *Site) nodes() []*Node {
	all := make([]*Node, len(s.c.Nodes))
	for i := range s.c.Nodes {
		all[i] = &s.c.Nodes[i]
	}
	return all
}
