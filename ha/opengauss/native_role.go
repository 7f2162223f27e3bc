// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Failover promotes a standby to primary with the given term, or a cascade standby to standby, and
// returns when the server has the role. A primary is left unchanged. The server first replays all
// WAL that it has received. The caller must ensure that no other primary is running.
func (n *Native) Failover(ctx context.Context, term ha.Term) error {
	v, err := n.enter(ctx, CommandFailover)
	if err != nil {
		return err
	}
	defer v.leave()
	want := []ha.Role{ha.RolePrimary, ha.RoleNormal} // a primary without channels reports the role Normal
	switch role := v.before.Role; {
	case v.dcf:
		return v.refuse("failover is not supported in DCF mode: the group elects its leader")
	case role == ha.RolePrimary:
		return nil
	case role == ha.RoleCascade:
		want = []ha.Role{ha.RoleStandby}
	case role != ha.RoleStandby && role != ha.RoleMainStandby:
		return v.refuse("cannot failover server: it is %s, not a standby", FormatRole(role))
	}
	if err := v.writeTerm(term); err != nil {
		return err
	}
	request := func() error {
		if err := v.write(fileFailover, nil); err != nil {
			return err
		}
		return v.signal()
	}
	if err := ctx.Err(); err != nil { // last chance to cancel before the failover is requested
		return ended(ctx, "the failover")
	}
	again := request
	if want[0] == ha.RoleStandby {
		again = nil // a second request would promote the server a second time
	}
	err = request()
	if err == nil {
		err = v.await(ctx, again, want...)
	}
	unread, terr := v.take(fileFailover)
	if err != nil && ctx.Err() != nil {
		err = v.timedOut(ctx, unread && want[0] == ha.RoleStandby, "the failover")
	}
	return errors.Join(uncertain(err), terr)
}

// The demotion modes (replicainternal.h: DemoteMode).
const (
	demoteFast    = 2
	demoteExtreme = 3
)

// Switchover swaps the roles of a standby and its primary, or of a cascade standby and its standby,
// and returns when this server has its new role. Both servers must be running. If extreme is true,
// the other server steps down without a checkpoint. If ctx is done first, Switchover withdraws the
// request on releases that support this, but the request may already have taken effect.
//
// The server silently drops the request if no upstream is connected, so Switchover rejects that
// case.
func (n *Native) Switchover(ctx context.Context, term ha.Term, extreme bool) error {
	v, err := n.enter(ctx, CommandSwitchover)
	if err != nil {
		return err
	}
	defer v.leave()
	want := []ha.Role{ha.RolePrimary, ha.RoleMainStandby}
	switch role := v.before.Role; {
	case role == ha.RolePrimary || role == ha.RoleMainStandby:
		return nil
	case role == ha.RoleCascade:
		want = []ha.Role{ha.RoleStandby, ha.RoleMainStandby}
	case role != ha.RoleStandby:
		return v.refuse("cannot switchover server: it is %s, not a standby", FormatRole(role))
	}
	if !v.dcf && !v.shared {
		if r, err := n.client.Receiver(ctx); err != nil {
			return err
		} else if r == nil {
			return v.refuse("the server is not connected to an upstream, so it would ignore the request")
		}
	}
	mode := uint32(demoteFast)
	if extreme {
		mode = demoteExtreme
	}
	if err := v.writeTerm(term); err != nil {
		return err
	}
	if _, err := v.take(fileSwitchoverStatus, fileSwitchoverTimeout); err != nil {
		return err
	}
	if v.dcf { // gs_ctl writes this file after the signal, so a fast server can miss it
		if err := v.write(fileTimeout, int32LE(wholeSeconds(ctx))); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return ended(ctx, "the switchover")
	}
	if err = v.write(fileSwitchover, binary.LittleEndian.AppendUint32(nil, mode)); err == nil {
		err = v.signal()
	}
	if err == nil {
		err = v.awaitSwitchover(ctx, want)
	}
	unread, terr := v.take(fileSwitchover)
	if err != nil && ctx.Err() != nil {
		if !unread && !v.dcf {
			terr = errors.Join(terr, v.cancelSwitchover())
		}
		err = v.timedOut(ctx, unread, "the switchover")
	}
	return errors.Join(uncertain(err), terr)
}

// awaitSwitchover waits until the server has one of the wanted roles. With DCF it also watches for
// the group's response, so that a rejection ends the wait early.
func (v *visit) awaitSwitchover(ctx context.Context, want []ha.Role) error {
	if v.shared { // the reform waits for all sessions to end, so open none until it has finished
		err := v.until(ctx, 0, nil, func() (bool, error) {
			s, err := readStateFile(v.n.dataDir)
			return err == nil && s.Mode != ModeStandby && s.DBState() == StateNormal, nil
		})
		if err != nil {
			return err
		}
	}
	if !v.dcf {
		return v.await(ctx, nil, want...)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if status, err := v.status(ctx, fileSwitchoverStatus); err == nil && status != 0 {
			cancel(&CommandError{Command: v.command, ExitCode: -1, Outcome: Failed, Line: fmt.Sprintf("DCF switchover failed with status %d", status)})
		}
	}()
	err := v.await(ctx, nil, want...)
	var failed *CommandError
	if errors.As(context.Cause(ctx), &failed) && err != nil {
		err = failed
	}
	cancel(nil)
	<-done
	return err
}

// cancelSwitchover withdraws a request that the server has already read.
func (v *visit) cancelSwitchover() error {
	if !v.n.release.Can(release.SwitchoverCancel) {
		return nil
	}
	if err := v.write(fileSwitchoverTimeout, nil); err != nil {
		return err
	}
	return v.signal()
}

// Notify assigns a pending server its role: primary (with a term), standby or cascade standby. It
// can also turn a server with the role Normal into a primary. It returns when the server has the
// role.
func (n *Native) Notify(ctx context.Context, as ha.Role, term ha.Term) error {
	v, err := n.enter(ctx, CommandNotify)
	if err != nil {
		return err
	}
	defer v.leave()
	switch {
	case as != ha.RolePrimary && as != ha.RoleStandby && as != ha.RoleCascade:
		return v.refuse("the parameter of notify is not recognized: %v", as)
	case v.before.Role == as:
		return nil
	case v.before.Role != ha.RolePending && (v.before.Role != ha.RoleNormal || as != ha.RolePrimary):
		return v.refuse("cannot notify server: it is %s, not pending", FormatRole(v.before.Role))
	}
	if as == ha.RolePrimary {
		if err := v.writeTerm(term); err != nil {
			return err
		}
	}
	file := startModes[as]
	if ctx.Err() != nil {
		return ended(ctx, "the server to process the notify request")
	}
	if err = v.write(file, nil); err == nil {
		err = v.signal()
	}
	if err == nil {
		err = v.await(ctx, nil, as)
	}
	unread, terr := v.take(file)
	if err != nil && ctx.Err() != nil {
		err = v.timedOut(ctx, unread, "the new role")
	}
	return errors.Join(uncertain(err), terr)
}

// FinishRedo makes a standby stop waiting for missing WAL, which is then lost. It returns when the
// request has been sent.
func (n *Native) FinishRedo(ctx context.Context) error {
	v, err := n.enter(ctx, CommandFinishRedo)
	if err != nil {
		return err
	}
	defer v.leave()
	if err := v.write(fileFinishRedo, []byte{1}); err != nil {
		return err
	}
	return uncertain(v.signal())
}
