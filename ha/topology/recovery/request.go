// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
)

// Operation is a kind of change to a cluster.
type Operation string

// The operations.
const (
	Failover   Operation = "failover"   // replace a dead primary; Request.To may name the successor
	Switchover Operation = "switchover" // replace a running primary; Request.To may name the successor
	Move       Operation = "move"       // make Request.Member follow Request.To
	Repair     Operation = "repair"     // reattach the replicas that have lost their upstream
	Fence      Operation = "fence"      // stop an extra primary (Request.Member) from acknowledging commits
	Rejoin     Operation = "rejoin"     // attach Member to Request.To or the primary without a full data copy
	Rebuild    Operation = "rebuild"    // replace Member's data with a copy of Request.To or the primary
	Start      Operation = "start"      // start Member's server
	Stop       Operation = "stop"       // stop Member's server
	Verify     Operation = "verify"     // make the replicas of an unreachable primary reconnect
	Guard      Operation = "guard"      // make the primary start read-only, in case it is replaced
)

// ChangesPrimary reports whether the operation promotes a replica.
func (o Operation) ChangesPrimary() bool { return o == Failover || o == Switchover }

// Request asks for an operation. Members are named by their addresses.
type Request struct {
	Operation Operation `json:"operation"`
	Member    string    `json:"member,omitempty"`
	To        string    `json:"to,omitempty"`
	// Force runs the operation despite risks that would otherwise cause it to be refused.
	Force  bool   `json:"force,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Action is what a step does.
type Action string

// The actions.
const (
	ActHook       Action = "hook"
	ActReconnect  Action = "reconnect"
	ActCatchUp    Action = "catch-up" // wait until Member has applied changes up to Parent's current position
	ActApply      Action = "apply"    // wait until Member has applied Position
	ActReadOnly   Action = "read-only"
	ActWritable   Action = "writable"
	ActFence      Action = "fence"
	ActFenceHost  Action = "fence-host" // fence with a hook, or by stopping the server
	ActDetach     Action = "detach"
	ActElect      Action = "elect" // choose the new primary; the result replaces all later steps
	ActPromote    Action = "promote"
	ActRestore    Action = "restore"    // restore the synchronous settings of a restarted primary
	ActSwitchover Action = "switchover" // run the database's own switchover
	ActFollow     Action = "follow"
	ActRejoin     Action = "rejoin"
	ActRebuild    Action = "rebuild"
	ActStart      Action = "start"
	ActStop       Action = "stop"
	ActDelegate   Action = "delegate" // pass the request to the cluster's own manager
	ActGuard      Action = "guard"
	ActSalvage    Action = "salvage" // apply what Member has received, despite a delay or a lock
	ActDiscard    Action = "discard" // drop what Member has received but not applied
)

// Step is one part of a plan.
type Step struct {
	Action   Action            `json:"action"`
	Member   string            `json:"member,omitempty"`
	Parent   string            `json:"parent,omitempty"`
	Position topology.Position `json:"position,omitzero"`
	Moment   Moment            `json:"moment,omitempty"` // which hooks to run, for a hook step
	Text     string            `json:"text"`
	Optional bool              `json:"optional,omitempty"` // the plan continues even if this step fails
	Together bool              `json:"together,omitempty"` // the step runs concurrently with the previous step
	Copy     bool              `json:"copy,omitempty"`     // a rejoin may fall back to a rebuild
}

// Verdict says why a replica was or was not chosen as the new primary.
type Verdict struct {
	Member string `json:"member"`
	Reason string `json:"reason"`
}

// Plan is what a request would do. The steps after [ActElect] are only a prediction, based on the
// last poll.
type Plan struct {
	Request  Request   `json:"request"`
	Primary  string    `json:"primary,omitempty"` // the primary before the operation
	Target   string    `json:"target,omitempty"`  // the new primary, or the member's new upstream
	Steps    []Step    `json:"steps,omitempty"`
	Verdicts []Verdict `json:"verdicts,omitempty"`
	// NoLoss reports that every acknowledged commit is proven to survive.
	NoLoss bool     `json:"no_loss"`
	Risks  []string `json:"risks,omitempty"`
	// Alternatives are candidates that rank as high as Target. A failover promotes one of them instead
	// if it turns out to have received more.
	Alternatives []string `json:"alternatives,omitempty"`
	// CommitsBlocked reports that too few synchronous replicas will follow the new primary.
	CommitsBlocked bool `json:"commits_blocked,omitempty"`
	// Unfenced reports that the old primary would acknowledge writes after a restart.
	Unfenced bool `json:"unfenced,omitempty"`
	// Doubts lists what may still block or delay a failover, depending on the moment of the failure.
	// Only [Cluster.Rehearse] sets it.
	Doubts []string `json:"doubts,omitempty"`
	// Notes are side effects and assumptions that need no decision.
	Notes []string `json:"notes,omitempty"`
	// Refusal is the reason why the request cannot run now. It is empty if the request can run.
	Refusal string `json:"refusal,omitempty"`
	// Forcible reports that Force would overrule the refusal.
	Forcible bool `json:"forcible,omitempty"`
	// State is a fingerprint of the steps and the risks. It is used to verify that the plan has not
	// changed since the operator confirmed it.
	State string `json:"state,omitempty"`
}

// Plan returns what a request would do to the cluster. It changes nothing.
func (c *Cluster) Plan(r Request) Plan {
	p := &planner{Cluster: c, Plan: Plan{Request: r, Primary: c.State.Primary}}
	if p.resolve() && p.unmanaged() {
		p.dispatch()
	}
	return p.finish()
}

// planner builds one plan.
type planner struct {
	*Cluster
	Plan
	impossible bool // Force cannot override the refusal
}

func (p *planner) dispatch() {
	operations := map[Operation]func(){
		Failover: p.failover, Switchover: p.switchover, Verify: p.verify, Repair: p.repair, Move: p.move,
		Fence: p.fence, Rejoin: p.rejoin, Rebuild: p.rejoin, Start: p.start, Stop: p.stop,
		Suspend: p.manual, Resume: p.manual, SetReadOnly: p.manual, SetWritable: p.manual,
		Guard: p.guard,
	}
	if build := operations[p.Request.Operation]; build != nil {
		build()
		return
	}
	p.refuse("%q is not a known operation", p.Request.Operation)
}

// resolve replaces aliases in the request with the members' addresses.
func (p *planner) resolve() bool {
	r := &p.Request
	for _, address := range []*string{&r.Member, &r.To} {
		if m := p.Snapshot.Member(*address); m != nil {
			*address = m.Address
		} else if *address != "" {
			p.refuse("%s is not a member; the members are %s", *address, list(addresses(p.where(func(*topology.Member) bool { return true }))))
		}
	}
	if r.Member == "" && slices.Contains([]Operation{Move, Fence, Rejoin, Rebuild, Start, Stop}, r.Operation) {
		p.refuse("%s needs a member", r.Operation)
	}
	return !p.impossible
}

// unmanaged refuses the request and returns false if it would change servers that another program,
// or the database itself, controls.
func (p *planner) unmanaged() bool {
	if manager := p.Snapshot.Manager; manager != "" {
		leftovers := ""
		if manager == topology.Patroni {
			leftovers = ", or, if Patroni has been removed, rename postgresql.base.conf on every member and update the include line in postgresql.conf"
		}
		p.refuse("the cluster is managed by %s; use that manager's commands%s", manager, leftovers)
	}
	for _, m := range p.where(func(m *topology.Member) bool { return m.Group != nil }) {
		if p.Request.Operation.ChangesPrimary() || p.Request.Member == m.Address {
			p.refuse("%s belongs to a %s group, which chooses its own primary", m.Address, m.Group.Kind)
		}
	}
	return !p.impossible
}

func (p *planner) finish() Plan {
	if p.Refusal != "" {
		p.Steps = nil
		p.NoLoss = false
		p.Forcible = !p.impossible
		p.Alternatives = nil
		p.CommitsBlocked = false
		p.Unfenced = false
		p.Notes = nil
		return p.Plan
	}
	sum := sha256.New()
	fmt.Fprintln(sum, p.Request.Operation, p.Plan.Primary, p.Target, p.NoLoss, len(p.Risks))
	for _, s := range p.Steps {
		fmt.Fprintln(sum, s.Action, s.Member, s.Parent)
	}
	p.Plan.State = hex.EncodeToString(sum.Sum(nil)[:8])
	return p.Plan
}

// refuse rejects the request even if it is forced. If called more than once, it keeps the first
// reason.
func (p *planner) refuse(format string, args ...any) {
	if !p.impossible {
		p.Refusal, p.impossible = fmt.Sprintf(format, args...), true
	}
}

// object raises an objection to the request. A normal request is rejected; for a forced request,
// the objection is listed as a risk.
func (p *planner) object(format string, args ...any) {
	if p.Request.Force {
		p.risk(format, args...)
	} else if p.Refusal == "" {
		p.Refusal = fmt.Sprintf(format, args...)
	}
}

func (p *planner) risk(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(p.Risks, text) {
		p.Risks = append(p.Risks, text)
	}
}

func (p *planner) note(format string, args ...any) {
	p.Notes = with(p.Notes, fmt.Sprintf(format, args...))
}

// need refuses the request if the driver cannot perform an operation on a member.
func (p *planner) need(op topology.Operation, m *topology.Member) {
	if !p.supports(op, m) {
		p.refuse("the %s driver cannot %s %s as currently configured; operations that run a program on the host need ssh", p.Snapshot.Kind, op, m.Address)
	}
}

func (p *planner) add(s Step) {
	s.Text = s.describe()
	p.Steps = append(p.Steps, s)
}

// addAll adds steps that run concurrently.
func (p *planner) addAll(steps []Step) {
	for i, s := range steps {
		s.Together = i > 0
		p.add(s)
	}
}

func (p *planner) hook(moment Moment) {
	if slices.Contains(p.Policy.Hooks, moment) {
		p.add(Step{Action: ActHook, Moment: moment, Optional: !moment.vetoes()})
	}
}

func (s Step) describe() string {
	texts := map[Action]string{
		ActHook:       "run the " + string(s.Moment) + " hooks",
		ActReconnect:  "check whether MEMBER can reconnect to PARENT",
		ActCatchUp:    "wait until MEMBER has caught up with PARENT",
		ActApply:      "wait until MEMBER has applied what PARENT has received",
		ActReadOnly:   "reject new writes on MEMBER",
		ActWritable:   "allow writes on MEMBER",
		ActFence:      "fence MEMBER, so that it acknowledges no commit",
		ActFenceHost:  "fence MEMBER with the fence hooks, or else stop its server",
		ActDetach:     "detach MEMBER from PARENT and read its final position",
		ActElect:      "choose the new primary by the final positions",
		ActPromote:    "promote MEMBER",
		ActRestore:    "restore the synchronous replication of MEMBER",
		ActSwitchover: "exchange the roles of PARENT and MEMBER",
		ActFollow:     "make MEMBER follow PARENT",
		ActRejoin:     "rejoin MEMBER as a replica of PARENT",
		ActRebuild:    "replace the data of MEMBER with a copy of PARENT",
		ActStart:      "start MEMBER",
		ActSuspend:    "stop replication on MEMBER",
		ActResume:     "start replication on MEMBER",
		ActStop:       "stop MEMBER",
		ActGuard:      "make MEMBER start read-only from now on",
		ActSalvage:    "make MEMBER apply what it has received, despite a delay or a client's lock",
		ActDiscard:    "discard the relay log of MEMBER, which it can fetch again except for unacknowledged commits",
	}
	text := strings.NewReplacer("MEMBER", s.Member, "PARENT", s.Parent).Replace(texts[s.Action])
	if s.Copy {
		text += ", with a new copy if necessary"
	}
	return text
}

func addresses(members []*topology.Member) []string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.Address
	}
	return names
}

func list(names []string) string { return strings.Join(names, ", ") }
