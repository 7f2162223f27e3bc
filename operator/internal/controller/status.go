// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

const reasonFailed = "Failed"

// note is a reason why the spec is not in effect yet.
type note struct {
	reason, message string
	failed          bool // the user has to act
	announce        bool // it is worth an event
}

func noteOf(step decide.Step) note {
	failed := !step.IsAction() && !slices.Contains([]decide.Kind{decide.Wait, decide.Paused, decide.AwaitsSource}, step.Kind)
	return note{string(step.Kind), step.Message, failed, step.Kind != decide.Wait}
}

func (p *pass) wait(format string, args ...any) {
	p.pending = append(p.pending, note{reason: string(decide.Wait), message: fmt.Sprintf(format, args...)})
}

func (p *pass) fail(reason string, err error) {
	p.pending = append(p.pending, note{reason, err.Error(), true, true})
}

// tolerate reports an error that need not end the pass.
func (p *pass) tolerate(reason string, err error) error {
	if err == nil || isStale(err) {
		return err
	}
	p.fail(reason, err)
	return nil
}

func (p *pass) isFailing() bool {
	return slices.ContainsFunc(p.pending, func(n note) bool { return n.failed })
}

// isActive reports whether a step is pending, or a member does not work.
func (p *pass) isActive() bool {
	return slices.ContainsFunc(p.pending, func(n note) bool { return !n.failed }) || !meta.IsStatusConditionTrue(p.cluster.Status.Conditions, api.Healthy)
}

// report writes the status if it has changed, and then the events that describe the change.
func (p *pass) report(ctx context.Context) error {
	c := p.cluster
	c.Status.ObservedGeneration, c.Status.Selector = c.Generation, metav1.FormatLabelSelector(objects.Members(c))
	defer func() { p.session.seen = p.seen }()
	if p.view != nil {
		p.reportMembers()
	}
	if p.view != nil || len(c.Status.Conditions) == 0 {
		p.set(api.Ready, p.readiness)
		p.set(api.Healthy, p.health)
	}
	for _, kind := range []string{api.Ready, api.Healthy} {
		if p.view == nil && p.isFailing() && meta.IsStatusConditionTrue(c.Status.Conditions, kind) {
			p.set(kind, func() (metav1.ConditionStatus, string, string) {
				return metav1.ConditionUnknown, reasonFailed, "the operator could not check the members; see the condition Reconciled"
			})
		}
	}
	p.set(api.Reconciled, p.progress)
	if equality.Semantic.DeepEqual(p.before, c.Status) {
		return nil
	}
	if err := p.client.Status().Update(ctx, c); err != nil {
		return client.IgnoreNotFound(err)
	}
	p.announce(ctx)
	return nil
}

func (p *pass) set(kind string, evaluate func() (status metav1.ConditionStatus, reason, message string)) {
	status, reason, message := evaluate()
	meta.SetStatusCondition(&p.cluster.Status.Conditions, metav1.Condition{
		Type: kind, Status: status, Reason: reason, Message: shorten(message, 2000), ObservedGeneration: p.cluster.Generation,
	})
}

func shorten(text string, bytes int) string {
	return strings.ToValidUTF8(text[:min(len(text), bytes)], "")
}

func (p *pass) reportMembers() {
	s := &p.cluster.Status
	s.Members = nil
	s.Primary = ""
	s.Lag = ""
	working, lag := 0, ha.Bytes(0)
	for _, m := range p.view.Members {
		entry := api.Member{Name: m.Name, Problem: shorten(m.Problem, 1000)}
		if r := p.reportOf(m.ID); r != nil && r.Alive {
			entry.Role = r.Role.String()
			entry.Version = r.Status.ServerVersion
			lag = max(lag, r.Lag)
			if m.ID == p.store.Status.Primary {
				s.Primary = m.Name
			}
		}
		working += countTrue(m.Problem == "")
		s.Members = append(s.Members, entry)
	}
	s.Instances, s.Summary = int32(len(s.Members)), fmt.Sprintf("%d/%d", working, max(len(s.Members), p.view.Instances))
	if s.Primary != "" {
		s.Lag = lagBound(lag)
		if s.Lag != p.before.Lag && p.before.Lag != "" && !p.persists(s.Lag) {
			s.Lag = p.before.Lag
		}
	}
	if m := p.primary(); m != nil && p.store == nil {
		s.Primary = m.pod.Name
	}
	if p.store != nil && p.store.Status.Backups.Last != 0 {
		s.LastBackup = new(metav1.NewTime(time.Unix(0, p.store.Status.Backups.Last).Truncate(time.Second)))
	}
}

// persists reports whether something has been seen for a few seconds. Members report their positions at
// different moments, so every switch of a WAL segment looks like a lag until the next heartbeat.
func (p *pass) persists(what string) bool {
	const patience = 5 * time.Second
	since := cmp.Or(p.session.seen[what], p.now)
	p.seen[what], p.unsettled = since, true
	return p.now.Sub(since) >= patience
}

// lagBound rounds up to a power of four, so that the status does not change with every write.
func lagBound(lag ha.Bytes) string {
	power := (bits.Len64(uint64(lag)>>20) + 1) / 2 * 2
	if power >= 10 {
		return fmt.Sprintf("<%dGi", 1<<(power-10))
	}
	return fmt.Sprintf("<%dMi", 1<<power)
}

func (p *pass) readiness() (metav1.ConditionStatus, string, string) {
	if p.view == nil || !p.view.Database.Created {
		return metav1.ConditionFalse, "Creating", "the database does not exist yet"
	}
	if p.store == nil {
		return metav1.ConditionUnknown, "StoreUnreachable", "the operator cannot read the cluster's store"
	}
	if alarm, blocked := p.store.Status.WritesBlocked(); blocked {
		return metav1.ConditionFalse, "WritesBlocked", alarm.Text
	}
	primary := p.member(objects.Number(p.cluster, p.cluster.Status.Primary))
	switch {
	case primary == nil || primary.pod == nil || (!p.store.Status.Writable && p.store.Status.Source == nil):
		return metav1.ConditionFalse, "NoPrimary", "no member accepts writes"
	case !slices.Equal(p.routed, []string{primary.pod.Status.PodIP}):
		return metav1.ConditionFalse, "NotRouted", "the write Service does not lead to " + primary.pod.Name + "; see the log of its container endpoints"
	case len(p.store.Parameters.Current.Access) == 0:
		return metav1.ConditionFalse, "NoAccess", "the access rules have not been applied yet"
	case p.store.Status.Source != nil && p.serverProblem(p.store.Status.Primary) != "":
		return metav1.ConditionFalse, "NoPrimary", "the main standby does not serve reads"
	case p.store.Status.Source != nil:
		return metav1.ConditionTrue, "Standby", primary.pod.Name + " serves reads as a standby of " + p.store.Status.Source.Cluster
	}
	return metav1.ConditionTrue, "AcceptsWrites", primary.pod.Name + " accepts writes"
}

// headline returns the first failure, or else the first action.
func (p *pass) headline() note {
	rank := func(n note) int { return slices.Index([]bool{n.failed, n.announce, true}, true) }
	return slices.MinFunc(p.pending, func(a, b note) int { return rank(a) - rank(b) })
}

func (p *pass) progress() (metav1.ConditionStatus, string, string) {
	was := meta.FindStatusCondition(p.before.Conditions, api.Reconciled)
	wasApplied := was != nil && was.Status == metav1.ConditionTrue
	if i := slices.IndexFunc(p.cluster.Status.Members, func(m api.Member) bool { return m.Problem != "" }); i >= 0 && !wasApplied {
		p.wait("waiting for %s", p.cluster.Status.Members[i].Name) // such as the last Pod of a rollout
	}
	if len(p.pending) == 0 {
		return metav1.ConditionTrue, "Applied", strings.Join(append([]string{"the spec is in effect"}, p.remarks...), "; ")
	}
	return metav1.ConditionFalse, p.headline().reason, p.headline().message
}

func (p *pass) announce(ctx context.Context) {
	c := p.cluster
	emit := func(warning bool, reason, message string) {
		kind := corev1.EventTypeNormal
		if warning {
			kind = corev1.EventTypeWarning
		}
		log.FromContext(ctx).Info(message, "reason", reason)
		p.events.Eventf(c, nil, kind, reason, "Reconcile", "%s", shorten(message, 1000))
	}
	pair := func(kind string) (was, is metav1.Condition) {
		return *cmp.Or(meta.FindStatusCondition(p.before.Conditions, kind), &was), *meta.FindStatusCondition(c.Status.Conditions, kind)
	}
	if c.Status.Primary != "" && c.Status.Primary != p.before.Primary {
		emit(false, "Primary", c.Status.Primary+" is the primary")
	}
	for _, kind := range []string{api.Ready, api.Healthy} {
		if was, is := pair(kind); was.Status != is.Status && was.Status != "" {
			emit(is.Status != metav1.ConditionTrue, is.Reason, is.Message)
		}
	}
	if was, is := pair(api.Reconciled); was.Message != is.Message && (len(p.pending) == 0 || p.headline().announce) {
		emit(p.isFailing(), is.Reason, is.Message)
	}
}
