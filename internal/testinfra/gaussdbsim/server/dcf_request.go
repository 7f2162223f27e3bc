// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// requests reads the request files that gs_ctl writes for DCF, and reports whether it found one. It
// ignores other request files.
func (c *consensus) requests() bool {
	d := c.s.dir
	c.mu.Lock()
	running := c.mu.running
	c.mu.Unlock()
	if !running {
		return false
	}
	found := false
	on := func(name string, do func(b []byte)) {
		if b, ok := d.Take(name); ok {
			found = true
			c.s.tasks.Go(func() { do(b) })
		}
	}
	on(datadir.Switchover, func([]byte) { c.wantLead() })
	on(datadir.StartMinority, func(b []byte) {
		if len(b) < 8 {
			c.status(datadir.SetRunModeStatus, false)
			return
		}
		votes, mode := binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])
		c.status(datadir.SetRunModeStatus, c.setRunMode(mode == 1, int(votes)))
	})
	on(datadir.AddMember, c.addMember)
	on(datadir.RemoveMember, func(b []byte) {
		id := int(datadir.ReadInt32(b))
		err := c.askedToChange(func(all []member) []member {
			return slices.DeleteFunc(all, func(m member) bool { return m.ID == id && id != c.self })
		})
		c.s.out.printf("dcf: remove member %d: %v", id, err)
	})
	on(datadir.ChangeRole, c.changeRole)
	return found
}

func (c *consensus) status(name string, ok bool) {
	n := int32(0)
	if !ok {
		n = -1
	}
	c.result(name, n)
}

func (c *consensus) result(name string, n int32) {
	if err := c.s.dir.Write(name, datadir.Int32(n)); err != nil {
		c.s.out.printf("dcf: %v", err)
	}
}

// leaderAddr waits briefly for a leader and returns its address.
func (c *consensus) leaderAddr() (string, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, ok := c.member(c.mu.leader)
	return m.Addr, ok
}

// wantLead performs a switchover to this node.
func (c *consensus) wantLead() {
	s := c.s
	addr, ok := c.leaderAddr()
	var a wishAnswer
	if ok {
		s.mu.Lock()
		s.mu.phase = waitPromoting
		s.mu.Unlock()
		s.save()
		err := c.call(addr, frameTransfer, wish{ID: c.self}, frameTransfer, &a)
		// The old leader exits as soon as it loses the election, possibly without responding. An
		// error is therefore not a failure; this node's role afterwards shows whether the
		// switchover succeeded.
		ok = err != nil || a.OK
		s.out.printf("dcf: the leader at %s hands over: %v, %v", addr, a.OK, err)
	}
	if ok {
		ctx, cancel := context.WithTimeout(s.ctx, 2*c.elect)
		defer cancel()
		ok = s.wait(ctx, func() bool { return s.mu.mode == opengauss.ModePrimary }) == nil
	}
	if !ok {
		s.mu.Lock()
		if s.mu.phase == waitPromoting {
			s.mu.phase = steady
		}
		s.mu.Unlock()
		s.save()
	}
	c.status(datadir.SwitchoverStatus, ok)
}

func (c *consensus) addMember(b []byte) {
	if len(b) < 84 {
		return
	}
	host, _, _ := bytes.Cut(b[8:72], []byte{0})
	port := binary.LittleEndian.Uint32(b[72:])
	m := member{int(binary.LittleEndian.Uint32(b[4:])), net.JoinHostPort(string(host), strconv.Itoa(int(port))), dcf.Role(binary.LittleEndian.Uint32(b[76:]))}
	err := c.askedToChange(func(all []member) []member {
		if slices.ContainsFunc(all, func(o member) bool { return o.ID == m.ID }) {
			return all
		}
		return append(all, m)
	})
	c.s.out.printf("dcf: add member %d: %v", m.ID, err)
}

// changeRole asks the leader for another role, given as "role_group_priority". If the leader
// rejects the request, it does not respond, and the node waits until its timeout.
func (c *consensus) changeRole(b []byte) {
	var role, group, priority int
	limit, timed := c.s.dir.Take(datadir.Timeout)
	if _, err := fmt.Sscanf(string(b), "%d_%d_%d", &role, &group, &priority); err != nil || !timed {
		c.status(datadir.ChangeRoleStatus, false)
		return
	}
	want := dcf.RoleFollower
	if role == 1 {
		want = dcf.RolePassive
	}
	addr, ok := c.leaderAddr()
	if ok && role >= 0 {
		var a wishAnswer
		if err := c.call(addr, frameRole, wish{c.self, want}, frameRole, &a); err != nil || !a.OK {
			select {
			case <-time.After(time.Duration(datadir.ReadInt32(limit)) * time.Second):
				c.result(datadir.ChangeRoleStatus, 1)
			case <-c.s.ctx.Done():
			}
			return
		}
	}
	c.status(datadir.ChangeRoleStatus, ok)
}

// info returns dcf_replication_info.
func (c *consensus) info() string {
	s := c.s
	number := func(lsn uint64) uint64 {
		_, i, _ := s.log.At(s.log.Before(lsn).LSN)
		return uint64(i)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.mu.running {
		return ""
	}
	d := dcf.StreamInfo{StreamID: 1, LocalNodeID: c.self, Role: c.mu.role, Term: c.mu.term, HeartbeatInterval: c.beat,
		ElectionTimeout: c.elect, AutoPriority: true, InMajority: c.mu.leader != 0 && c.mu.role != dcf.RolePassive, Applied: number(s.replayAt.Load()),
		Commit: number(c.mu.commit), First: 1, Last: number(s.log.End().LSN)}
	if c.mu.minority {
		d.RunMode = dcf.RunMinority
	}
	least := d.Applied
	for _, m := range c.mu.members {
		host, port, err := net.SplitHostPort(m.Addr)
		if err != nil {
			continue
		}
		p, _ := strconv.Atoi(port)
		n := dcf.NodeInfo{ID: m.ID, IP: host, Port: p, Role: m.Role}
		if m.Role != dcf.RolePassive && m.Role != dcf.RoleLogger {
			n.Role = dcf.RoleFollower
		}
		if m.ID == c.mu.leader {
			n.Role = dcf.RoleLeader
			d.Leader = &dcf.Leader{ID: m.ID, IP: host, Port: p}
		}
		if c.mu.role == dcf.RoleLeader {
			next := d.Last + 1
			match := d.Last
			applied := d.Applied
			if m.ID != c.self {
				pr := c.mu.peers[m.ID]
				if pr == nil {
					pr = &progress{next: s.log.Base(), match: s.log.Base()}
				}
				next = number(pr.next) + 1
				match = number(pr.match)
				applied = number(pr.applied)
			}
			n.Next = &next
			n.Match = &match
			n.Applied = &applied
			least = min(least, applied)
		}
		d.Nodes = append(d.Nodes, n)
	}
	if c.mu.role == dcf.RoleLeader {
		d.ClusterMinApplied = &least
	}
	return d.String()
}

// paxosInfo implements get_paxos_replication_info().
func paxosInfo(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	if s.dcf == nil {
		return nil, sql.Errorf("XX000", "could not get paxos replication info: DCF is not enabled")
	}
	s.dcf.mu.Lock()
	commit := s.dcf.mu.commit
	s.dcf.mu.Unlock()
	end := lsnText(s.log.End().LSN)
	return [][]any{{end, lsnText(commit), end, lsnText(s.log.Flushed()), lsnText(s.replayAt.Load()), s.dcf.info()}}, nil
}

// paxosReplication implements gs_paxos_stat_replication(), the leader's view of the other members.
func paxosReplication(e *env, _ []any) ([][]any, error) {
	s := e.c.s
	if s.dcf == nil {
		return nil, sql.Errorf("0A000", "Un-support feature")
	}
	c := s.dcf
	c.mu.Lock()
	defer c.mu.Unlock()
	self := slices.IndexFunc(c.mu.members, func(m member) bool { return m.ID == c.self })
	if c.mu.role != dcf.RoleLeader || self < 0 {
		return nil, nil
	}
	end, flushed := lsnText(s.log.End().LSN), s.log.Flushed()
	var out [][]any
	for _, m := range c.mu.members {
		p := c.mu.peers[m.ID]
		if p == nil || m.ID == c.self {
			continue
		}
		at := lsnText(p.match)
		out = append(out, []any{opengauss.ModePrimary.String(), opengauss.ModeStandby.String(), dcf.RoleLeader.String(), m.Role.String(),
			string(opengauss.StateNormal), end, lsnText(c.mu.commit), lsnText(flushed), lsnText(flushed), at, at, at, lsnText(p.applied),
			percent(p.match, flushed, s.log.Base()), int64(0), c.mu.members[self].Addr + "-->" + m.Addr})
	}
	return out, nil
}

// receiverRow returns the row of pg_stat_get_wal_receiver for a DCF follower.
func (c *consensus) receiverRow() [][]any {
	s := c.s
	state, _ := s.dbState()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.mode == opengauss.ModePrimary {
		return nil
	}
	end := lsnText(s.log.End().LSN)
	return [][]any{{int64(10000), s.mu.mode.String(), "Unknown", "Unknown", string(state), "0/0", "0/0", "0/0", "0/0",
		end, end, lsnText(s.log.Flushed()), lsnText(s.replayAt.Load()), "100%", ":0<--:0"}}
}
