// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/latest"
	"github.com/gausskit/gausskit/ha/internal/panics"
	"github.com/gausskit/gausskit/ha/internal/storewatch"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Admin reports the status of a cluster and submits operator requests. It needs only the
// store: it writes each request there, and the managers execute it. An Admin is stateless, so a
// program may create any number of them.
type Admin struct {
	store   dcs.Store
	cluster string
	actor   string
	keys    Keys
	policy  *Policy // of the manager that created the Admin, if any; a pointer keeps Admin comparable
}

// electionPolicy returns nil if the policy is unknown.
func (a *Admin) electionPolicy() Policy {
	if a.policy == nil {
		return nil
	}
	return *a.policy
}

// NewAdmin returns an Admin for a cluster. The actor argument names the person or program that makes
// the requests. It is stored in each record that a request writes.
func NewAdmin(store dcs.Store, cluster, actor string) *Admin {
	return &Admin{store: panics.Store(store, nil), cluster: cluster, actor: actor, keys: KeysOf(cluster)}
}

// Cluster returns the name of the cluster.
func (a *Admin) Cluster() string { return a.cluster }

// As returns an Admin for the same cluster with a different actor.
func (a *Admin) As(actor string) *Admin {
	other := *a
	other.actor = actor
	return &other
}

var (
	// ErrRefused means that the request was rejected and nothing changed. See [RefusedError].
	ErrRefused = errors.New("ha: refused")
	// ErrFailed means that the request was started but did not succeed. See [RefusedError].
	ErrFailed = errors.New("ha: failed")
	// ErrOtherWrites means that the request was rejected because a server of the other cluster
	// accepts writes. Such an error also matches ErrRefused.
	ErrOtherWrites = errors.New("ha: the other cluster accepts writes")
)

// RefusedError explains why a request was rejected or failed.
type RefusedError struct {
	Order    OrderKind
	Why      string
	Code     RefusalCode // as in [Plan]; empty if a manager rejected the request
	Failed   bool        // the request was started, but did not succeed
	Doubt    bool        // the request may have taken effect, or may take effect later
	Verdicts []Verdict   // one verdict for each member that was considered
	// Ineligible is the member whose verdict is the reason in Why, if any.
	Ineligible MemberID
	// Obstacles lists everything that blocks a take-over.
	Obstacles []Obstacle
	// OtherWrites is copied from Answer.OtherWrites. If it is true, the error matches
	// ErrOtherWrites.
	OtherWrites bool
}

// Error returns the kind of request and the reason.
func (e *RefusedError) Error() string {
	outcome := "refused"
	switch {
	case e.Doubt:
		outcome = "may have happened, or may still happen"
	case e.Failed:
		outcome = "failed"
	}
	return fmt.Sprintf("ha: %s %s: %s", cause.Operation(e.Order.String()), outcome, e.Why)
}

// Uncertain reports whether the request may have taken effect, or may take effect later. See
// [Uncertain].
func (e *RefusedError) Uncertain() bool { return e.Doubt }

// Unwrap returns ErrRefused or ErrFailed.
func (e *RefusedError) Unwrap() error {
	if e.Failed {
		return ErrFailed
	}
	return ErrRefused
}

// Is makes the error match ErrOtherWrites if e.OtherWrites is true.
func (e *RefusedError) Is(target error) bool { return e.OtherWrites && target == ErrOtherWrites }

func (a *Admin) load(ctx context.Context) (*Cluster, error) {
	s, err := a.store.Load(ctx, a.keys.State())
	if err != nil {
		return nil, fmt.Errorf("ha: cannot read records of %s: %w", a.cluster, err)
	}
	return a.keys.Decode(s)
}

// Status reads the cluster's status from the store.
func (a *Admin) Status(ctx context.Context) (ClusterStatus, error) {
	c, err := a.load(ctx)
	if err != nil {
		return ClusterStatus{}, err
	}
	space, _ := storewatch.Space(ctx, a.store)
	s := statusAt(a.cluster, c, time.Now(), a.electionPolicy())
	return s.withSilent(a.silentMembers(ctx, c)).withWarnings(spaceWarnings(space)).advised(c), nil
}

// Settings returns the cluster's settings as stored, without defaults. [ClusterStatus].Settings has
// the defaults filled in.
func (a *Admin) Settings(ctx context.Context) (Settings, error) {
	c, err := a.load(ctx)
	if err != nil {
		return Settings{}, err
	}
	return c.Settings, nil
}

// Watch sends the cluster's current status, and a new one after each change. The channel is closed
// when ctx is done. A slow receiver misses intermediate statuses, but never the latest. Nothing is
// sent while the store is unreachable.
func (a *Admin) Watch(ctx context.Context) <-chan ClusterStatus {
	out := make(chan *Cluster, 1)
	go func() {
		defer close(out)
		for s := range storewatch.Snapshots(ctx, a.store, a.keys.State()) {
			c, err := a.keys.Decode(s)
			if err != nil {
				continue // the managers report the error
			}
			latest.Send(out, c)
		}
	}()
	readings := a.withStoreWarnings(ctx, a.watchSilence(ctx, a.statuses(ctx, out)))
	return latest.Map(readings, func(r reading) ClusterStatus { return r.advised(r.records) })
}

// reading is a status that is being completed, with the records that it was derived from.
type reading struct {
	ClusterStatus
	records *Cluster
}

// AwaitPrimary waits until the cluster has a primary that reports itself writable. If ctx is done
// first, the error includes the latest [ClusterStatus.Alarms].
//
// AwaitPrimary returns at once if the records show such a primary, even one that has just failed
// and is not yet replaced. To wait for a new primary, range over [Admin.Watch] until a status is
// Writable and has a higher Term. Do the same to wait for the other members, which may not have
// joined yet: a switchover is refused while there is no other member.
func (a *Admin) AwaitPrimary(ctx context.Context) (ClusterStatus, error) {
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	last := ""
	for s := range a.Watch(watch) {
		if s.Writable {
			return s, nil
		}
		if texts := s.Alarms(); len(texts) > 0 {
			last = " (" + strings.Join(texts, "; ") + ")"
		}
	}
	return ClusterStatus{}, fmt.Errorf("ha: while waiting for a primary of %s%s: %w", a.cluster, last, context.Cause(ctx))
}

// Plan returns what a request would do now, without executing it.
func (a *Admin) Plan(ctx context.Context, o Order) (Plan, error) {
	if o.Kind == OrderForget {
		s, err := a.leftovers(ctx)
		if err != nil {
			return Plan{}, err
		}
		return forgetPlan(a.keys, s, o), nil
	}
	c, err := a.load(ctx)
	if err != nil {
		return Plan{}, err
	}
	p := MakePlan(a.cluster, c, o, a.electionPolicy())
	p.checkTime(time.Now())
	return p, nil
}

// Apply executes a plan and waits until it has finished or ctx is done. If ctx is done first, the
// request may still be executed, and the error is [Uncertain]. If the answer has an ID, the request
// was stored, and [Admin.AwaitAnswer] can wait for its result.
//
// A switchover or failover succeeds only if it promotes the plan's Target, unless that is empty.
//
// Apply returns [ErrPlanStale] if the cluster has changed since the plan was created, and a
// [*RefusedError] if the request fails or is rejected by the plan or the managers. It can also
// return an error from the store.
func (a *Admin) Apply(ctx context.Context, p Plan) (Answer, error) { return a.apply(ctx, p.bound()) }

// apply leaves the choice of the next primary to the managers, unless the request names it.
func (a *Admin) apply(ctx context.Context, p Plan) (Answer, error) {
	p.checkTime(time.Now())
	if p.Refused != "" {
		return Answer{}, &RefusedError{Order: p.Order.Kind, Why: p.Refused, Code: p.Code, Ineligible: p.Ineligible, Verdicts: p.Verdicts, Obstacles: p.Obstacles}
	}
	if p.Cluster != a.cluster {
		return Answer{}, &RefusedError{Order: p.Order.Kind, Why: fmt.Sprintf("the plan is for cluster %s, not %s", p.Cluster, a.cluster)}
	}
	if p.Order.Kind == OrderForget {
		return a.forget(ctx, p)
	}
	c, err := a.load(ctx)
	if err != nil {
		return Answer{}, err
	}
	empty := c.IdentityRev == 0 && c.SettingsRev == 0 && c.ReignRev == 0 && len(c.Members) == 0
	if empty && p.Order.Kind != OrderConfig {
		return Answer{}, &RefusedError{Order: p.Order.Kind, Why: fmt.Sprintf("the store has no cluster %q", a.cluster)}
	}
	if stateHash(c) != p.State {
		return Answer{}, fmt.Errorf("ha: cannot apply %s to %s: %w", p.Order.Kind, a.cluster, ErrPlanStale)
	}
	if p.Order.Kind == OrderRunMode && p.Order.Mode == RunNormal && c.Minority.Step != MinorityHold {
		return a.awaitNormal(ctx, c.Minority.ID)
	}
	by := Issue{ID: rand.Text(), Actor: a.actor, Wall: time.Now().UnixNano()}
	revision, err := a.commit(ctx, p.Txn(a.keys, c, by))
	if errors.Is(err, dcs.ErrConflict) {
		err = ErrPlanStale
	}
	if err != nil {
		return Answer{}, fmt.Errorf("ha: cannot apply %s to %s: %w", p.Order.Kind, a.cluster, err)
	}
	if !p.Order.At.IsZero() {
		return Answer{ID: by.ID, Code: AnswerScheduled, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
	}
	switch p.Order.Kind {
	case OrderSwitchover, OrderFailover, OrderReinit, OrderRestart, OrderTakeOver, OrderGroup, OrderPromoteCluster:
	case OrderStop, OrderStart:
		return a.awaitStopOrStart(ctx, p.Order.Kind, revision)
	case OrderFollowCluster:
		if p.atOnce(c) {
			return Answer{ID: by.ID, Code: AnswerDone, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
		}
	case OrderRunMode:
		if p.Order.Mode == RunMinority && p.addsConfirmation(c) {
			return Answer{ID: by.ID, Code: AnswerDone, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
		}
	default:
		return Answer{ID: by.ID, Code: AnswerDone, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
	}
	answer, err := a.await(ctx, p, by.ID)
	if p.Order.Kind == OrderTakeOver && ctx.Err() != nil {
		return a.withdraw(ctx, by.ID, err)
	}
	return answer, err
}

// await waits for the answer to a request.
func (a *Admin) await(ctx context.Context, p Plan, id string) (Answer, error) {
	c, err := a.waitFor(ctx, func(c *Cluster) bool { return c.answerTo(id) != nil })
	if err != nil {
		return Answer{ID: id}, err
	}
	if c == nil {
		return Answer{ID: id}, fmt.Errorf("ha: %s of %s: no response yet; the request may still be executed: %w", p.Order.Kind, a.cluster, context.Cause(ctx))
	}
	ans := p.checkGoal(c, *c.answerTo(id))
	if ans.Code == AnswerDone {
		return ans, nil
	}
	return ans, &RefusedError{
		Order: p.Order.Kind, Why: ans.Why, Failed: ans.Code == AnswerFailed || ans.Code == AnswerUncertain, Doubt: ans.Code == AnswerUncertain,
		Verdicts: p.Verdicts, OtherWrites: ans.forOtherWrites(),
	}
}

// checkGoal marks a switchover or failover as failed if the old primary has become primary again.
// The check is needed for requests without a target, which managers report as done whichever member
// is elected.
func (p *Plan) checkGoal(c *Cluster, ans Answer) Answer {
	moves := p.Order.Kind == OrderSwitchover || p.Order.Kind == OrderFailover
	newTerm := ans.Code == AnswerDone || (ans.Code == AnswerFailed && ans.Term > p.Term)
	if !moves || !newTerm || ans.Primary != p.Primary || p.Target == p.Primary {
		return ans
	}
	why := "see its manager's log"
	switch m := c.Member(p.Target); {
	case p.Target == "":
	case m == nil || !m.Alive():
		why = ReasonDead.Description()
	case m.Status.Problem != "" || m.Status.Unfit != "":
		why = cmp.Or(m.Status.Problem, m.Status.Unfit)
	case c.Reign.Former == p.Target:
		why = "its promotion failed or was vetoed by a hook; " + why
	}
	ans.Code, ans.Why = AnswerFailed, fmt.Sprintf("%s is the primary again, because %s did not take over: %s", ans.Primary, p.successor(), why)
	return ans
}

// waitFor watches the cluster's records until the done function accepts them, and returns those
// records. It returns nil if ctx ends first.
func (a *Admin) waitFor(ctx context.Context, done func(*Cluster) bool) (*Cluster, error) {
	for s := range storewatch.Snapshots(ctx, a.store, a.keys.State()) {
		c, err := a.keys.Decode(s)
		if err != nil || done(c) {
			return c, err
		}
	}
	return nil, nil
}

// replans is the maximum number of attempts when the cluster changes between planning and applying.
// Replanning is safe because the caller has not seen the plan.
const replans = 20

func (a *Admin) do(ctx context.Context, o Order) (Answer, error) {
	return a.replan(ctx, func(*Cluster) Order { return o })
}

// replan builds a request from the latest records, then plans and applies it.
func (a *Admin) replan(ctx context.Context, order func(*Cluster) Order) (Answer, error) {
	for try := 1; ; try++ {
		c, err := a.load(ctx)
		if err != nil {
			return Answer{}, err
		}
		answer, err := a.apply(ctx, MakePlan(a.cluster, c, order(c), a.electionPolicy()))
		if !errors.Is(err, ErrPlanStale) || try == replans || ctx.Err() != nil {
			return answer, err
		}
	}
}

// Switchover makes another member the primary without data loss, and waits for the result. If to is
// empty, the best candidate is chosen. It combines Plan and Apply.
func (a *Admin) Switchover(ctx context.Context, to MemberID) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderSwitchover, To: to})
}

// Failover makes another member the primary without the old primary's cooperation. If to is empty,
// the best candidate is chosen. With asynchronous replication, acknowledged writes may be lost;
// [Admin.Plan] reports the minimum loss in advance.
func (a *Admin) Failover(ctx context.Context, to MemberID) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderFailover, To: to})
}

// Pause suspends all automatic role changes until Resume is called.
func (a *Admin) Pause(ctx context.Context, reason string) error {
	_, err := a.do(ctx, Order{Kind: OrderPause, Reason: reason})
	return err
}

// Resume enables automatic role changes again.
func (a *Admin) Resume(ctx context.Context) error {
	_, err := a.do(ctx, Order{Kind: OrderResume})
	return err
}

// SetConfig changes the cluster's settings. It calls edit with the current settings, without
// defaults. If the result is invalid, the error lists all violations. Managers apply new limits
// immediately, and a new TTL from their next session. After a concurrent change, edit is called
// again. SetConfig does not wait for a higher durability: watch the primary's [MemberStatus].SyncK.
func (a *Admin) SetConfig(ctx context.Context, edit func(*Settings)) error {
	_, err := a.replan(ctx, func(c *Cluster) Order {
		next := c.Settings
		edit(&next)
		return Order{Kind: OrderConfig, Settings: &next}
	})
	return err
}
