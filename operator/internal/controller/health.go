// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// askPods reads the Pods' reports and their nodes' zones. What it may not read stays unknown: a network policy can
// block the port, and an operator that is confined to a namespace cannot read nodes.
func (p *pass) askPods(ctx context.Context) error {
	const interval = 4 * time.Second
	s := p.session
	if p.now.Sub(s.asked) < interval {
		return nil
	}
	s.asked = p.now
	s.reports = map[string]podfs.Report{}
	s.zones = map[string]string{}
	var asking sync.WaitGroup
	var mu sync.Mutex
	for _, m := range p.members {
		if !isStarted(m.pod) || m.pod.Status.PodIP == "" {
			continue
		}
		asking.Go(func() {
			node := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Node"}}
			_ = p.live.Get(ctx, client.ObjectKey{Name: m.pod.Spec.NodeName}, node) // see above
			report := endpoints.Ask(ctx, m.pod.Status.PodIP)
			mu.Lock()
			defer mu.Unlock()
			s.reports[m.pod.Name], s.zones[m.pod.Spec.NodeName] = report, node.Labels[corev1.LabelTopologyZone]
			if report.Libraries != nil && m == p.primary() {
				s.libraries = *report.Libraries
			}
		})
	}
	asking.Wait()
	return nil
}

func (p *pass) health() (metav1.ConditionStatus, string, string) {
	if p.view == nil || len(p.view.Members) == 0 {
		return metav1.ConditionFalse, "NoMembers", "the cluster has no members"
	}
	node, _ := p.crowded(func(node string) string { return node })
	zone, inZone := p.crowded(func(node string) string { return p.session.zones[node] })
	switch problems := append(p.memberProblems(), p.hazards()...); {
	case len(problems) > 0 && !p.view.Database.Created:
		return metav1.ConditionFalse, "Creating", strings.Join(problems, "; ")
	case len(problems) > 0:
		return metav1.ConditionFalse, "Degraded", strings.Join(problems, "; ")
	case node != "":
		return metav1.ConditionFalse, "SharedNode", "all members work, but the cluster would stop if it lost the node " + node
	case inZone == len(p.members):
		return metav1.ConditionTrue, "Healthy", "all members work, and all are in the zone " + zone
	case zone != "" && zone != p.cluster.Annotations[objects.AllowZoneAnnotation] && len(p.session.reports) == len(p.members):
		return metav1.ConditionFalse, "SharedZone", fmt.Sprintf("all members work, but the cluster would stop if it lost the zone %s; "+
			"it needs three zones to survive the loss of any. To accept that, set the annotation %s=%[1]s", zone, objects.AllowZoneAnnotation)
	}
	return metav1.ConditionTrue, "Healthy", "all members work"
}

// memberProblems names each cause once. While a Pod does not run, it leaves out the alarms that follow from that,
// whose advice is for hosts.
func (p *pass) memberProblems() (problems []string) {
	var alarms []ha.Alarm
	lacksPod := slices.ContainsFunc(p.members, func(m *member) bool { return podProblem(m.pod) != "" })
	if p.store != nil {
		alarms = slices.DeleteFunc(p.store.Status.ActiveAlarms(), func(a ha.Alarm) bool {
			follows := slices.Contains([]ha.AlarmCode{ha.AlarmManagerDown, ha.AlarmStoreDegraded, ha.AlarmNoCandidate}, a.Code)
			return a.Severity <= ha.SeverityInfo || (lacksPod && follows)
		})
	}
	isDegraded := !meta.IsStatusConditionTrue(p.before.Conditions, api.Healthy)
	for _, m := range p.view.Members {
		isDegraded = isDegraded || m.Problem != ""
		words := strings.Join(strings.Fields(m.Problem), " ") // as in an alarm
		repeats := func(a ha.Alarm) bool { return a.Member == m.ID && strings.Contains(a.Text, words) }
		if m.Problem != "" && !slices.ContainsFunc(alarms, repeats) {
			problems = append(problems, m.Name+": "+m.Problem)
		}
	}
	for _, a := range alarms {
		if isDegraded || p.persists(fmt.Sprint(a.Code, a.Member)) {
			problems = append(problems, fmt.Sprintf("%s (%s)", a.Text, a.Code))
		}
	}
	if p.store == nil && !lacksPod {
		problems = append(problems, p.nodes.Problems...)
	}
	return problems
}

// hazards returns the problems for which the members raise no alarm.
func (p *pass) hazards() (problems []string) {
	if p.template.LacksBackups {
		problems = append(problems, "new Pods start without the backup volume, which is gone, being deleted or cannot be mounted")
	}
	if missing := p.session.libraries.Missing; len(missing) > 0 {
		problems = append(problems, "the image lacks these libraries, which the databases use: "+strings.Join(missing, ", "))
	}
	for _, m := range p.members {
		if cause := p.session.reports[m.claim.Name].APIProblem; cause != "" {
			return append(problems,
				fmt.Sprintf("%s cannot use the API server, so the Services would follow a failover late; check the network policies: %s", m.claim.Name, cause))
		}
	}
	return problems
}

// crowded returns the node or zone, if any, without which several members have no majority, and how many it has.
func (p *pass) crowded(placeOf func(node string) string) (place string, members int) {
	counts := map[string]int{}
	for _, m := range p.members {
		if m.pod != nil {
			counts[placeOf(m.pod.Spec.NodeName)]++
		}
	}
	for _, place := range slices.Sorted(maps.Keys(counts)) {
		if n := counts[place]; place != "" && n > 1 && 2*n >= len(p.members) {
			return place, n
		}
	}
	return "", 0
}
