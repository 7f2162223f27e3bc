// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// kindMembers identifies a WAL record that holds the DCF group's member list as JSON.
const kindMembers = 'm'

// errDemoted terminates the process of a leader that has lost its leadership, as with the real
// library.
var errDemoted = errors.New("exit postmaster when demoting")

// member is a node of the group.
type member struct {
	ID   int
	Addr string
	Role dcf.Role // the configured role
}

// progress is a leader's view of a member.
type progress struct {
	next, match, applied uint64
	heard                time.Time
}

// consensus simulates DCF, which replicates the WAL by majority consensus instead of through WAL
// senders and receivers. Its leader election uses terms, one vote per term, and a pre-vote. A
// record is committed when a majority has it on disk. The log entries are WAL records that carry
// DCF's term.
type consensus struct {
	s     *Server
	self  int
	dir   string
	elect time.Duration
	beat  time.Duration
	hurry chan struct{} // wakes the elector immediately
	one   sync.Mutex    // allows one membership change at a time

	// If both are needed, c.mu is locked before s.mu.
	mu struct {
		sync.Mutex
		running  bool
		role     dcf.Role
		term     uint64
		voted    int
		leader   int
		commit   uint64
		members  []member
		heard    time.Time // last message from a leader
		peers    map[int]*progress
		minority bool
		votes    int // number of votes required in minority mode
		jump     bool
		first    uint64
		ready    bool
		changed  uint64       // WAL position after this leader's last membership change
		linked   map[int]bool // nodes that this one has a connection to
	}
}

// vote is a node's persistent election state.
type vote struct {
	Term   uint64
	Voted  int
	Commit uint64
}

func newConsensus(s *Server) (*consensus, error) {
	cfg, err := dcf.Parse(s.cfg.text("dcf_config"))
	if err != nil {
		return nil, fmt.Errorf("dcf_config: %w", err)
	}
	if err := s.dir.CheckPaxosIndex(); err != nil {
		return nil, err
	}
	c := &consensus{s: s, self: s.cfg.int("dcf_node_id"), dir: s.cfg.text("dcf_data_path"), hurry: make(chan struct{}, 1)}
	if c.dir == "" {
		c.dir = s.dir.Path("dcf_data")
	}
	c.elect = time.Duration(max(s.cfg.int("dcf_election_timeout"), 1)) * time.Second
	c.beat = min(time.Second, c.elect/4)
	for _, id := range cfg.Streams() {
		if id != 1 {
			return nil, fmt.Errorf("dcf_config: stream %d: openGauss uses stream 1 only", id)
		}
	}
	for id := 1; id <= 255; id++ {
		if n, ok := cfg.Node(id); ok {
			c.mu.members = append(c.mu.members, member{n.ID, n.Addr.String(), n.Role})
		}
	}
	if _, ok := c.member(c.self); !ok {
		return nil, fmt.Errorf("dcf_node_id %d is not in dcf_config", c.self)
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return nil, err
	}
	var v vote
	b, err := os.ReadFile(c.file())
	if err == nil {
		err = json.Unmarshal(b, &v)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", c.file(), err)
	}
	// Every WAL begins with the record from gs_initdb. Members either share this record or share no
	// history at all, so it always counts as committed.
	_, first, err := s.log.Read(s.log.Base(), s.log.End().LSN, 1)
	if err != nil {
		return nil, err
	}
	c.mu.term = v.Term
	c.mu.voted = v.Voted
	c.mu.commit = max(v.Commit, first)
	c.mu.role = dcf.RoleUnknown
	if err := c.scanMembers(); err != nil {
		return nil, err
	}
	c.link()
	return c, nil
}

func (c *consensus) file() string { return filepath.Join(c.dir, "vote.json") }

// persist writes the persistent state. The caller must hold c.mu.
func (c *consensus) persist() {
	b, err := json.Marshal(vote{c.mu.term, c.mu.voted, c.mu.commit})
	if err == nil {
		err = atomicfile.Write(c.file(), b, 0o600, atomicfile.Owner{})
	}
	c.s.must(err)
}

// committedAtStart returns the position up to which the WAL may be applied.
func (c *consensus) committedAtStart() uint64 {
	return c.s.log.Before(min(c.mu.commit, c.s.log.End().LSN)).LSN
}

// scanMembers loads the members from the WAL, if it lists any.
func (c *consensus) scanMembers() error {
	l := c.s.log
	for from := l.Base(); from < l.End().LSN; {
		b, next, err := l.Read(from, l.End().LSN, 1<<20)
		if err != nil {
			return err
		}
		records, err := l.Records(from, b)
		if err != nil {
			return err
		}
		for _, r := range records {
			if r.Kind == kindMembers {
				var members []member
				if err := json.Unmarshal(r.Payload, &members); err != nil {
					return err
				}
				c.mu.members = members
			}
		}
		from = next
	}
	return nil
}

// member finds a member. The caller must hold c.mu.
func (c *consensus) member(id int) (member, bool) {
	i := slices.IndexFunc(c.mu.members, func(m member) bool { return m.ID == id })
	if i < 0 {
		return member{}, false
	}
	return c.mu.members[i], true
}

func (m member) votes() bool { return m.Role != dcf.RolePassive }

// needed returns the number of votes that a decision requires. The caller must hold c.mu.
func (c *consensus) needed() int {
	if c.mu.minority {
		return max(c.mu.votes, 1)
	}
	n := 0
	for _, m := range c.mu.members {
		if m.votes() {
			n++
		}
	}
	return n/2 + 1
}

// resting returns the role of a node that is neither leader nor candidate. The caller must hold
// c.mu.
func (c *consensus) resting() dcf.Role {
	m, ok := c.member(c.self)
	switch {
	case !ok:
		return dcf.RoleUnknown
	case m.Role == dcf.RoleLogger || m.Role == dcf.RolePassive:
		return m.Role
	}
	return dcf.RoleFollower
}

// single reports whether the group has only one node. The library treats that node as the leader
// from the start but sends no notification (DCF, elc_stream.c: get_current_node_role), so the
// server remains a standby forever. The caller must hold c.mu.
func (c *consensus) single() bool { return len(c.mu.members) == 1 }

// start joins the group, unless the server was started as a primary. Such a server does not run DCF
// at all, and its writes hang.
func (c *consensus) start(mode opengauss.ServerMode) error {
	s := c.s
	if mode == opengauss.ModePrimary {
		return s.enter(mode)
	}
	c.mu.Lock()
	me, _ := c.member(c.self)
	c.mu.running = true
	c.mu.role = c.resting()
	c.mu.heard = time.Now()
	if c.single() {
		c.mu.role = dcf.RoleLeader
		c.mu.leader = c.self
		c.mu.term = max(c.mu.term, 1)
	}
	c.mu.Unlock()
	l, err := net.Listen("tcp", me.Addr)
	if err != nil {
		return fmt.Errorf("dcf: %w", err)
	}
	s.tasks.Go(func() {
		<-s.ctx.Done()
		l.Close()
	})
	s.tasks.Go(func() { c.accept(l) })
	s.tasks.Go(c.elector)
	s.tasks.Go(c.greeter)
	return s.enter(opengauss.ModeStandby)
}

// close saves the commit position.
func (c *consensus) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.persist()
}

// demote terminates the process when a leader loses its leadership. The caller must hold c.mu.
func (c *consensus) demote(why string) {
	if c.mu.role == dcf.RoleLeader {
		c.s.out.printf("dcf: not leader any more: %s", why)
		c.s.cancel(errDemoted)
	}
	c.mu.role = c.resting()
}

// meet handles a term seen from another node. The caller must hold c.mu.
func (c *consensus) meet(term uint64) {
	if term > c.mu.term {
		c.demote(fmt.Sprintf("term %d is over", c.mu.term))
		c.mu.term = term
		c.mu.voted = 0
		c.mu.leader = 0
		c.persist()
	}
}
