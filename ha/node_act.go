// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/drain"
	"github.com/gausskit/gausskit/ha/internal/panics"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// errNoAbility means that a decision requested something that the engine does not support. It
// should not occur, because Self lists the engine's capabilities.
var errNoAbility = errors.New("ha: the engine does not support this operation")

// checkData calls Config.CheckData. After an observation has timed out, it repeats the last result instead: the
// call could block on the same disk, and known damage must stay reported. A panic also keeps the last result.
func (n *Node) checkData(o Observation, timedOut bool) (check DataCheck) {
	checked := false
	if !timedOut {
		checked = n.panics.Run("CheckData", func() { check = n.cfg.CheckData(o) }) == nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if checked {
		n.mu.dataCheck = check
	}
	return n.mu.dataCheck
}

// act executes one action and returns its outcome. Every call that a decision requests from the
// engine, the store or a hook goes through it. The known argument holds the records as last read.
func (n *Node) act(ctx context.Context, a Action, began Instant, known *Cluster, with runResources) message {
	msg := message{outcome: Outcome{ID: a.ID, Kind: a.Kind, Began: began}}
	var err error
	switch a.Kind.Lane() {
	case LaneRenew, LaneStore:
		err = n.askStore(ctx, a, known, with.store, &msg)
	case LaneObserve:
		msg.obs, err = panics.Value(n.panics, sourceEngine, func() (Observation, error) { return with.eyes.Observe(ctx) })
		msg.observed, msg.obsKnown = true, err == nil
		if n.cfg.CheckData != nil {
			msg.obs.setDataCheck(n.checkData(msg.obs, err != nil && ctx.Err() != nil))
		}
	case LaneEngine, LaneStop:
		err = n.panics.Call(sourceEngine, func() error { return n.drive(ctx, a, with) })
	case LaneGuard:
		err = n.panics.Call("the watchdog", func() error { return n.askWatchdog(ctx, a, began, &msg.outcome) })
	case LaneAsk:
		switch a.Kind {
		case ActSeek:
			err = n.panics.Call(sourceEngine, func() error { return n.seek(ctx, a, &msg.outcome) })
		case ActPledge:
			err = n.askPledges(ctx, a, &msg.outcome)
		default:
			err = n.panics.Call(sourceEngine, func() error { return n.askPrimary(ctx, a, &msg.outcome) })
		}
	}
	msg.err = err
	judge(&msg.outcome, err)
	return msg
}

func (n *Node) askStore(ctx context.Context, a Action, known *Cluster, store dcs.Store, msg *message) error {
	if a.Note != nil {
		if err := n.notes.keep(ctx, *a.Note); err != nil {
			return err
		}
	}
	var err error
	switch a.Kind {
	case ActLease:
		msg.outcome.Lease, err = store.Grant(ctx, a.TTL)
	case ActRenew:
		err = store.KeepAlive(ctx, a.Lease)
	case ActRevoke:
		err = store.Revoke(ctx, a.Lease)
	case ActLoad, ActConfirm:
		var s dcs.Snapshot
		if s, err = store.Load(ctx, n.keys.State()); err == nil {
			msg.cluster, err = n.keys.DecodeAfter(known, s)
		}
		if err == nil && a.Kind == ActConfirm {
			msg.outcome.Revision = s.Revision
			if known != nil && (s.Revision < known.Revision || msg.cluster.WentBack(known)) {
				err = &dcs.UnavailableError{Op: "load", Cause: dcs.ErrWentBack} // the view keeps a grant that the store has lost
			}
		}
	default:
		msg.outcome.Revision, err = store.Commit(ctx, a.Txn)
	}
	return err
}

// drive executes an action on the engine or the hook.
func (n *Node) drive(ctx context.Context, a Action, with runResources) error {
	e := with.hands
	if e == nil {
		return errShadow
	}
	switch a.Kind {
	case ActStart:
		if a.Following {
			if f, ok := e.(StorageFollower); ok {
				return f.StartFollowing(ctx)
			}
			break
		}
		return e.Start(ctx, StartSpec{Mode: a.Mode, Upstream: a.Upstream, Term: a.Term, Sync: a.Sync, Timeline: a.Timeline, Confirmed: a.LSN})
	case ActStop:
		return e.Stop(ctx, a.Stop)
	case ActPromote:
		return e.Promote(ctx, PromoteSpec{Term: a.Term, Timeline: a.Timeline, Sync: a.Sync, LSN: a.LSN})
	case ActFollow:
		return e.Follow(ctx, a.Upstream)
	case ActDetach:
		return e.Detach(ctx)
	case ActRejoin:
		if err := setAside(ctx, a, e); err != nil {
			return err
		}
		return n.rejoin(ctx, a, with)
	case ActInit:
		if i, ok := e.(Initialiser); ok {
			return i.Init(ctx)
		}
	case ActSetSync:
		if s, ok := e.(SyncSetter); ok {
			return s.SetSync(ctx, a.Sync)
		}
	case ActRunMode:
		if g, ok := e.(GroupMember); ok {
			return g.SetRunMode(ctx, a.RunMode, a.Votes)
		}
	case ActKick:
		return n.kick(ctx, a, e)
	case ActRegroup:
		if g, ok := e.(GroupChanger); ok {
			return g.ChangeGroup(ctx, a.Change)
		}
	case ActCheckpoint:
		if c, ok := e.(Checkpointer); ok {
			return c.Checkpoint(ctx)
		}
	case ActCheck:
		if c, ok := e.(RestartChecker); ok {
			return c.CheckRestart(ctx)
		}
	case ActDrain:
		return n.drainClients(ctx, a.Postpone)
	case ActHook:
		return n.askHook(ctx, a)
	case ActFence:
		return n.askFencer(ctx, a)
	}
	return errNoAbility
}

// askPrimary checks whether the primary's server is alive.
func (n *Node) askPrimary(ctx context.Context, a Action, o *Outcome) (err error) {
	defer func() { o.PortClosed = errors.Is(err, syscall.ECONNREFUSED) }()
	if r, ok := n.cfg.Engine.(RefusalAsker); ok && a.Refusal {
		if o.Shared, err = r.AskRefusal(ctx, a.Upstream); errors.Is(err, ErrAdmitted) {
			o.Admitted = true
			return nil
		}
		return err
	}
	if p, ok := n.cfg.Engine.(PeerAsker); ok && !a.Refusal {
		return p.AskPeer(ctx, a.Upstream)
	}
	return errNoAbility
}

// seek queries the servers of the source cluster.
func (n *Node) seek(ctx context.Context, a Action, o *Outcome) (err error) {
	f, ok := n.cfg.Engine.(SourceFinder)
	if !ok {
		return errNoAbility
	}
	o.Peers, err = f.FindSource(ctx, a.Seek)
	return err
}

// vetoError marks the error of a hook. It adds no text, because the messages that quote it already
// name the hook.
type vetoError struct{ error }

func (e vetoError) Unwrap() error { return e.error }

// askHook calls the user's hook. A panic is a veto.
func (n *Node) askHook(ctx context.Context, a Action) error {
	info := HookInfo{Phase: a.Hook, Cluster: n.cfg.Cluster, Member: n.cfg.Name, Term: a.Term, To: a.To}
	if info.Phase == HookPromote {
		info.To = info.Member
	}
	if err := n.panics.Call("the hook", func() error { return n.cfg.Hook(ctx, info) }); err != nil {
		return vetoError{err}
	}
	return nil
}

// judge classifies an error as the Result and Fault that decisions use.
func judge(o *Outcome, err error) {
	if err == nil {
		o.Result = ResultDone
		return
	}
	o.Detail = err.Error()
	o.Result = ResultFailed
	o.Fault = FaultOther
	switch {
	case errors.As(err, new(vetoError)):
		o.Result, o.Fault = ResultRefused, FaultVeto
	case errors.Is(err, drain.ErrPostponed):
		o.Result = ResultRefused
	case errors.Is(err, errNoteNotSaved):
		o.Fault = FaultNote
		return // the transaction was not sent, although the marker file may have been written
	case errors.Is(err, ErrShortPromotion), errors.Is(err, ErrLostWAL):
		o.Result, o.Fault = ResultRefused, FaultShortPromotion
	case errors.Is(err, ErrDataAtRisk):
		o.Detail = holdText(err)
		o.Result = ResultRefused
		o.Fault = FaultDataAtRisk
		o.ProblemCode = cause.Of(err)
	case errors.Is(err, dcs.ErrConflict):
		o.Fault = FaultConflict
	case errors.Is(err, dcs.ErrLeaseNotFound):
		o.Fault = FaultLeaseGone
	case errors.Is(err, ErrWouldNotStart), errors.Is(err, ErrCannotCopy):
		o.Result, o.Detail = ResultRefused, holdText(err)
	case errors.Is(err, ErrNeedsRejoin):
		o.Result, o.Fault = ResultRefused, FaultNeedsRejoin
	case errors.Is(err, dcs.ErrUnavailable), errors.Is(err, dcs.ErrDenied), errors.Is(err, dcs.ErrClosed):
		o.Fault = FaultUnavailable
	}
	if dcs.Uncertain(err) || Uncertain(err) {
		if o.Fault != FaultVeto {
			o.Result = ResultUncertain
		}
	}
}

// emergencyStop stops the server after a forced shutdown of the loop. The caller's deadline has
// passed, so each attempt gets its own timeout. That leaves time to kill the server if the first
// attempt hangs.
func (n *Node) emergencyStop() error {
	var err error
	for _, how := range [...]StopMode{StopImmediate, StopKill} {
		ctx, cancel := context.WithTimeout(context.Background(), max(time.Second, n.settings().Margin)/2)
		err = n.panics.Call(sourceEngine, func() error { return n.cfg.Engine.Stop(ctx, how) })
		cancel()
		if err == nil {
			return nil
		}
	}
	return fmt.Errorf("ha: emergency stop of %s failed: %w", n.cfg.Name, err)
}
