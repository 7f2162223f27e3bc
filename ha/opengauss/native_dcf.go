// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// int32LE encodes a number in the server's byte order.
func int32LE(n int32) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }

// maxDCFSeconds is the longest timeout in seconds that DCF can represent in milliseconds.
const maxDCFSeconds = 2147483

// wholeSeconds returns the time left in ctx, or gs_ctl's default if it has no deadline.
func wholeSeconds(ctx context.Context) int32 {
	limit := DefaultLimit
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	return int32(min(max((limit+time.Second-1)/time.Second, 1), maxDCFSeconds))
}

// SetRunMode sets how this node elects a leader. In minority mode, the votes argument is the number
// of votes needed to win, and must be above 0. In normal mode, a majority is required and the
// argument must be 0. SetRunMode returns when the library has accepted the mode. It does not check
// that the change is safe; see [Tool.SetRunMode].
func (n *Native) SetRunMode(ctx context.Context, mode dcf.RunMode, votes int) error {
	if err := checkRunMode(mode, votes); err != nil {
		return err
	}
	request := binary.LittleEndian.AppendUint32(nil, uint32(votes))
	request = append(request, int32LE(int32(mode))...)
	v, err := n.enterDCF(ctx, CommandSetRunMode)
	if err != nil {
		return err
	}
	defer v.leave()
	return v.requestStatus(ctx, fileSetRunMode, request, fileSetRunModeStatus)
}

// ChangeRole changes this node's role to follower or passive. The leader's role cannot be changed.
func (n *Native) ChangeRole(ctx context.Context, to dcf.Role) error {
	request, err := roleRequest(n.release, to)
	if err != nil {
		return err
	}
	return n.changeNode(ctx, request)
}

// roleRequest returns the request for a role change in the format of the given release.
func roleRequest(r release.Release, to dcf.Role) (string, error) {
	var request, former string
	switch to {
	case dcf.RoleFollower:
		request, former = "0_-1_-1", "fo"
	case dcf.RolePassive:
		request, former = "1_-1_-1", "pa"
	default:
		return "", fmt.Errorf("opengauss: DCF role %v: want follower or passive", to)
	}
	if electable(r) != nil {
		request = former
	}
	return request, nil
}

// ChangeElection sets this node's election group and election priority. Both must be 0 or greater.
func (n *Native) ChangeElection(ctx context.Context, group, priority int) error {
	if group < 0 || priority < 0 {
		return fmt.Errorf("opengauss: DCF group %d, priority %d: want 0 or more", group, priority)
	}
	if err := electable(n.release); err != nil {
		return err
	}
	return n.changeNode(ctx, fmt.Sprintf("-1_%d_%d", group, priority))
}

// electable returns an error if the release is known to lack support for changing a DCF node's
// group and priority.
func electable(r release.Release) error {
	if r == release.Unknown || r.Can(release.DCFElection) {
		return nil
	}
	return fmt.Errorf("%w: changing a DCF node's group and priority (release %s)", ErrUnsupported, r)
}

func (n *Native) changeNode(ctx context.Context, request string) error {
	v, err := n.enterDCF(ctx, CommandChangeRole)
	if err != nil {
		return err
	}
	defer v.leave()
	if v.before.Role == ha.RolePrimary {
		return v.refuse("cannot change the leader's role")
	}
	if err := v.write(fileTimeout, int32LE(wholeSeconds(ctx))); err != nil {
		return err
	}
	return v.requestStatus(ctx, fileChangeRole, []byte(request), fileChangeRoleStatus)
}

// AddMember adds a node to the group with the passive or logger role. Call it on the leader. It
// returns as soon as the leader lists the node, without waiting for a majority to confirm the
// change. It succeeds if the node is already in the group at that address.
func (n *Native) AddMember(ctx context.Context, m DCFMember) error {
	if err := m.check(); err != nil {
		return err
	}
	at := netip.AddrPortFrom(m.Addr.WithZone("").Unmap(), m.Port)
	return n.changeGroup(ctx, groupRequest{
		file: fileAddMember, content: newMemberRequest(m),
		state: func(info dcf.StreamInfo) (bool, error) {
			i := nodeIn(info, m.ID)
			if i < 0 {
				return false, nil
			}
			has := info.Nodes[i]
			if ip, err := netip.ParseAddr(has.IP); err == nil && netip.AddrPortFrom(ip.Unmap(), uint16(has.Port)) != at {
				return false, fmt.Errorf("node %d is already in the group, at %s:%d", m.ID, has.IP, has.Port)
			}
			return true, nil
		},
	})
}

// groupSettles is how long a node must have been in the group before it may leave. The other nodes
// connect to a new node within a second or two. Any server that has not yet connected to it crashes
// when it leaves (DCF, mec_api.c: mec_close_node_pipe).
const groupSettles = 5 * time.Second

// RemoveMember removes a node from the group. Call it on the leader, which cannot remove itself. It
// returns when the node is no longer in the leader's list, before a majority has confirmed the
// change. The removed node is not notified, so stop it. The call takes at least 5 s, because
// a server crashes if a node is removed before that server has connected to it.
func (n *Native) RemoveMember(ctx context.Context, id int) error {
	if err := checkNode(id); err != nil {
		return err
	}
	return n.changeGroup(ctx, groupRequest{
		file: fileRemoveMember, content: int32LE(int32(id)), after: groupSettles,
		state: func(info dcf.StreamInfo) (bool, error) {
			if id == info.LocalNodeID {
				return false, errors.New("the leader cannot leave the group: transfer leadership first")
			}
			return nodeIn(info, id) < 0, nil
		},
	})
}

func nodeIn(info dcf.StreamInfo, id int) int {
	return slices.IndexFunc(info.Nodes, func(n dcf.NodeInfo) bool { return n.ID == id })
}

// newMemberRequest encodes NewNodeInfo (replicainternal.h) as gs_ctl does: stream 1, with a wait of
// one second.
func newMemberRequest(m DCFMember) []byte {
	const (
		size, ipAt, ipLen, portAt, roleAt, waitAt = 84, 8, 64, 72, 76, 80
		stream, waitMS                            = 1, 1000
	)
	role := m.Role
	if role == dcf.RoleUnknown {
		role = dcf.RolePassive
	}
	b := make([]byte, size)
	le := binary.LittleEndian
	le.PutUint32(b, stream)
	le.PutUint32(b[4:], uint32(m.ID))
	copy(b[ipAt:ipAt+ipLen-1], m.Addr.WithZone("").String())
	le.PutUint32(b[portAt:], uint32(m.Port))
	le.PutUint32(b[roleAt:], uint32(role)) // roles are numbered as in the library
	le.PutUint32(b[waitAt:], waitMS)
	return b
}

// groupRequest is a request to the DCF leader to add or remove a node.
type groupRequest struct {
	file    string
	content []byte
	after   time.Duration // delay before the request is first sent, if the change is still needed
	// state reports whether the group has reached the requested state. It returns an error if that
	// state cannot be reached.
	state func(dcf.StreamInfo) (bool, error)
}

// changeGroup repeats a membership request until the leader's node list shows the change. The DCF
// library rejects the request while the previous change is incomplete, and the server reports that
// only in its log (DCF, metadata.c: md_set_status).
func (n *Native) changeGroup(ctx context.Context, r groupRequest) error {
	v, err := n.enterDCF(ctx, CommandMember)
	if err != nil {
		return err
	}
	defer v.leave()
	if v.before.Role != ha.RolePrimary {
		return v.refuse("only the leader can change the group, and this node is %s", FormatRole(v.before.Role))
	}
	done, err := v.group(ctx, r.state)
	if done || err != nil {
		return err
	}
	if !wait.For(ctx, r.after) {
		return ended(ctx, "the nodes to discover each other")
	}
	request := func() error {
		if err := v.write(r.file, r.content); err != nil {
			return err
		}
		return v.signal()
	}
	limited, cancel := context.WithTimeout(ctx, DefaultLimit)
	defer cancel()
	if err = request(); err == nil {
		err = v.until(limited, groupAgain, request, func() (bool, error) { return v.group(limited, r.state) })
	}
	unread, terr := v.take(r.file)
	if err != nil && limited.Err() != nil {
		err = v.timedOut(limited, unread, "the group change")
	}
	return errors.Join(uncertain(err), terr)
}

// groupAgain is the interval for repeating a group change. The server waits up to 3 s for the
// library before it reads the next request.
const groupAgain = 5 * time.Second

// group queries the leader to check whether the requested membership change has taken effect. If
// the query fails, the result is treated as unknown.
func (v *visit) group(ctx context.Context, state func(dcf.StreamInfo) (bool, error)) (bool, error) {
	p, err := v.n.client.Paxos(ctx)
	if err != nil || p.Info == nil {
		return false, nil
	}
	done, err := state(*p.Info)
	if err != nil {
		err = v.refuse("%v", err)
	}
	return done, err
}

func (n *Native) enterDCF(ctx context.Context, c Command) (*visit, error) {
	v, err := n.enter(ctx, c)
	if err == nil && !v.dcf {
		v.leave()
		return nil, v.refuse("the server is not in DCF mode")
	}
	return v, err
}

// The results that the server writes.
const (
	statusDone     = 0
	statusTimedOut = 1
)

// requestStatus sends a request and waits for its result file. It waits only slightly longer than
// the server may take, because the server silently drops requests while DCF is not running.
func (v *visit) requestStatus(ctx context.Context, file string, request []byte, statusFile string) error {
	const grace = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, time.Duration(wholeSeconds(ctx))*time.Second+grace)
	defer cancel()
	if _, err := v.take(statusFile); err != nil { // left by an earlier request
		return err
	}
	if ctx.Err() != nil {
		return ended(ctx, "DCF to respond")
	}
	err := v.write(file, request)
	if err == nil {
		err = v.signal()
	}
	var status int32
	if err == nil {
		status, err = v.status(ctx, statusFile)
	}
	unread, terr := v.take(file, fileTimeout)
	_, serr := v.take(statusFile)
	switch {
	case err != nil && ctx.Err() != nil:
		err = v.timedOut(ctx, unread, "DCF to respond")
	case err != nil:
		err = uncertain(err)
	case status == statusTimedOut:
		err = &CommandError{Command: v.command, ExitCode: -1, Outcome: TimedOut, Line: "DCF timed out"}
	case status != statusDone:
		err = &CommandError{Command: v.command, ExitCode: -1, Outcome: Failed, Line: fmt.Sprintf("DCF returned status %d", status)}
	}
	return errors.Join(err, terr, serr)
}

// status waits for a four-byte result. The server creates the file before it writes the number.
func (v *visit) status(ctx context.Context, file string) (int32, error) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		b, err := os.ReadFile(v.path(file))
		if err == nil && len(b) >= 4 {
			return int32(binary.LittleEndian.Uint32(b)), nil
		}
		if dir, derr := os.Stat(v.n.dataDir); derr != nil || !gsproc.WorksIn(v.pid, dir) {
			return 0, &CommandError{Command: v.command, ExitCode: -1, Outcome: Failed, Line: "the server exited"}
		}
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-tick.C:
		}
	}
}
