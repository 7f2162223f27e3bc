// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/archive"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// survey collects all that the plan depends on. It continues after a problem of a host, so that all are reported at once.
func (r *Rollout) survey(ctx context.Context) error {
	if err := r.reach(ctx, r.nodes()); err != nil {
		return err
	}
	for _, n := range r.nodes() {
		r.problems.add(n.failure != nil, n, "%w", n.failure)
	}
	r.checkIdentities()
	isClear := len(r.problems) == 0
	for _, s := range r.sites {
		if !isClear {
			break
		}
		r.readView(ctx, s)
		s.leavers = r.findLeavers(s)
		if err := r.reach(ctx, s.leavers); err != nil {
			return err
		}
	}
	if isClear && r.file.XML != nil && r.runsUnderOM(ctx) {
		if err := r.describe(ctx); err != nil {
			return err
		}
	}
	r.readCopies()
	r.derive(ctx)
	r.inspect(ctx)
	r.checkHosts()
	if !isClear || slices.ContainsFunc(r.nodes(), func(n *node) bool { return n.want == nil }) {
		return r.problems.err()
	}
	return nil
}

// dial opens the sessions, and notes the failures in the nodes.
func (r *Rollout) dial(ctx context.Context, nodes []*node) {
	each(nodes, func(n *node) error {
		if n.failure == nil {
			n.session, n.failure = agent.Dial(ctx, r.options.Transport, n.destination, r.program, r.options.Sudo)
		}
		return nil
	})
	for _, n := range nodes {
		if errors.Is(n.failure, agent.ErrSSH) && r.options.Interactive != nil {
			n.session, n.failure = agent.Dial(ctx, r.options.Interactive, n.destination, r.program, r.options.Sudo)
		}
	}
}

// reach connects to hosts, locks them and reads their facts.
func (r *Rollout) reach(ctx context.Context, nodes []*node) error {
	r.dial(ctx, nodes)
	nodes = where(nodes, isReached)
	observe := func(n *node) error {
		reply, err := n.call(ctx, agent.Request{Op: agent.OpObserve, Text: r.program.Digest})
		n.facts, n.skew = reply.Facts, time.Until(reply.Facts.Now)
		return err
	}
	// Of two runs, the one that gets the lowest address gets all.
	slices.SortFunc(nodes, func(a, b *node) int { return strings.Compare(a.Address, b.Address) })
	name := runName()
	for _, n := range nodes {
		if r.options.ReadOnly {
			break
		}
		reply, err := n.call(ctx, agent.Request{Op: agent.OpLock, Text: name})
		if reply.Busy && string(reply.Data) == name {
			err = errors.New("ssh reaches the same host as for another entry")
		}
		if err != nil {
			return problems{fmt.Errorf("%v: %w", n, err)}.err()
		}
	}
	var failed problems
	failed.addEach(nodes, each(nodes, observe))
	return failed.err()
}

// readView asks a member for the cluster's state. If all managers run, it allows for an election in the store.
func (r *Rollout) readView(ctx context.Context, s *site) {
	allRun := !slices.ContainsFunc(s.established(), func(n *node) bool { return !n.facts.Active })
	began := time.Now()
	for range wait.Attempts(ctx, wait.Every(time.Second/2)) {
		r.readViewOnce(ctx, s)
		if s.blind == "" || !allRun || time.Since(began) > 10*time.Second {
			return
		}
	}
}

func (r *Rollout) readViewOnce(ctx context.Context, s *site) {
	for _, n := range slices.Concat(where(s.established(), func(n *node) bool { return n.facts.Active }), s.established()) {
		reply, err := n.call(ctx, agent.Request{Op: agent.OpView})
		if err != nil {
			s.blind = err.Error()
			continue
		}
		s.blind = reply.View.Unavailable
		if s.blind == "" {
			s.view = reply.View
		}
		if n.facts.Config != nil {
			return
		}
	}
}

// peersOf returns the members that a list of NAME=HOST names.
func peersOf(list []string) (hosts []clusterfile.Host) {
	for _, text := range list {
		if p, err := control.ParsePeer(text); err == nil {
			hosts = append(hosts, clusterfile.Host{Name: p.Name, Address: p.Host})
		}
	}
	return hosts
}

// knownMembers returns the members that the hosts' files and the store mention, once for each address.
func (s *site) knownMembers() (known []clusterfile.Host) {
	for _, n := range s.established() {
		known = append(known, peersOf(n.current().Texts("store.embedded.peers"))...)
		for _, item := range n.current().Items("replication.peers") {
			var p member.Peer
			_ = json.Unmarshal(item, &p) // the file is valid
			address, _, _ := net.SplitHostPort(p.Address)
			known = append(known, clusterfile.Host{Name: string(p.Name), Address: address})
		}
	}
	if s.view != nil {
		for _, name := range slices.Sorted(maps.Keys(s.view.Members)) {
			known = append(known, clusterfile.Host{Name: name, Address: s.view.Members[name].Host})
		}
		for _, name := range slices.Sorted(maps.Keys(s.view.Nodes)) {
			known = append(known, clusterfile.Host{Name: name, Address: s.view.Nodes[name].Host})
		}
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(known, func(h clusterfile.Host) bool {
		twice := seen[h.Name+"="+h.Address]
		seen[h.Name+"="+h.Address] = true
		return twice || h.Address == ""
	})
}

func (s *site) find(name string) *node {
	if i := slices.IndexFunc(s.nodes, func(n *node) bool { return n.Name == name }); i >= 0 {
		return s.nodes[i]
	}
	return nil
}

// errReused means that the address of a former member now belongs to another.
var errReused = errors.New("its address now belongs to another member")

// findLeavers returns the members that the file omits, or moves to a new host.
func (r *Rollout) findLeavers(s *site) (leavers []*node) {
	for _, h := range s.knownMembers() {
		listed := s.find(h.Name)
		stays := listed != nil && (listed.Address == h.Address || !listed.isNew())
		if stays || slices.ContainsFunc(leavers, func(l *node) bool { return l.Name == h.Name }) {
			continue
		}
		l := &node{Host: h, site: s, destination: r.rememberedDestination(s, h)}
		if slices.ContainsFunc(r.nodes(), func(n *node) bool { return n.Address == h.Address }) {
			l.failure = errReused
		}
		leavers = append(leavers, l)
	}
	return leavers
}

// rememberedDestination returns how an earlier run has reached a host.
func (r *Rollout) rememberedDestination(s *site, h clusterfile.Host) string {
	for _, n := range s.nodes {
		if record := n.facts.Record; record != nil && record.Hosts[h.Address] != "" {
			h.SSH = record.Hosts[h.Address]
		}
	}
	return r.file.Destination(h)
}

// inspect asks each host how it meets its member's needs, and opens the archive if one of them lacks openGauss.
func (r *Rollout) inspect(ctx context.Context) {
	nodes := where(r.nodes(), func(n *node) bool { return n.want != nil })
	ask := func(n *node) error {
		reply, err := n.call(ctx, agent.Request{Op: agent.OpInspect, Needs: n.needs})
		n.findings = reply.Findings
		return err
	}
	size := r.measureDatabase(ctx)
	for _, n := range nodes {
		n.needs = r.needsOf(n)
		n.needs.DataSize = size
	}
	r.problems.addEach(nodes, each(nodes, ask))
	name := r.archiveName()
	isOther := func(n *node) bool {
		return n.facts.Record != nil && n.facts.Record.Archive != "" && n.facts.Record.Archive != filepath.Base(name)
	}
	bare := where(nodes, (*node).lacksOpenGauss)
	if name == "" || (len(bare) == 0 && !slices.ContainsFunc(nodes, isOther)) {
		return
	}
	var err error
	if r.archive, err = archive.Open(name); err != nil {
		r.problems.addError(err)
		return
	}
	for _, n := range bare {
		n.needs.Unpacked, n.needs.Libraries = uint64(r.archive.Size), r.archive.Libraries
	}
	r.problems.addEach(bare, each(bare, ask))
}

// measureDatabase returns the size of the tables that a new member must copy, or 0.
func (r *Rollout) measureDatabase(ctx context.Context) uint64 {
	members := where(r.sites[0].established(), hasDatabase)
	if len(members) == 0 || !slices.ContainsFunc(r.nodes(), (*node).isNew) {
		return 0
	}
	reply, err := members[0].call(ctx, agent.Request{Op: agent.OpMeasure, Text: members[0].current().Text("dataDir")})
	r.problems.add(err != nil, members[0], "%w", err)
	return reply.Size
}

func (r *Rollout) archiveName() string { return cmp.Or(r.options.Archive, r.file.Archive) }

func (n *node) lacksOpenGauss() bool { return n.needs.Gauss && n.isNew() && n.findings.Server == "" }

func portOf(address string) []int {
	_, text, _ := net.SplitHostPort(address) // "off" has no port
	if port, _ := strconv.Atoi(text); port > 0 {
		return []int{port}
	}
	return nil
}

func (r *Rollout) needsOf(n *node) agent.Needs {
	want, gauss := n.want, r.file.Engine == member.OpenGauss
	needs := agent.Needs{
		Gauss: gauss && !n.Witness, Witness: n.Witness, New: n.isNew(), Address: n.Address, Programs: want.Text("server.programs"),
		User: cmp.Or(want.Text("server.osUser"), map[bool]string{true: "omm", false: "postgres"}[gauss]),
	}
	data, run, store := want.Directories()
	if len(want.Only("store.endpoints")) > 0 {
		store = ""
	}
	needs.DataDir, needs.State = data, slices.DeleteFunc([]string{data, run, store}, func(dir string) bool { return dir == "" })
	files := want.Files()
	maps.Copy(files, n.current().Files())
	needs.Files = slices.Sorted(maps.Keys(files))
	if n.current() == nil && n.facts.Invalid == "" {
		needs.Ports = r.freePortsOf(n)
	}
	for _, other := range where(n.site.nodes, func(o *node) bool { return o != n && o.want != nil && (n.isNew() || o.isNew()) }) {
		ports := other.storePorts()
		if !n.Witness {
			ports = append(r.serverPortsOf(other), ports...)
		}
		needs.Peers = append(needs.Peers, agent.Peer{Name: other.Name, Address: other.Address, Ports: ports})
	}
	if needs.New || len(n.current().Changes(want).Only("server.parameters")) > 0 {
		needs.Config = want
	}
	if n.Witness {
		return needs
	}
	needs.Tablespaces = slices.Clone(r.file.Tablespaces)
	for _, other := range where(r.nodes(), isEstablished) {
		if needs.New {
			needs.Tablespaces = append(needs.Tablespaces, other.facts.Tablespaces...)
		}
	}
	slices.Sort(needs.Tablespaces)
	needs.Tablespaces = slices.Compact(needs.Tablespaces)
	if needs.New && !gauss {
		needs.Tools = []string{"postgres"}
	}
	if len(r.file.Volumes) > 0 {
		needs.Programs = r.programsOf(n)
	}
	if n.lacksInstance() {
		needs.Volumes = r.file.Volumes
		needs.Formats = !n.site.exists() && n.facts.Record == nil && n == where(n.site.nodes, hasDatabase)[0]
	}
	location := want.Text("backupRepository.location")
	if location == "" || (!needs.New && location == n.current().Text("backupRepository.location")) {
		return needs
	}
	if path.IsAbs(location) {
		needs.Repository = location
	}
	if !gauss {
		needs.Tools = append(needs.Tools, "pgbackrest")
	} else if !path.IsAbs(location) {
		needs.Tools = append(needs.Tools, "rclone")
	}
	return needs
}

// freePortsOf returns the ports that must be free for a new member.
func (r *Rollout) freePortsOf(n *node) []int {
	ports := n.storePorts()
	if n.Witness {
		return ports
	}
	ports = append(ports, portOf(cmp.Or(n.want.Text("http.listen"), member.DefaultHTTP))...)
	if n.want.Is("shadow") { // its server runs
		return ports
	}
	return append(ports, r.serverPortsOf(n)...)
}

// storePorts returns the ports of a member's node of the embedded store.
func (n *node) storePorts() []int {
	if n.want["store.endpoints"] != "" {
		return nil
	}
	first := control.DefaultPort
	for _, text := range n.want.Texts("store.embedded.peers") {
		if p, err := control.ParsePeer(text); err == nil && p.Name == n.Name {
			first = p.Port
		}
	}
	return []int{first, first + 1, first + 2}
}

// serverPortsOf returns the ports on which a member's servers accept those of the others.
func (r *Rollout) serverPortsOf(n *node) []int {
	ports := portOf(n.want.Text("address"))
	if n.Witness || len(ports) == 0 {
		return nil
	}
	if n.want.IsOpenGauss() {
		ports = append(ports, ports[0]+1) // for replication
	}
	if r.file.DCF {
		ports = append(ports, dcfPort)
	}
	if len(r.file.Volumes) > 0 {
		ports = append(ports, ports[0]+10, ports[0]+20) // for DSS and DMS
	}
	return ports
}
