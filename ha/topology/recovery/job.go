// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/plan"
)

// Outcome is the state of an operation.
type Outcome string

// The outcomes.
const (
	Running   Outcome = "running"
	Done      Outcome = "done"
	Failed    Outcome = "failed"
	Cancelled Outcome = "cancelled" // no longer needed, or preempted by a more urgent operation
)

// Record describes an operation for the history.
type Record struct {
	ID        string        `json:"id"`
	Cluster   string        `json:"cluster"`
	Actor     string        `json:"actor"`
	Automatic bool          `json:"automatic,omitempty"`
	Cause     topology.Code `json:"cause,omitempty"`
	Plan      Plan          `json:"plan"` // updated with the result of the election, once that has run
	Started   time.Time     `json:"started"`
	Ended     time.Time     `json:"ended,omitzero"`
	Outcome   Outcome       `json:"outcome"`
	Error     string        `json:"error,omitempty"`
	Log       []Entry       `json:"log,omitempty"`
	// Active lists the steps that are running, with the times at which they began.
	Active []Entry `json:"active,omitempty"`
	// LeftOut lists the members that a change of primary should have attached, but could not.
	LeftOut []string `json:"left_out,omitempty"`
	// Attempts is set if the record stands for several automatic attempts that failed in a row. The
	// other fields describe the last attempt.
	Attempts int `json:"attempts,omitempty"`
}

// Entry is one line of an operation's log. It records a finished step or another event.
type Entry struct {
	At    time.Time `json:"at"`
	Text  string    `json:"text"`
	Error string    `json:"error,omitempty"`
}

// Job is an operation with everything that is needed to resume it. It can be stored as JSON.
type Job struct {
	Record
	Alias   string           `json:"alias,omitempty"`  // the cluster's alias, passed to hooks
	Problem topology.Problem `json:"problem,omitzero"` // the detected problem, passed to hooks
	Before  Cluster          `json:"before"`           // the cluster's state when the plan was made
	State   State            `json:"state"`            // the cluster's state, as the job changes it
	Cursor  Cursor           `json:"cursor"`
}

// Cursor is a job's progress. Only a [Runner] interprets it.
type Cursor struct {
	// Stage is the part of the plan that is running. Each stage runs as a separate [plan.Plan].
	Stage    string        `json:"stage,omitempty"`
	Steps    []Step        `json:"steps,omitempty"`
	Progress plan.Progress `json:"progress,omitzero"`
	Found    findings      `json:"found,omitzero"`
}

const (
	stagePrepare  = "prepare"  // the steps before the election; all steps if the plan has no election
	stagePromote  = "promote"  // the steps that the election has determined
	stageRollback = "rollback" // after a failure
)

// NewJob returns a job that executes r.Plan on cluster c. The caller fills in the other fields of
// r.
func NewJob(r Record, c Cluster) *Job {
	r.Outcome = Running
	return &Job{Record: r, Before: c, State: c.State.Clone()}
}

// Promoted reports whether the job has replaced the primary.
func (j *Job) Promoted() bool {
	return j.Plan.Request.Operation.ChangesPrimary() && j.State.Primary != j.Plan.Primary
}

// Summary returns a copy of the job's record.
func (j *Job) Summary() Record {
	r := j.Record
	r.Log, r.Plan.Risks = slices.Clone(r.Log), slices.Clone(r.Plan.Risks)
	r.Active = slices.Clone(r.Active)
	return r
}

func (j *Job) enter(stage string, steps []Step) {
	j.Cursor.Stage = stage
	j.Cursor.Steps = steps
	j.Cursor.Progress = plan.Progress{}
	j.Active = nil
}

// preparation returns the steps before the election.
func (p *Plan) preparation() []Step {
	if i := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Action == ActElect }); i >= 0 {
		return p.Steps[:i:i]
	}
	return p.Steps
}

// rollback returns the steps that undo a failed operation, as far as that is still possible.
func (j *Job) rollback() []Step {
	p := &planner{Cluster: &j.Before}
	old := j.Before.Snapshot.Member(j.Plan.Primary)
	started := func(action Action) bool {
		for i, s := range j.Plan.preparation() {
			if s.Action == action && (j.Cursor.Stage == stagePromote || j.Cursor.Progress.Steps[stepName(i, s)].State != "") {
				return true
			}
		}
		return false
	}
	// Put the old primary back in service only if it was running and it is certain that no other
	// member was promoted.
	if resumes := isPrimary(old) && j.State.Promoting == "" && !j.Promoted(); resumes {
		if started(ActStop) {
			p.add(Step{Action: ActStart, Member: old.Address, Optional: true})
		}
		var steps []Step
		for _, address := range j.State.Detached {
			steps = append(steps, Step{Action: ActFollow, Member: address, Parent: old.Address, Optional: true})
		}
		p.addAll(steps)
		if j.Plan.Request.Operation.ChangesPrimary() && j.State.ReadOnly && old.Writable {
			p.add(Step{Action: ActWritable, Member: old.Address, Optional: true})
		}
	}
	if j.Plan.Request.Operation.ChangesPrimary() {
		p.hook(AfterFailure)
	}
	return p.Steps
}
