// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/clib/libdcf"
)

// Limits of the library.
const (
	MaxMessage = 512 << 10   // maximum size of a message, in bytes
	MaxPause   = time.Second // maximum delay of [Log.Pause]
)

const (
	changeTimeout = 10 * time.Second // timeout of a change whose context has no deadline
	connectDelay  = 5 * time.Second  // time allowed for connecting to a new node before it can be removed
	holdTime      = 5 * time.Second  // maximum time that a promotion blocks writes, even if it fails
)

// group serializes the changes to a group.
type group struct{ mu sync.Mutex }

// left returns the time until the context's deadline in milliseconds, capped at limit.
func left(ctx context.Context, limit time.Duration) uint64 {
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	return uint64(max(limit.Milliseconds(), 1))
}

// ChangeGroup applies one membership change, as planned by [dcf.Steps]. It returns when all
// connected nodes have applied it; the next change must not start earlier. The leader can make any
// change, but other nodes can change only themselves. The library may overrun the context's
// deadline by 3 s.
//
// An added node may be started afterwards, with a Group that lists all nodes. A removed node is not
// notified and must be closed. A removal takes at least 5 s, because the library would crash on any
// node that has not yet connected to the removed node. The leader can neither leave nor become
// passive; make another node the leader first. After [ErrUncertain] the change may still take
// effect, so check Info.
func (l *Log) ChangeGroup(ctx context.Context, step dcf.Step) error {
	if stream := max(step.Node.Stream, dcf.ServerStream); stream != l.stream {
		return fmt.Errorf("dcflog: cannot change the group of stream %d: the step belongs to stream %d", l.stream, stream)
	}
	c := libdcf.Call{Node: step.Node.ID}
	leaderOnly := true
	switch step.Kind {
	case dcf.StepAdd:
		c.Op = libdcf.OpAdd
		c.Buf = append([]byte(step.Node.Addr.Addr().String()), 0)
		c.Y = uint64(step.Node.Addr.Port()) | uint64(step.Node.Role)<<16
		if err := dcf.ConfigOf(step.Node).Validate(); hasBadValue(err) {
			return fmt.Errorf("dcflog: change group: %w", err)
		}
	case dcf.StepRemove:
		c.Op = libdcf.OpRemove
		if step.Node.ID == l.node.cfg.Node { // the library would wait and then change nothing
			return &Error{Op: "change group", Stream: l.stream, Text: "", Err: errors.New("a node cannot remove itself")}
		}
	case dcf.StepChange:
		c.Op, c.Buf = libdcf.OpChange, append([]byte(step.ChangeJSON()), 0)
		leaderOnly = step.Node.ID != l.node.cfg.Node
	default:
		return fmt.Errorf("dcflog: change group: %v is not a valid step", step.Kind)
	}
	l.group.mu.Lock()
	defer l.group.mu.Unlock()
	if err := l.awaitConnections(ctx, step); err != nil {
		return err
	}
	c.X = left(ctx, changeTimeout)
	if _, err := l.node.call("change group", l.stream, leaderOnly, c); err != nil {
		return err
	}
	return l.settled(ctx)
}

// awaitConnections delays the removal of a node, which may have only just joined, so that the other
// nodes have time to connect to it. Connecting takes a second or two. The library would crash on
// any node without a connection to the removed node (mec_close_node_pipe in mec_api.c).
func (l *Log) awaitConnections(ctx context.Context, step dcf.Step) error {
	if step.Kind != dcf.StepRemove {
		return nil
	}
	if info, err := l.Info(); err != nil || info.Role != dcf.RoleLeader {
		return err
	}
	return l.sleep(ctx, "change group", connectDelay, nil)
}

// hasBadValue reports whether err includes an invalid configuration value. It ignores the problems
// that arise only because a single node is not a valid group.
func hasBadValue(err error) bool {
	var all dcf.Problems
	if !errors.As(err, &all) {
		return err != nil
	}
	for _, p := range all {
		if p.Reason != dcf.ReasonFewVoters && p.Reason != dcf.ReasonStreamUnused && p.Reason != dcf.ReasonNobodyElectable {
			return true
		}
	}
	return false
}

// settled waits until every connected node has applied all entries that are currently in the log.
// Only the leader knows the progress of the other nodes.
func (l *Log) settled(ctx context.Context) error {
	info, err := l.Info()
	if err != nil || info.Role != dcf.RoleLeader {
		return err
	}
	last := info.Last
	for {
		waits := false
		for _, n := range info.Nodes {
			if n.ID == info.LocalNodeID || n.Applied == nil || n.Match == nil || *n.Applied >= last {
				continue
			}
			// A node that has the entry will apply it. A node without it may be unreachable.
			has := *n.Match >= last
			if !has && l.node.early[n.ID] {
				if has, err = l.Connected(n.ID); err != nil && !errors.Is(err, errors.ErrUnsupported) {
					return err
				}
			}
			waits = waits || has
		}
		if !waits && info.Applied >= last {
			return nil
		}
		if err := l.sleep(ctx, "change group", leaderInterval, nil); err != nil {
			return fmt.Errorf("%w: %w", ErrUncertain, err)
		}
		if info, err = l.Info(); err != nil || info.Role != dcf.RoleLeader {
			return err
		}
	}
}

// Promote makes a node the leader and returns when this node sees it as leader. The leader can
// promote any follower, but a follower can promote only itself. The new leader first catches up
// with the log, which blocks writes for at most 5 s.
func (l *Log) Promote(ctx context.Context, node int) error {
	l.group.mu.Lock()
	defer l.group.mu.Unlock()
	_, err := l.node.call("promote", l.stream, node != l.node.cfg.Node, libdcf.Call{Op: libdcf.OpPromote, Node: node, X: left(ctx, holdTime)})
	if err != nil {
		return err
	}
	for {
		info, err := l.Info()
		if err != nil {
			return err
		}
		if info.Leader != nil && info.Leader.ID == node {
			return nil
		}
		if err := l.sleep(ctx, "promote", leaderInterval, nil); err != nil {
			return fmt.Errorf("%w: %w", ErrUncertain, err)
		}
	}
}

// StepDown makes the leader resign so that the group holds an election. The same node may win
// again.
func (l *Log) StepDown() error {
	if role, _, err := l.Role(); err != nil {
		return err
	} else if role != dcf.RoleLeader { // the library would report success
		return &Error{Op: "step down", Stream: l.stream, Err: ErrNotLeader}
	}
	_, err := l.node.call("step down", l.stream, true, libdcf.Call{Op: libdcf.OpDemote})
	return err
}

// SetRunMode sets how many votes this node needs for a decision. In minority mode, the given number
// of votes is enough. In normal mode, a majority is required and votes must be 0. Minority mode is
// for a group that has permanently lost its majority. [dcf.Votes.MinorityVotes] computes the number
// of votes.
//
// There is no safety check. If the other nodes are running, or restart and form a majority, there
// will be two leaders and two logs. Make sure that all other nodes are stopped. Entries that only
// the lost nodes had acknowledged are lost.
//
// Bring the other nodes back one at a time, each after the previous one has the whole log.
// Otherwise several of them could form a majority, elect their own leader and never follow this
// node again. Return to normal mode when enough nodes follow to form a majority.
func (l *Log) SetRunMode(mode dcf.RunMode, votes int) error {
	switch {
	case mode == dcf.RunNormal && votes != 0:
		return fmt.Errorf("dcflog: set run mode: stream %d: %v mode requires 0 votes, got %d", l.stream, mode, votes)
	case mode == dcf.RunMinority && votes < 1:
		return fmt.Errorf("dcflog: set run mode: stream %d: %v mode requires at least 1 vote, got %d", l.stream, mode, votes)
	case mode > dcf.RunMinority:
		return fmt.Errorf("dcflog: set run mode: stream %d: %v is not a valid mode", l.stream, mode)
	}
	_, err := l.node.call("set run mode", l.stream, false, libdcf.Call{Op: libdcf.OpWorkMode, X: uint64(mode), Y: uint64(votes)})
	return err
}

// SetPriority changes this node's priority until the node is closed. Among nodes with the same log,
// the one with the highest priority is elected. SetPriority requires
// "dcf_enable_auto_election_priority", which is on by default. The library ignores a change within
// a second of the previous one, so SetPriority retries until the change takes effect.
func (l *Log) SetPriority(ctx context.Context, priority uint64) error {
	if l.node.cfg.Settings["dcf_enable_auto_election_priority"] == "0" {
		return fmt.Errorf("dcflog: set priority: stream %d: dcf_enable_auto_election_priority is 0", l.stream)
	}
	l.group.mu.Lock()
	defer l.group.mu.Unlock()
	for {
		if _, err := l.node.call("set priority", l.stream, false, libdcf.Call{Op: libdcf.OpPriority, X: priority}); err != nil {
			return err
		}
		info, err := l.Info()
		if err != nil || uint64(info.Priority) == priority {
			return err
		}
		if err := l.sleep(ctx, "set priority", 10*leaderInterval, nil); err != nil {
			return err
		}
	}
}

// Pause makes the leader wait for d, at most one second, before each batch of entries that it sends
// to a node. Use it to delay a node deliberately or to relieve an overloaded one. A d of 0 removes
// the delay.
func (l *Log) Pause(node int, d time.Duration) error {
	if d < 0 || d > MaxPause {
		return fmt.Errorf("dcflog: cannot pause stream %d: the duration %v is not between 0 and %v", l.stream, d, MaxPause)
	}
	_, err := l.node.call("pause", l.stream, true, libdcf.Call{Op: libdcf.OpPause, Node: node, X: uint64(d.Microseconds())})
	return err
}

// Send sends a message to another node's Events.Message. The message is not part of the log. A nil
// error means that the library accepted the message, not that it was delivered.
func (l *Log) Send(node int, message []byte) error {
	return l.send(libdcf.Call{Op: libdcf.OpSend, Node: node, Buf: message})
}

// Broadcast is like Send, but sends to all other nodes.
func (l *Log) Broadcast(message []byte) error {
	return l.send(libdcf.Call{Op: libdcf.OpBroadcast, Buf: message})
}

func (l *Log) send(c libdcf.Call) error {
	if n := len(c.Buf); n == 0 || n > MaxMessage {
		return fmt.Errorf("dcflog: send: stream %d: a message must have 1 to %d bytes, not %d", l.stream, MaxMessage, n)
	}
	_, err := l.node.call("send", l.stream, false, c)
	return err
}

// Connected reports whether this node has a connection to another node. Use it to detect failed
// nodes, because the group's reports continue to list them. For a node that was added after this
// one started, it returns [errors.ErrUnsupported], because querying such a node would crash the
// library.
func (l *Log) Connected(node int) (bool, error) {
	if !l.node.early[node] {
		return false, fmt.Errorf("dcflog: query connection: stream %d: node %d was not in the group when the local node started: %w",
			l.stream, node, errors.ErrUnsupported)
	}
	r, err := l.node.call("query connection", l.stream, false, libdcf.Call{Op: libdcf.OpConnected, Node: node})
	if r.Ret != 0 && r.Missing == "" {
		return false, nil
	}
	return err == nil, err
}

// Resume tells the library to stop reporting an exception. Call it after the cause is fixed.
func (l *Log) Resume() error {
	_, err := l.node.call("resume", l.stream, false, libdcf.Call{Op: libdcf.OpResume})
	return err
}
