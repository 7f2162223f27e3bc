// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Request describes a change of the cluster's values.
type Request struct {
	// Edit modifies a copy of the latest values; its Parameters map is never nil. Edit may be nil.
	Edit func(*Set) error
	// Undo, if not 0, restores the values from before the change with this ID. It applies before Edit.
	Undo int
	// Restart also restarts the servers that need it, including the primary. A request that changes no
	// value continues an interrupted rolling restart.
	Restart bool
	Reason  string
}

// Plan describes what a [Request] would do.
type Plan struct {
	Cluster string `json:"cluster"`
	Version int64  `json:"version"` // version of the record that the plan is based on
	After   Set    `json:"after"`
	Reason  string `json:"reason,omitempty"`
	Restart bool   `json:"restart,omitempty"` // copied from the request
	// Diff lists the differences from the values that all members have; see [Diff].
	Diff    []string               `json:"diff,omitempty"`
	Reviews map[ha.MemberID]Review `json:"reviews,omitempty"`
	// First is the member that tries the change. It is empty if the change needs no restart.
	First ha.MemberID `json:"first,omitempty"`
	// Meanwhile holds the values of the other members until First has restarted: After, without the
	// changes that need the restart. If it is nil, those members keep their values.
	Meanwhile *Set `json:"meanwhile,omitempty"`
	// Order lists the expected restarts. A member can appear twice; see [ha.ClusterStatus.RestartOrder].
	Order   []ha.MemberID `json:"order,omitempty"`
	Steps   []string      `json:"steps,omitempty"`
	Risks   []string      `json:"risks,omitempty"`
	Refused string        `json:"refused,omitempty"` // why the plan cannot be applied
}

// Err returns a [*ha.RefusedError] if the plan is refused, and nil otherwise.
func (p *Plan) Err() error {
	if p.Refused == "" {
		return nil
	}
	return &ha.RefusedError{Order: ha.OrderConfig, Why: p.Refused}
}

// participants returns the members that must validate and apply a change. A member that is copying
// the database catches up later, like a member that is down.
func participants(s *ha.ClusterStatus) (names []ha.MemberID) {
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && m.Status.State != ha.StateRebuilding {
			names = append(names, m.Name)
		}
	}
	return names
}

func join(members []ha.MemberID) string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = string(m)
	}
	return strings.Join(names, ", ")
}

// complete fills in the rest of a plan from the members' reviews. It is pure.
func (p *Plan) complete(r *Record, s *ha.ClusterStatus) {
	p.Refused = p.objections(s)
	if p.Refused != "" {
		return
	}
	p.Diff = Diff(r.Current, p.After)
	if len(p.Diff) == 0 {
		p.Diff = Diff(r.Latest(), p.After) // the request withdraws a trial
	}
	p.First = p.chooseFirst(s)
	p.Order = p.restartOrder(r, s)
	if slices.Index(p.Order, s.Primary) == 0 && len(p.Reviews[s.Primary].Restart) > 0 {
		p.First = s.Primary // a standby cannot try a lower limit before the primary has it
	}
	if len(p.Diff) == 0 && (!p.Restart || len(p.Order) == 0) {
		p.Refused = "the cluster already has these parameters and rules"
		return
	}
	step := func(format string, args ...any) { p.Steps = append(p.Steps, fmt.Sprintf(format, args...)) }
	waits := "the change waits"
	switch {
	case p.First != "" && p.Meanwhile != nil:
		waits = "that part waits"
		step("all members apply %s at once, with a reload", strings.Join(changedKeys(r.Current, *p.Meanwhile), ", "))
		step("%s receives the rest first; a restart is needed for %s", p.First, strings.Join(p.Reviews[p.First].Restart, ", "))
		step("if the server of %s does not start, that part is rolled back; otherwise all members receive it", p.First)
	case p.First != "":
		step("%s receives the change first; a restart is needed for %s", p.First, strings.Join(p.Reviews[p.First].Restart, ", "))
		step("if the server of %s does not start, the change is rolled back; otherwise all members receive it", p.First)
	case len(p.Diff) > 0:
		step("all members apply the change with a reload, which interrupts no session")
	}
	if p.Restart && len(p.Order) > 0 {
		step("restart the servers one at a time: %s", join(p.Order))
	} else if p.First != "" {
		step("%s until you run gausskit edit-config --restart, which restarts in this order: %s", waits, join(p.Order))
	}
	p.addRisks(r, s)
}

// withoutRestarts returns After with the current values of the parameters that need a restart.
func (p *Plan) withoutRestarts(current Set) Set {
	s := p.After.clone()
	for _, review := range p.Reviews {
		for _, name := range review.Restart {
			if value, set := current.Parameters[name]; set {
				s.Parameters[name] = value
			} else {
				delete(s.Parameters, name)
			}
		}
	}
	return s
}

// objections returns the members' reasons to reject the change, with each reason listed once.
func (p *Plan) objections(s *ha.ClusterStatus) string {
	members := participants(s)
	if len(members) == 0 {
		return "no member is running, so the values cannot be validated"
	}
	by := map[string][]ha.MemberID{}
	for _, m := range members {
		review, answered := p.Reviews[m]
		if !answered {
			review.Problems = []string{"the manager did not answer; if it runs an older release of gausskit, upgrade it first"}
		}
		for _, problem := range review.Problems {
			by[problem] = append(by[problem], m)
		}
	}
	var lines []string
	for _, problem := range slices.Sorted(maps.Keys(by)) {
		lines = append(lines, join(by[problem])+": "+problem)
	}
	for _, name := range []string{"max_wal_senders", "max_replication_slots"} {
		if n, err := strconv.Atoi(p.After.Parameters[name]); err == nil && n < len(s.Members) {
			lines = append(lines, fmt.Sprintf("%s = %d is too low: the standbys and one base backup need %d", name, n, len(s.Members)))
		}
	}
	return strings.Join(lines, "\n")
}

// chooseFirst picks the member for a trial. It prefers a streaming standby, then the primary, and
// then the member on which the most parameters need a restart.
func (p *Plan) chooseFirst(s *ha.ClusterStatus) ha.MemberID {
	candidates := slices.DeleteFunc(participants(s), func(m ha.MemberID) bool { return len(p.Reviews[m].Restart) == 0 })
	if len(candidates) == 0 {
		return ""
	}
	rank := func(name ha.MemberID) int {
		switch m := memberIn(s, name); {
		case !m.Status.Running || m.Downtime != nil:
			return 2
		case name == s.Primary:
			return 1
		case !m.Status.Streaming: // it may be crashing for another reason
			return 2
		}
		return 0
	}
	return slices.MinFunc(candidates, func(a, b ha.MemberID) int {
		return cmp.Or(rank(a)-rank(b), len(p.Reviews[b].Restart)-len(p.Reviews[a].Restart))
	})
}

// restartOrder predicts the restarts from the status that the members will report after the change.
func (p *Plan) restartOrder(r *Record, s *ha.ClusterStatus) []ha.MemberID {
	after := ha.ClusterStatus{Primary: s.Primary, Members: slices.Clone(s.Members)}
	var order []ha.MemberID
	for i := range after.Members {
		name, m := after.Members[i].Name, &after.Members[i].Status
		if r.isTrying(name) { // this change replaces the trial
			m.PendingRestart, m.Configured = false, ha.Capacity{}
		}
		m.Configured = cmp.Or(m.Configured, m.Capacity)
		raised := m.Capacity // a standby keeps its higher limits until the primary has lowered them
		for _, parameter := range p.Reviews[name].Restart {
			now, next := limit(&raised, parameter), limit(&m.Configured, parameter)
			if n, err := strconv.Atoi(cmp.Or(p.After.Parameters[parameter], defaultLimits[parameter])); err == nil && now != nil {
				*now, *next = max(*now, n), n
				m.PendingRestart = m.PendingRestart || name == s.Primary || raised != m.Capacity
			} else {
				m.PendingRestart = true
			}
		}
		if name == p.First && m.PendingRestart {
			order = append(order, name)
			m.PendingRestart = false
			m.Capacity = raised
		}
	}
	return append(order, after.RestartOrder()...)
}

// defaultLimits holds the values that a PostgreSQL server usually returns to when a limit is removed.
var defaultLimits = map[string]string{ // read-only
	"max_connections": "100", "max_worker_processes": "8", "max_wal_senders": "10", "max_prepared_transactions": "0", "max_locks_per_transaction": "64",
}

// limit returns the field that holds a parameter, or nil if the parameter has no bearing on the order
// of restarts. openGauss reports only the number of locks.
func limit(c *ha.Capacity, parameter string) *int {
	if parameter == "max_locks_per_transaction" && c.Locks != 0 {
		return &c.Locks
	}
	if c.Connections == 0 {
		return nil
	}
	return map[string]*int{
		"max_connections": &c.Connections, "max_worker_processes": &c.Workers, "max_wal_senders": &c.Senders, "max_prepared_transactions": &c.Prepared,
	}[parameter]
}

func (p *Plan) addRisks(r *Record, s *ha.ClusterStatus) {
	risk := func(applies bool, format string, args ...any) {
		if applies {
			p.Risks = append(p.Risks, fmt.Sprintf(format, args...))
		}
	}
	risk(s.Pause != nil && s.Pause.Stopped, "the cluster is stopped, so this command may not finish until you run gausskit start")
	streaming, hiddenOn := 0, map[string][]ha.MemberID{}
	for i := range s.Members {
		m := &s.Members[i]
		review, answered := p.Reviews[m.Name]
		risk(!answered, "%s is down or copying the database; it validates and applies the values when it is back", m.Name)
		risk(len(review.Overridden) > 0, "%s keeps its own value of %s, from its member file or ALTER SYSTEM", m.Name, strings.Join(review.Overridden, ", "))
		for _, text := range review.Hidden {
			hiddenOn[text] = append(hiddenOn[text], m.Name)
		}
		if m.Status.Streaming && !m.Status.Tags.Cascade && !m.Status.Tags.NeverSync {
			streaming++
		}
	}
	for _, text := range slices.Sorted(maps.Keys(hiddenOn)) {
		risk(true, "on %s, %s", join(hiddenOn[text]), text)
	}
	p.Risks = append(p.Risks, hiddenInCluster(r.Current.Access, p.After.Access)...)
	if p.Restart && len(p.Order) > 0 {
		d, replicates := s.Settings.Durability, s.Settings.Arbitration == ha.ArbitrationGrant
		risk(slices.Contains(p.Order, s.Primary) && replicates,
			"writes are blocked while the primary, %s, restarts; if that takes too long, a failover empties unlogged tables", s.Primary)
		risk(slices.Contains(p.Order, s.Primary) && !replicates, "writes are blocked during a switchover, which precedes the restart of %s", s.Primary)
		risk(slices.Contains(p.Order, s.Primary) && replicates && (d.K == 0 || d.Degrade != 0), "%s", cause.UnreplicatedCommits)
		risk(streaming > 0 && streaming <= s.Settings.Durability.K, "writes are blocked while a standby restarts, because too few other standbys can confirm them")
	}
	for _, name := range changedNames(r.Current, p.After) {
		on, isBool := guc.Bool(p.After.Parameters[name])
		protects, wasOff := name == "fsync" || name == "full_page_writes", isOff(r.Current.Parameters[name])
		risk(protects && isBool && !on, "without %s, a power loss can corrupt the database; run gausskit reinit for a member whose host crashes meanwhile", name)
		risk(protects && wasOff && (on || !isBool), "%s was off, so a power loss can corrupt the database until the data is on disk: "+
			"wait until the alarm unsafe-setting has cleared or, on openGauss, run CHECKPOINT and then sync on every host", name)
		risk(on && (name == "zero_damaged_pages" || name == "ignore_checksum_failure" || name == "ignore_invalid_pages"),
			"%s hides damage, and can destroy the rows in a damaged page", name)
		endsArchiving := isOff(p.After.Parameters[name]) || (archives(r.Current) && !archives(p.After))
		risk(name == "archive_mode" && endsArchiving, "no WAL is archived unless the member files set archive_mode, so a restore cannot reach later changes")
		removed := r.Current.Parameters[name] != "" && p.After.Parameters[name] == ""
		risk(removed && slices.Contains([]string{"archive_command", "archive_library", "archive_dest"}, name) && !hasArchiver(p.After),
			"without %s, no WAL is archived unless the member files set it: a restore cannot reach later changes, and WAL fills the disk while archive_mode is on", name)
		risk(removed && name == "restore_command", "without restore_command, a standby cannot fetch WAL from the archive, and a new primary cannot check the archive for gaps, unless the member files set it")
		dropped := droppedSlots(r.Current.Parameters[name], p.After.Parameters[name])
		risk(name == permanentSlots && dropped != "", "the members drop the slots %s, and with them the WAL that their programs have not received", dropped)
		risk(name == "max_slot_wal_keep_size" && r.Current.Parameters[name] != "",
			"a slot that is further behind than the new %s loses its WAL, and its subscriber must be set up again", name)
		wasOn, _ := guc.Bool(r.Current.Parameters[name])
		risk(name == "sync_replication_slots" && wasOn && !on,
			"without %s, subscribers no longer wait for the standbys, and must be set up again after a change of primary", name)
		risk(on && name == "data_sync_retry", "with %s, a failed write to the disk can corrupt the database", name)
		weak := (isBool && !on) || slices.Contains([]string{"local", "remote_write"}, strings.ToLower(p.After.Parameters[name]))
		risk(weak && name == "synchronous_commit" && s.Settings.Durability.K > 0, "synchronous_commit stays on, because the cluster replicates synchronously")
		timesOut := strings.ContainsAny(p.After.Parameters[name], "123456789")
		risk(name == "statement_timeout" && timesOut && s.Settings.Durability.K > 0,
			"%s can end the wait for the standbys inside a procedure, or just as a statement commits; the commit then succeeds with a warning, and a failover can lose it", name)
		risk(on && name == "default_transaction_read_only", "applications cannot write while %s is on", name)
	}
}

// permanentSlots lists the physical slots of other programs that every PostgreSQL member keeps.
const permanentSlots = "gausskit.permanent_slots"

// droppedSlots returns the names that only the first of two values of permanentSlots has.
func droppedSlots(before, after string) string {
	names := func(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
	kept := names(after)
	return strings.Join(slices.DeleteFunc(names(before), func(name string) bool { return slices.Contains(kept, name) }), ", ")
}

func isOff(value string) bool {
	on, isBool := guc.Bool(value)
	return isBool && !on
}

func archives(s Set) bool {
	mode := s.Parameters["archive_mode"]
	on, _ := guc.Bool(mode)
	return on || strings.EqualFold(mode, "always")
}

// hasArchiver reports whether the values name a command, a library or, on openGauss, a directory that receives the WAL.
func hasArchiver(s Set) bool {
	return cmp.Or(s.Parameters["archive_command"], s.Parameters["archive_library"], s.Parameters["archive_dest"]) != ""
}
