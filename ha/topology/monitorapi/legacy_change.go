// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

func legacyDiscover(r *request) (any, error) {
	address, err := r.address("host", "port")
	if err != nil {
		return nil, err
	}
	name, err := r.client.Discover(r.Context(), address, r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	c, err := r.client.Show(r.Context(), name)
	if err != nil {
		return nil, err
	}
	m := cmp.Or(c.Snapshot.Member(address), &topology.Member{Address: address, Failure: topology.Unavailable}) // use a placeholder until the first poll
	return succeeded(instanceOf(&c, m), "Instance discovered: %s", address), nil
}

func (h *Handler) legacyForget(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	if s.member == nil {
		return succeeded(nil, "Cluster forgotten: %s", s.Name), r.client.Forget(r.Context(), s.Name, "")
	}
	return succeeded(keyOf(s.member.Address), "Instance forgotten: %s", s.member.Address), r.client.Forget(r.Context(), s.Name, s.member.Address)
}

// parseSimpleDuration reads a number with one of the units s, m, h, d and w.
func parseSimpleDuration(text string) (time.Duration, error) {
	const day = 24 * time.Hour
	number := strings.TrimRight(text, "smhdw")
	unit := map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": day, "w": 7 * day}[text[len(number):]]
	n, err := strconv.ParseUint(number, 10, 32)
	if err != nil || n == 0 || unit == 0 || time.Duration(n) > 3650*day/unit {
		return 0, httpkit.Errorf(httpkit.CodeInvalid, "use a number followed by s, m, h, d or w, up to 10 years", "invalid duration %.60q", text)
	}
	return time.Duration(n) * unit, nil
}

func (h *Handler) legacyBeginDowntime(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	d, err := parseSimpleDuration(cmp.Or(r.PathValue("duration"), "10m"))
	if err != nil {
		return nil, err
	}
	// orchestrator-client appends a newline to each text argument.
	reason := fmt.Sprintf("%s (%s)", strings.TrimSpace(r.PathValue("reason")), strings.TrimSpace(r.PathValue("owner")))
	err = r.client.BeginDowntime(r.Context(), s.Name, s.member.Address, reason, time.Now().Add(d))
	return succeeded(keyOf(s.member.Address), "Downtime begun: %s", s.member.Address), err
}

func (h *Handler) legacyEndDowntime(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	err = r.client.EndDowntime(r.Context(), s.Name, s.member.Address)
	if errors.Is(err, monitor.ErrRefused) && downtimeOf(s.Cluster, s.member.Address) == nil {
		err = nil // scripts may try to end a downtime that has already expired
	}
	return succeeded(keyOf(s.member.Address), "Downtime ended: %s", s.member.Address), err
}

func (h *Handler) legacyCandidate(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	for rule, name := range promotionRules() {
		if name != r.PathValue("rule") {
			continue
		}
		// Skip the edit if the rule is unchanged. Cron jobs repeat this request every few minutes, and
		// logging each one would push older entries out of the audit log.
		if s.Traits[s.member.Address].Promotion != rule {
			err = r.client.Edit(r.Context(), s.Name, monitor.Edit{Member: s.member.Address, Promotion: &rule})
		}
		return succeeded(keyOf(s.member.Address), "Registered candidate: %s", s.member.Address), err
	}
	return nil, httpkit.Errorf(httpkit.CodeInvalid, "use prefer, neutral, prefer_not or must_not", "invalid promotion rule %.60q", r.PathValue("rule"))
}

func (h *Handler) legacyAcknowledge(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	err = r.client.Acknowledge(r.Context(), s.Name, strings.TrimSpace(r.URL.Query().Get("comment")))
	return succeeded(clusterName(s.Cluster), "Acknowledged the recoveries of %s", s.Name), err
}

// run starts an operation and waits for it. A timeout while waiting is an error, unless the
// operation is a rebuild.
func (r *request) run(cluster string, request recovery.Request) (recovery.Record, error) {
	id, err := r.client.Start(r.Context(), cluster, request, "")
	if err != nil {
		return recovery.Record{}, err
	}
	record, err := r.await(id, maxWait)
	if record.Outcome == recovery.Done {
		// Call Plan only to force a poll, so that the client's next request sees the new topology.
		_, _ = r.client.Plan(r.Context(), cluster, request) // if this fails, the next poll updates the tree
	}
	see := "see /api/audit-recovery-steps/" + id
	switch {
	case err != nil:
		err = httpkit.Errorf(httpkit.CodeFailed, see, "the %s has started, but its result is unknown: %v", request.Operation, err)
	case record.Outcome == recovery.Running && request.Operation != recovery.Rebuild:
		err = httpkit.Errorf(httpkit.CodeFailed, see, "the %s is still running", request.Operation)
	case record.Outcome != recovery.Running && record.Outcome != recovery.Done:
		err = httpkit.Errorf(httpkit.CodeFailed, see, "%s %s: %s", request.Operation, record.Outcome, record.Error)
	}
	return record, err
}

// move moves a replica to a new parent. The returned instance shows that parent, even if the change
// has not been polled yet.
func (r *request) move(s subject, replica topology.Member) (instance, error) {
	record, err := r.run(s.Name, recovery.Request{Operation: recovery.Move, Member: replica.Address, To: s.to})
	replica.Parent = record.Plan.Target
	return instanceOf(s.Cluster, &replica), err
}

func (h *Handler) legacyRelocate(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	moved, err := r.move(s, *s.member)
	return succeeded(moved, "Instance %s relocated below %s", s.member.Address, s.to), err
}

func (h *Handler) legacyRelocateReplicas(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	return r.moveReplicas(s)
}

// moveReplicas moves the replicas of s.member to s.to.
func (r *request) moveReplicas(s subject) (any, error) {
	all := []instance{}
	for _, replica := range s.Snapshot.Children(s.member.Address) {
		if replica == s.Snapshot.Member(s.to) {
			continue
		}
		moved, err := r.move(s, *replica)
		if err != nil {
			return nil, httpkit.Errorf(httpkit.CodeFailed, "repeat the request to move the remaining replicas",
				"cannot move %s after moving %d replicas: %v", replica.Address, len(all), err)
		}
		all = append(all, moved)
	}
	return succeeded(all, "Relocated %d replicas of %s below %s", len(all), s.member.Address, s.to), nil
}

// legacyRecover replaces a dead primary, or reattaches the replicas of a dead intermediate replica.
func (h *Handler) legacyRecover(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	failed := s.member.Address
	executed := func(record recovery.Record) reply {
		return succeeded(keyOf(record.Plan.Target), "Recovery executed on %s", failed)
	}
	// orchestrator-client sends this request twice.
	last, err := r.client.History(r.Context(), s.Name, 0)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(last, func(record recovery.Record) bool { return isRecovery(&record) }); i >= 0 && justRecovered(&last[i], s) {
		return executed(last[i]), nil
	}
	request := recovery.Request{Operation: recovery.Failover, To: s.to}
	if failed != s.Primary {
		request.Operation = recovery.Repair
		if s.to != "" || len(s.Snapshot.Children(failed)) == 0 {
			return nil, httpkit.Errorf(httpkit.CodeRefused,
				"specify a primary, or specify an intermediate replica and omit the candidate", "%s is not the primary", failed)
		}
	}
	record, err := r.run(s.Name, request)
	return executed(record), err
}

// justRecovered reports whether the request was already carried out by an operation within the last
// minute.
func justRecovered(last *recovery.Record, s subject) bool {
	recent := last.Outcome == recovery.Done && time.Since(last.Ended) < time.Minute && last.Plan.Request.Operation != recovery.Switchover
	return recent && failedMember(last) == s.member.Address && cmp.Or(s.to, last.Plan.Target) == last.Plan.Target
}

func (h *Handler) legacyTakeover(template recovery.Request) func(*request) (any, error) {
	return func(r *request) (any, error) {
		s, err := h.subject(r)
		if err != nil {
			return nil, err
		}
		request := template
		request.To = s.to
		record, err := r.run(s.Name, request)
		return succeeded(recoveryOf(s.Cluster, &record), "%s is the primary", record.Plan.Target), err
	}
}

// nodeAction returns the handler for one of Ham4DB's actions on an openGauss node.
func (h *Handler) nodeAction(operation recovery.Operation) func(*request) (any, error) {
	return func(r *request) (any, error) {
		s, err := h.subject(r)
		if err != nil {
			return nil, err
		}
		request, err := nodeRequest(s, operation, r.PathValue("role"))
		if err != nil {
			return nil, err
		}
		record, err := r.run(s.Name, request)
		return succeeded(record, "%s of %s: %s", request.Operation, s.member.Address, record.Outcome), err
	}
}

// nodeRequest converts a Ham4DB action to a recovery request. If the action specifies a role, that
// role must match the member's role after the operation.
func nodeRequest(s subject, operation recovery.Operation, role string) (recovery.Request, error) {
	m := s.member
	if operation.ChangesPrimary() {
		return recovery.Request{Operation: operation, To: m.Address}, nil
	}
	request, result := recovery.Request{Operation: operation, Member: m.Address}, roleOf(s.Snapshot, m)
	if result == "primary" && m.Address != s.Primary {
		result = "standby"
		if operation == recovery.Start {
			request.Operation = recovery.Rejoin
		}
	}
	if operation == recovery.Rebuild && result == "cascade" {
		result = "standby"
		if role == "cascade" {
			request.To, result = m.Parent, role
		}
	}
	if role != "" && role != result {
		return request, httpkit.Errorf(httpkit.CodeRefused, "change roles with switchover, failover or relocate",
			"%s would have the role %s, not %.40q", m.Address, result, role)
	}
	return request, nil
}
