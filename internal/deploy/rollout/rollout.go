// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package rollout compares a cluster file with its hosts, and plans the steps that remove the differences.
//
// [Prepare] surveys the hosts. The planner then works on those facts alone, and does no I/O. Each step can be repeated,
// and a host's record names what is unfinished there before the host is changed.
package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/archive"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/plan"
)

// ErrRefused matches the error for hosts that cannot be brought to what the file says. Nothing has been changed.
var ErrRefused = errors.New("deploy: nothing was changed")

// Options say how to reach the hosts, and what may be done there.
type Options struct {
	Transport agent.Transport
	// Interactive is tried for one host at a time, if ssh fails with Transport. It may be nil.
	Interactive agent.Transport
	Sudo        func() (string, error) // returns the password for sudo; may be nil
	Program     string                 // the gausskit command for the hosts, unless the file names one
	Archive     string                 // replaces the file's
	Overwrite   bool                   // replace member files that were edited on a host
	ReadOnly    bool                   // take no lock; the plan cannot run
	Patience    time.Duration          // for a member that makes no progress; default 10 min
}

// Rollout holds the sessions to the hosts, and the plan.
type Rollout struct {
	Plan plan.Plan

	options   Options
	file      *clusterfile.File
	program   agent.Program
	archive   *archive.Archive // nil unless a host needs it
	sites     []*site
	describes bool // the file is being derived from servers that exist
	problems  problems
	notes     []string
	secrets   secrets
}

// site is a cluster of the file.
type site struct {
	*clusterfile.Site
	nodes   []*node
	leavers []*node     // members that the file no longer lists
	view    *agent.View // nil if the cluster does not exist yet, or its store cannot be read
	blind   string      // why an existing cluster has no view
}

// node is a host.
type node struct {
	clusterfile.Host
	site        *site
	destination string
	session     *agent.Session // nil if the host is unreachable
	failure     error          // why

	facts    agent.Facts
	skew     time.Duration // of its clock
	sized    keys.Keys
	want     keys.Keys // its member file
	needs    agent.Needs
	findings agent.Findings
}

func (n *node) String() string { return n.Name + " (" + n.Address + ")" }

// current returns the host's configuration, or the last known one if its file is unusable. It is nil for a host without a member.
func (n *node) current() keys.Keys {
	if n.facts.Config == nil && n.facts.Record != nil && (n.facts.Invalid != "" || n.facts.Active) {
		return n.facts.Record.Config
	}
	return n.facts.Config
}

// isNew reports whether the member has yet to be set up, or the run that did so has not finished.
func (n *node) isNew() bool {
	return (n.current() == nil && n.facts.Invalid == "") || (n.facts.Record != nil && n.facts.Record.New)
}

func (n *node) call(ctx context.Context, r agent.Request) (agent.Reply, error) {
	return n.session.Call(ctx, r, nil)
}

func where(nodes []*node, wanted func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !wanted(n) })
}

func isReached(n *node) bool     { return n.session != nil }
func hasDatabase(n *node) bool   { return !n.Witness }
func isEstablished(n *node) bool { return isReached(n) && !n.isNew() }

func (s *site) established() []*node { return where(s.nodes, isEstablished) }
func (s *site) exists() bool         { return len(s.established()) > 0 }

func (r *Rollout) nodes() (all []*node) {
	for _, s := range r.sites {
		all = append(all, s.nodes...)
	}
	return all
}

func names(nodes []*node) string {
	var list []string
	for _, n := range nodes {
		list = append(list, n.Name)
	}
	return strings.Join(list, ", ")
}

// each calls f for all nodes at the same time, and returns the errors in their order.
func each(nodes []*node, f func(*node) error) []error {
	errs := make([]error, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		calls.Go(func() { errs[i] = f(n) })
	}
	calls.Wait()
	return errs
}

// problems collects the reasons to refuse a run.
type problems []error

func (p *problems) add(wrong bool, subject any, format string, args ...any) {
	if wrong {
		p.addError(fmt.Errorf("%v: "+format, append([]any{subject}, args...)...))
	}
}

func (p *problems) addError(err error) {
	if err != nil && !slices.ContainsFunc(*p, func(known error) bool { return known.Error() == err.Error() }) {
		*p = append(*p, err)
	}
}

// addEach adds the results of [each].
func (p *problems) addEach(nodes []*node, errs []error) {
	for i, err := range errs {
		p.add(err != nil, nodes[i], "%w", err)
	}
}

func (p problems) err() error {
	if len(p) == 0 {
		return nil
	}
	return errors.Join(append([]error{ErrRefused}, p...)...)
}

func open(f *clusterfile.File, o Options) (*Rollout, error) {
	program, err := agent.ReadProgram(cmp.Or(f.Program, o.Program))
	r := &Rollout{options: o, file: f, program: program}
	for i := range f.Sites {
		s := &site{Site: &f.Sites[i]}
		for _, h := range s.Hosts {
			s.nodes = append(s.nodes, &node{Host: h, site: s, destination: f.Destination(h)})
		}
		r.sites = append(r.sites, s)
	}
	return r, err
}

// Prepare checks all hosts, and plans the run. Unless it fails, the caller must close the result, which locks the hosts.
func Prepare(ctx context.Context, f *clusterfile.File, o Options) (*Rollout, error) {
	r, err := open(f, o)
	if err == nil {
		err = r.survey(ctx)
	}
	if err == nil {
		r.Plan = r.decide()
		err = r.problems.err()
	}
	if err != nil {
		r.Close()
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	return r, nil
}

// Run runs the plan. The function report may be nil.
func (r *Rollout) Run(ctx context.Context, report func(plan.Event)) error {
	const hostsAtOnce = 16
	runner := plan.Runner{Plan: r.Plan, Exec: plan.Local{}, Store: new(plan.MemoryStore), Report: report, Parallel: hostsAtOnce}
	return runner.Run(ctx)
}

// Close ends the sessions.
func (r *Rollout) Close() {
	all := r.nodes()
	for _, s := range r.sites {
		all = append(all, s.leavers...)
	}
	each(where(all, isReached), func(n *node) error {
		n.session.Close()
		return nil
	})
	if r.archive != nil {
		r.archive.Close()
	}
}

// runName identifies this run to one that finds a host locked.
func runName() string {
	host, _ := os.Hostname() // the name is only for a message
	return fmt.Sprintf("%s@%s, process %d, at %s", cmp.Or(os.Getenv("USER"), "a user"), host, os.Getpid(), time.Now().Format("2006-01-02 15:04:05.000 MST"))
}

// Bundles passes the support bundle of each host to a function, or the reason why there is none.
func Bundles(ctx context.Context, f *clusterfile.File, o Options, flags []string, take func(member string, bundle io.Reader, err error)) error {
	o.ReadOnly = true
	r, err := open(f, o)
	if err != nil {
		return err
	}
	defer r.Close()
	all := r.nodes()
	r.dial(ctx, all)
	bundles := make([]agent.Reply, len(all))
	errs := each(all, func(n *node) (err error) {
		if !isReached(n) {
			return n.failure
		}
		bundles[slices.Index(all, n)], err = n.call(ctx, agent.Request{Op: agent.OpBundle, Args: flags})
		return err
	})
	for i, n := range all {
		take(r.label(n), strings.NewReader(string(bundles[i].Data)), errs[i])
	}
	return nil
}

// label returns a name of a member that is unique among all sites.
func (r *Rollout) label(n *node) string {
	if len(r.sites) > 1 {
		return n.site.Cluster + "/" + n.Name
	}
	return n.Name
}
