// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/dcf"
)

// errChanging means that the previous membership change is not complete, so the library rejects
// another (DCF, metadata.c: md_set_status).
var errChanging = errors.New("dcf: the change before is not complete")

// changeMembers writes a new member list to the WAL. It runs on the leader.
func (c *consensus) changeMembers(change func([]member) []member) error {
	c.mu.Lock()
	switch {
	case c.mu.role != dcf.RoleLeader:
		c.mu.Unlock()
		return errNotLeader
	case c.mu.changed > c.mu.commit:
		c.mu.Unlock()
		return errChanging
	}
	before := c.mu.members
	members := change(slices.Clone(before))
	payload, err := json.Marshal(members)
	if err != nil {
		c.mu.Unlock()
		return err
	}
	r, err := c.s.log.Append(c.mu.term, kindMembers, payload)
	if err != nil {
		c.mu.Unlock()
		return err
	}
	c.mu.members, c.mu.changed = members, r.End
	c.part(before)
	c.mu.Unlock()
	c.s.replayAt.Store(r.End)
	c.attend()
	return c.s.log.Flush(r.End)
}

// leastVoters is the minimum number of votes in a group (DCF, dcf_interface.c:
// leader_change_member_nowait).
const leastVoters = 3

// setRole changes a member's role. It runs on the leader.
func (c *consensus) setRole(w wish) error {
	c.mu.Lock()
	voters := 0
	for _, m := range c.mu.members {
		if m.votes() {
			voters++
		}
	}
	c.mu.Unlock()
	if w.Role == dcf.RolePassive && voters <= leastVoters {
		return fmt.Errorf("dcf: node %d stays a voter: there are %d", w.ID, voters)
	}
	return c.changeMembers(func(all []member) []member {
		for i := range all {
			if all[i].ID == w.ID {
				all[i].Role = w.Role
			}
		}
		return all
	})
}

// askedToChange runs a membership change on behalf of the postmaster, which blocks until the change
// is done.
func (c *consensus) askedToChange(change func([]member) []member) error {
	c.one.Lock()
	defer c.one.Unlock()
	if err := c.changeMembers(change); err != nil {
		return err
	}
	c.awaitChange()
	return nil
}

func (c *consensus) awaitChange() {
	const patience = 3 * time.Second
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < patience; {
		c.mu.Lock()
		complete := c.mu.changed <= c.mu.commit
		c.mu.Unlock()
		if complete {
			return
		}
		select {
		case <-tick.C:
		case <-c.s.ctx.Done():
			return
		}
	}
}

// greeter sends a heartbeat to all members once per second. The first heartbeat opens the
// connection between two nodes.
func (c *consensus) greeter() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-c.s.ctx.Done():
			return
		}
		c.mu.Lock()
		c.link()
		c.mu.Unlock()
	}
}

// link connects this node to all members. The caller must hold c.mu.
func (c *consensus) link() {
	before := c.mu.linked
	c.mu.linked = map[int]bool{}
	for _, m := range c.mu.members {
		c.mu.linked[m.ID] = true
		if before != nil && !before[m.ID] {
			c.s.out.printf("dcf: connected to node %d", m.ID)
		}
	}
}

// part closes the connections to removed members. The library does not check that a connection
// exists, and crashes the process if there is none (DCF, mec_api.c: mec_close_node_pipe). The caller
// must hold c.mu.
func (c *consensus) part(before []member) {
	for _, m := range before {
		if _, still := c.member(m.ID); !still && m.ID != c.self && !c.mu.linked[m.ID] {
			c.s.out.printf("dcf: node %d leaves, and there is no connection to close: segmentation fault", m.ID)
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		}
	}
}
