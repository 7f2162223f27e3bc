// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// DCFMember is a node to add to a DCF group. gs_ctl supports only stream 1, and adds every node as
// passive. Call [Tool.ChangeRole] on the node afterwards to make it a follower.
type DCFMember struct {
	ID   int        // 1 to 255
	Addr netip.Addr // DCF address; IPv4, or IPv6 if the release supports it
	Port uint16     // DCF port
	// Role is passive (the default) or logger. The server accepts both (postmaster.cpp,
	// handle_add_member_signal), but gs_ctl can request only passive; use [Native.AddMember] for a
	// logger.
	Role dcf.Role
}

func (m DCFMember) check() error {
	if err := checkNode(m.ID); err != nil {
		return err
	}
	if !m.Addr.IsValid() || m.Port == 0 {
		return fmt.Errorf("opengauss: node %d: address %v port %d: want an IP address and a port", m.ID, m.Addr, m.Port)
	}
	if m.Role != dcf.RoleUnknown && m.Role != dcf.RolePassive && m.Role != dcf.RoleLogger {
		return fmt.Errorf("opengauss: node %d: role %v: want passive or logger", m.ID, m.Role)
	}
	return nil
}

func checkNode(id int) error {
	if id < 1 || id > 255 {
		return fmt.Errorf("opengauss: node id %d: want 1 to 255", id)
	}
	return nil
}

// AddMember adds a node to the group. Call it on the leader. It returns when the request has been
// sent; check the nodes in [Paxos] for the result. The library silently rejects the request while
// the previous change is incomplete. [Native.AddMember] waits for the node to appear.
func (t *Tool) AddMember(ctx context.Context, m DCFMember) (Result, error) {
	if err := m.check(); err != nil {
		return Result{Command: CommandMember}, err
	}
	if m.Role == dcf.RoleLogger {
		return Result{Command: CommandMember}, fmt.Errorf("%w: gs_ctl member can add only passive nodes", ErrUnsupported)
	}
	return t.do(ctx, CommandMember, "-O", "add", "-u", strconv.Itoa(m.ID), "-i", m.Addr.String(), "-e", strconv.Itoa(int(m.Port)))
}

// RemoveMember removes a node from the group. Like AddMember, it runs on the leader and only sends
// the request. The removed node is not notified, so stop it. The call takes at least 5 s; see
// [Native.RemoveMember].
func (t *Tool) RemoveMember(ctx context.Context, id int) (Result, error) {
	if err := checkNode(id); err != nil {
		return Result{Command: CommandMember}, err
	}
	if !wait.For(ctx, groupSettles) {
		return Result{Command: CommandMember, ExitCode: -1}, ended(ctx, "the nodes to discover each other")
	}
	return t.do(ctx, CommandMember, "-O", "remove", "-u", strconv.Itoa(id))
}

// ChangeRole changes this node's DCF role to follower or passive. A passive node has no vote.
func (t *Tool) ChangeRole(ctx context.Context, to dcf.Role, limit time.Duration) (Result, error) {
	var word string
	switch to {
	case dcf.RoleFollower:
		word = "follower"
	case dcf.RolePassive:
		word = "passive"
	default:
		return Result{Command: CommandChangeRole}, fmt.Errorf("opengauss: DCF role %v: want follower or passive", to)
	}
	return t.do(ctx, CommandChangeRole, "-R", word, "-t", seconds(ctx, limit))
}

// ChangeElection sets this node's election group and election priority. Both must be 0 or greater.
func (t *Tool) ChangeElection(ctx context.Context, group, priority int, limit time.Duration) (Result, error) {
	if group < 0 || priority < 0 {
		return Result{Command: CommandChangeRole}, fmt.Errorf("opengauss: DCF group %d, priority %d: want 0 or more", group, priority)
	}
	if err := electable(t.release); err != nil {
		return Result{Command: CommandChangeRole}, err
	}
	return t.do(ctx, CommandChangeRole, "-O", "change", "-G", strconv.Itoa(group), "--priority="+strconv.Itoa(priority), "-t", seconds(ctx, limit))
}

// SetRunMode sets how this node elects a leader. In minority mode, the votes argument is the number
// of votes needed to win, and must be above 0. In normal mode, a majority is required and votes
// must be 0. There is no safeguard: two nodes in minority mode both become leaders, and setting a
// follower of a healthy group to minority mode deposes the current leader. A node exits if it is
// set to normal mode while it has no majority.
func (t *Tool) SetRunMode(ctx context.Context, mode dcf.RunMode, votes int, limit time.Duration) (Result, error) {
	if err := checkRunMode(mode, votes); err != nil {
		return Result{Command: CommandSetRunMode}, err
	}
	args := []string{"-x", mode.String(), "-t", seconds(ctx, limit)}
	if mode == dcf.RunMinority {
		args = append(args, "-v", strconv.Itoa(votes))
	}
	return t.do(ctx, CommandSetRunMode, args...)
}

func checkRunMode(mode dcf.RunMode, votes int) error {
	switch {
	case mode == dcf.RunMinority && (votes < 1 || votes > 255):
		return fmt.Errorf("opengauss: minority mode with %d votes: want 1 to 255", votes)
	case mode == dcf.RunNormal && votes != 0:
		return fmt.Errorf("opengauss: normal mode with %d votes: want 0, because normal mode uses the majority", votes)
	case mode != dcf.RunMinority && mode != dcf.RunNormal:
		return fmt.Errorf("opengauss: run mode %v: want normal or minority", mode)
	}
	return nil
}
