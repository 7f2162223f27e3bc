// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Admin shows the status of a cluster and gives it orders. It needs the store only:
// orders are written there, and the managers carry them out. It holds no state, so a
// program may make any number of them.
type Admin struct {
	store   dcs.Store
	cluster string
	actor   string
	keys    Keys
}

// NewAdmin returns the admin of a cluster. The actor is written into each
// record that an order leaves: a person's or a program's name.
func NewAdmin(store dcs.Store, cluster, actor string) *Admin {
	return &Admin{store: store, cluster: cluster, actor: actor, keys: KeysOf(cluster)}
}

// Cluster is the name of the admin's cluster.
func (a *Admin) Cluster() string { return a.cluster }

// As returns the admin of the same cluster whose orders are somebody else's.
func (a *Admin) As(actor string) *Admin { return NewAdmin(a.store, a.cluster, actor) }

var (
	// ErrRefused: the order was not carried out, and nothing was changed. See [RefusedError].
	ErrRefused = errors.New("ha: refused")
	// ErrFailed: the order was begun and did not succeed. See [RefusedError].
	ErrFailed = errors.New("ha: failed")
	// ErrOtherWrites: the order was refused because a server of the other of two clusters
	// accepts writes. Such an error matches ErrRefused, too.
	ErrOtherWrites = errors.New("ha: the other cluster accepts writes")
)

// RefusedError says why an order was not carried out.
type RefusedError struct {
	Order    OrderKind
	Why      string
	Failed   bool      // it was begun
	Doubt    bool      // it may have happened, or may still happen
	Verdicts []Verdict // one reason for each member that was considered, if any was
	// Obstacles are all that is in the way of a take-over.
	Obstacles []Obstacle
	// OtherWrites is Answer.OtherWrites, for ErrOtherWrites.
	OtherWrites bool
}

// Error names the order and the reason.
func (e *RefusedError) Error() string {
	switch {
	case e.Doubt:
		return fmt.Sprintf("ha: %s may have happened, or may still happen: %s", e.Order, e.Why)
	case e.Failed:
		return fmt.Sprintf("ha: %s failed: %s", e.Order, e.Why)
	}
	return fmt.Sprintf("ha: %s refused: %s", e.Order, e.Why)
}

// Uncertain gives Doubt, for [Uncertain].
func (e *RefusedError) Uncertain() bool { return e.Doubt }

// Unwrap gives ErrRefused or ErrFailed.
func (e *RefusedError) Unwrap() error {
	if e.Failed {
		return ErrFailed
	}
	return ErrRefused
}

// Is matches ErrOtherWrites.
func (e *RefusedError) Is(target error) bool { return e.OtherWrites && target == ErrOtherWrites }

// ClusterStatus is the whole cluster as its records show it.
type ClusterStatus struct {
	Cluster  string       `json:"cluster"`
	Revision dcs.Revision `json:"revision"`
	Primary  MemberID     `json:"primary,omitempty"` // holder of the grant
	Term     Term         `json:"term"`              // newest
	Writable bool         `json:"writable"`          // the holder says that its server accepts writes
	Reign    Reign        `json:"reign"`
	Rules    []SyncRule   `json:"rules,omitempty"` // synchronous sets that an election must honour
	// Degraded says that the primary's writes are confirmed by fewer standbys
	// than the settings ask for; nil when they are not. See [Durability].Degrade.
	Degraded *Degradation `json:"degraded,omitempty"`
	Pause    *Pause       `json:"pause,omitempty"`
	Request  *Request     `json:"request,omitempty"` // under way
	// Scheduled is a switchover that waits for its time.
	Scheduled *Request `json:"scheduled,omitempty"`
	// Failovers are the newest, oldest first; see Settings.FailoverLimit.
	Failovers []Failover `json:"failovers,omitempty"`
	// NeedsApproval: an automatic failover waits for Admin.Approve.
	NeedsApproval bool           `json:"needsApproval,omitempty"`
	Settings      Settings       `json:"settings"` // defaults filled in
	Bound         Bound          `json:"bound"`
	Members       []MemberReport `json:"members"`
	// SystemID names the cluster's database; empty before there is one.
	SystemID string `json:"systemId,omitempty"`
	// Missing is set when no member that lives has that database.
	Missing *MissingData `json:"missing,omitempty"`
	// Shadow is what managers in shadow mode have seen, before a take-over or now;
	// nil when there were none. Primary and Writable are those of the records:
	// while the managers look only, look here.
	Shadow *ShadowReport `json:"shadow,omitempty"`
	// Group is what the database's group has elected, with ArbitrationDCF; else nil.
	Group *GroupReport `json:"group,omitempty"`
	// Source is the cluster that this one follows, as its standby cluster; else
	// nil. Primary is the main standby then.
	Source *SourceReport `json:"source,omitempty"`
	// ByPledges says that the primary's lease has run out, and that it goes on because
	// all other members have pledged not to become primary; see Settings.FailSafe. Only
	// managers know ([Node.Cluster]): the store does not.
	ByPledges bool `json:"byPledges,omitempty"`
	// NotFailSafe is why the primary could not go on like that, although the settings ask
	// for it.
	NotFailSafe string `json:"notFailSafe,omitempty"`
	// Partner is the cluster that could take the place of this one; nil for none on
	// record, and in a standby cluster.
	Partner *PartnerReport `json:"partner,omitempty"`
	// Warnings come from the reader of the records and not from a member, for example
	// that the store is full. They are listed among the alarms.
	Warnings Warnings `json:"warnings,omitzero"`
}

// Degradation is how far a cluster's durability is below what its settings ask.
type Degradation struct {
	K     int       `json:"k"`     // standbys that confirm a write; 0 is asynchronous
	Want  int       `json:"want"`  // what the settings ask for
	Since time.Time `json:"since"` // by the primary's clock
}

// MemberReport is one member in a [ClusterStatus].
type MemberReport struct {
	Name  MemberID `json:"name"`
	Alive bool     `json:"alive"` // its manager is running
	// Status is what its manager says. When none lives it has what the member is and how
	// far its data went, in state stopped: what its server does nobody tells then.
	Status MemberStatus `json:"status"`
	Lag    Bytes        `json:"lag"` // behind the primary's last word
	// LagTime is Status.LagTime.
	LagTime Duration `json:"lagTime,omitempty"`
	// Guard says whether a watchdog, as package ha/guard has it, ends the member's
	// server when its manager cannot: [GuardArmed], or [GuardOff] while it need not.
	// Absent when the member has none.
	Guard GuardState `json:"guard,omitempty"`
	// Role is unknown when the manager is not running. Else it is Status.Role, but for a standby whose upstream is a standby itself:
	// that is a cascade standby, which no server knows of itself.
	Role Role `json:"role"`
	// Against is what keeps a member from taking over from the primary at this
	// moment; 0 for nothing, and where the database elects.
	Against Reason       `json:"against,omitempty"`
	Order   *MemberOrder `json:"order,omitempty"` // under way
	// Downtime is set while somebody works on the member.
	Downtime *Downtime `json:"downtime,omitempty"`
	// Former marks a member that was primary in an earlier term and is not a standby yet.
	// It cannot commit, and its Role is unknown.
	Former bool `json:"former,omitempty"`
	// Stale says that Status is known to be out of date although the manager's lease has
	// not expired: the member was replaced as primary, its standbys have lost contact with
	// it, or it has stopped renewing its lease.
	Stale bool `json:"stale,omitempty"`
	// SilentSince is the last renewal of a lease that is overdue, by the reader's clock.
	// Admin.Status and Admin.Watch set it if the store is a dcs.LeaseAger.
	SilentSince time.Time `json:"silentSince,omitzero"`
}

func (a *Admin) load(ctx context.Context) (*Cluster, error) {
	s, err := a.store.Load(ctx, a.keys.State())
	if err != nil {
		return nil, fmt.Errorf("ha: read records of %s: %w", a.cluster, err)
	}
	return a.keys.Decode(s)
}

// Status reads the cluster's records.
func (a *Admin) Status(ctx context.Context) (ClusterStatus, error) {
	c, err := a.load(ctx)
	if err != nil {
		return ClusterStatus{}, err
	}
	space, _ := spaceOf(ctx, a.store)
	return StatusOf(a.cluster, c).withSilent(a.silentMembers(ctx, c)).withWarnings(spaceWarnings(space)), nil
}

// StatusOf is what the records of a cluster say, for people and programs. It is pure.
func StatusOf(name string, c *Cluster) ClusterStatus {
	s := ClusterStatus{
		Cluster: name, Revision: c.Revision, Primary: c.Grant.Holder, Term: c.Reign.Term,
		Reign: c.Reign, Rules: c.Rules, Settings: c.Settings.WithDefaults(), Bound: c.Settings.Bound(),
		SystemID: c.Identity.SystemID, Missing: missingData(c),
	}
	if s.Reign.Barrier = ""; c.GrantRev != 0 && c.Reign.Promoted && c.Reign.FailSafe == nil {
		_, s.NotFailSafe = c.successors()
	}
	if c.Paused() {
		s.Pause = &c.Pause
	}
	if c.RequestRev != 0 {
		s.Request = &c.Request
	}
	if c.ScheduledRev != 0 {
		s.Scheduled = &c.Scheduled
	}
	s.Failovers, s.NeedsApproval = c.Failovers, awaitsApproval(c)
	s.Shadow, s.Group, s.Source, s.Partner = shadowReport(c), groupReport(c), sourceReport(c), partnerReport(c)
	last, view := lastKnown(c), observedByStatus(c)
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == s.Primary {
			s.Writable = m.Alive() && m.Status.Writable
			if m.Alive() && m.Status.Degraded {
				s.Degraded = &Degradation{K: m.Status.SyncK, Want: s.Settings.Durability.K, Since: time.Unix(0, m.Status.DegradedSince)}
			}
		}
		s.Members = append(s.Members, m.report(c, &view, last))
	}
	return s
}

// Settings are the cluster's settings as they were given: what is left out has its
// default. [ClusterStatus].Settings has them filled in.
func (a *Admin) Settings(ctx context.Context) (Settings, error) {
	c, err := a.load(ctx)
	if err != nil {
		return Settings{}, err
	}
	return c.Settings, nil
}

// Watch delivers the cluster's status, first as it is and then after changes,
// until ctx ends; then the channel is closed. A slow receiver misses statuses
// in between, never the last one. While the store cannot be reached nothing
// is delivered.
func (a *Admin) Watch(ctx context.Context) <-chan ClusterStatus {
	out := make(chan ClusterStatus, 1)
	go func() {
		defer close(out)
		for s := range a.snapshots(ctx) {
			c, err := a.keys.Decode(s)
			if err != nil {
				continue // the managers complain about it
			}
			select {
			case <-out:
			default:
			}
			out <- StatusOf(a.cluster, c)
		}
	}()
	return a.withStoreWarnings(ctx, a.watchSilence(ctx, out))
}

// snapshots are the records as they are and after each change, until ctx ends; also when the
// store was restored from a backup, which ends its watches.
func (a *Admin) snapshots(ctx context.Context) iter.Seq[dcs.Snapshot] {
	return func(yield func(dcs.Snapshot) bool) {
		watch := func() (again bool) {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			for u := range a.store.Watch(ctx, a.keys.State()) {
				if errors.Is(u.Err, dcs.ErrWentBack) {
					return true
				}
				if u.Err == nil && !yield(u.Snapshot) {
					break
				}
			}
			return false
		}
		for watch() {
		}
	}
}

// AwaitPrimary waits until the cluster has a primary that says it is writable,
// or ctx ends. The error then quotes what [ClusterStatus.Alarms] said last.
func (a *Admin) AwaitPrimary(ctx context.Context) (ClusterStatus, error) {
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	last := ""
	for s := range a.Watch(watch) {
		if s.Writable {
			return s, nil
		}
		if alarms := s.Alarms(); len(alarms) > 0 {
			last = " (" + strings.Join(alarms, "; ") + ")"
		}
	}
	return ClusterStatus{}, fmt.Errorf("ha: wait for a primary of %s%s: %w", a.cluster, last, context.Cause(ctx))
}

// Plan works out what an order would do now, without doing it.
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
	p := MakePlan(a.cluster, c, o, nil)
	p.checkTime(time.Now())
	return p, nil
}

// Apply carries out a plan and waits until that is done, or ctx ends. When
// ctx ends first the order may still be carried out; the error then says so
// ([Uncertain]), and an answer with an ID says that the order is on record:
// [Admin.AwaitAnswer] waits for what comes of it.
//
// Errors: [ErrPlanStale] when the cluster has changed since the plan was made,
// a [*RefusedError] when the plan or the managers refuse, or when it failed, and
// the store's errors.
func (a *Admin) Apply(ctx context.Context, p Plan) (Answer, error) {
	p.checkTime(time.Now())
	if p.Refused != "" {
		return Answer{}, &RefusedError{Order: p.Order.Kind, Why: p.Refused, Verdicts: p.Verdicts, Obstacles: p.Obstacles}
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
	if p.Order.Kind != OrderConfig && c.IdentityRev == 0 && c.SettingsRev == 0 && c.ReignRev == 0 && len(c.Members) == 0 {
		return Answer{}, &RefusedError{Order: p.Order.Kind, Why: fmt.Sprintf("the store has no cluster %q", a.cluster)}
	}
	if stateHash(c) != p.State {
		return Answer{}, fmt.Errorf("ha: apply %s to %s: %w", p.Order.Kind, a.cluster, ErrPlanStale)
	}
	if p.Order.Kind == OrderRunMode && p.Order.Mode == RunNormal && c.Minority.Step != MinorityHold {
		return a.awaitNormal(ctx, c.Minority.ID)
	}
	by := Issue{ID: rand.Text(), Actor: a.actor, Wall: time.Now().UnixNano()}
	if _, err := a.commit(ctx, p.Txn(a.keys, c, by)); err != nil {
		if errors.Is(err, dcs.ErrConflict) {
			return Answer{}, fmt.Errorf("ha: apply %s to %s: %w", p.Order.Kind, a.cluster, ErrPlanStale)
		}
		return Answer{}, fmt.Errorf("ha: apply %s to %s: %w", p.Order.Kind, a.cluster, err)
	}
	if !p.Order.At.IsZero() {
		return Answer{ID: by.ID, Code: AnswerScheduled, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
	}
	switch p.Order.Kind {
	case OrderSwitchover, OrderFailover, OrderReinit, OrderRestart, OrderTakeOver, OrderGroup, OrderPromoteCluster:
	case OrderFollowCluster:
		if p.atOnce(c) {
			return Answer{ID: by.ID, Code: AnswerDone, Term: c.Reign.Term, Primary: c.Grant.Holder}, nil
		}
	case OrderRunMode:
		if p.Order.Mode == RunMinority && p.addsWord(c) {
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
		return Answer{ID: id}, fmt.Errorf("ha: %s of %s: no answer yet; it may still be carried out: %w", p.Order.Kind, a.cluster, context.Cause(ctx))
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

// checkGoal turns the answer to a switchover or failover into a failure if the old primary leads
// again. For a request that names no target, managers report any new term as done.
func (p *Plan) checkGoal(c *Cluster, ans Answer) Answer {
	moves := p.Order.Kind == OrderSwitchover || p.Order.Kind == OrderFailover
	if !moves || ans.Code != AnswerDone || ans.Primary != p.Primary || p.Target == p.Primary {
		return ans
	}
	why := "see its manager's log"
	if m := c.Member(p.Target); m == nil || !m.Alive() {
		why = "its manager is not running"
	} else if problem := cmp.Or(m.Status.Problem, m.Status.Unfit); problem != "" {
		why = problem
	}
	ans.Code, ans.Why = AnswerFailed, fmt.Sprintf("%s is the primary again, because %s did not take over: %s", ans.Primary, p.Target, why)
	return ans
}

// waitFor returns the first records for which done holds, and nil when ctx ends before.
func (a *Admin) waitFor(ctx context.Context, done func(*Cluster) bool) (*Cluster, error) {
	for s := range a.snapshots(ctx) {
		c, err := a.keys.Decode(s)
		if err != nil || done(c) {
			return c, err
		}
	}
	return nil, nil
}

// replans is how often an order is planned anew when the cluster changes
// between plan and apply. Whoever has not seen the plan does not insist on it.
const replans = 20

func (a *Admin) do(ctx context.Context, o Order) (Answer, error) {
	return a.replan(ctx, func(*Cluster) Order { return o })
}

// replan plans and applies what order says of the newest records.
func (a *Admin) replan(ctx context.Context, order func(*Cluster) Order) (Answer, error) {
	for try := 1; ; try++ {
		c, err := a.load(ctx)
		if err != nil {
			return Answer{}, err
		}
		answer, err := a.Apply(ctx, MakePlan(a.cluster, c, order(c), nil))
		if !errors.Is(err, ErrPlanStale) || try == replans || ctx.Err() != nil {
			return answer, err
		}
	}
}

// Switchover makes another member the primary without losing anything, and
// returns when it is. Empty for the best one. It is Plan and Apply in one.
func (a *Admin) Switchover(ctx context.Context, to MemberID) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderSwitchover, To: to})
}

// Failover makes another member the primary without the old one's help.
// Empty for the best one. With asynchronous replication acknowledged writes
// may be lost; the plan of the same order says how many at least.
func (a *Admin) Failover(ctx context.Context, to MemberID) (Answer, error) {
	return a.do(ctx, Order{Kind: OrderFailover, To: to})
}

// Pause stops all automatic changes of roles until Resume.
func (a *Admin) Pause(ctx context.Context, reason string) error {
	_, err := a.do(ctx, Order{Kind: OrderPause, Reason: reason})
	return err
}

// Resume allows automatic changes of roles again.
func (a *Admin) Resume(ctx context.Context) error {
	_, err := a.do(ctx, Order{Kind: OrderResume})
	return err
}

// SetConfig changes the cluster's settings: edit gets the ones in force,
// without defaults filled in, and changes them. All violations of the result
// are in the error. Managers take new limits at once; a new TTL counts from a
// manager's next session. When somebody else changes something meanwhile, edit is
// called again with what is in force then.
func (a *Admin) SetConfig(ctx context.Context, edit func(*Settings)) error {
	_, err := a.replan(ctx, func(c *Cluster) Order {
		next := c.Settings
		edit(&next)
		return Order{Kind: OrderConfig, Settings: &next}
	})
	return err
}
