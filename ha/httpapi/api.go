// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// storeTimeout is the timeout for a read from the store.
const storeTimeout = 5 * time.Second

// Status is the response of /api/v1/clusters/{cluster}.
type Status struct {
	ha.ClusterStatus
	// Alarms are the texts of the active alarms, from [ha.ClusterStatus.Alarms].
	Alarms []string `json:"alarms"`
	// ActiveAlarms are the same alarms in the same order, with code, severity and start time.
	ActiveAlarms []ha.Alarm `json:"activeAlarms"`
	// AcceptedAlarms are the alarms whose condition holds, and which an operator has accepted.
	AcceptedAlarms []ha.Alarm `json:"acceptedAlarms,omitempty"`
	// WritesBlocked says that clients cannot commit, even if Writable is true.
	WritesBlocked bool `json:"writesBlocked"`
	// Remedies has the texts of Advice for each alarm, at the same index. An entry is empty if there is no
	// advice.
	Remedies []string `json:"remedies"`
	// Stale is the reason why the store is unavailable. When it is set, the other fields are the
	// local member's last known state.
	Stale string `json:"stale,omitempty"`
}

// SettingsAnswer is the response of /api/v1/clusters/{cluster}/settings.
type SettingsAnswer struct {
	Given   ha.Settings         `json:"given"`   // as configured; omitted settings have their defaults
	InForce ha.Settings         `json:"inForce"` // with the defaults filled in
	Changes []ha.SettingsChange `json:"changes"` // the most recent changes, oldest first
}

func statusOfCluster(s ha.ClusterStatus, stale string) Status {
	out := Status{ClusterStatus: s, Alarms: s.Alarms(), ActiveAlarms: append([]ha.Alarm{}, s.ActiveAlarms()...), AcceptedAlarms: s.AcceptedAlarms(), Stale: stale}
	if out.Alarms == nil {
		out.Alarms = []string{}
	}
	if out.Members == nil {
		out.Members = []ha.MemberReport{}
	}
	_, out.WritesBlocked = s.WritesBlocked()
	out.Remedies = make([]string, len(out.ActiveAlarms))
	for _, r := range s.Advice {
		for _, i := range r.Ends {
			out.Remedies[i] = strings.TrimSpace(out.Remedies[i] + " " + r.Text)
		}
	}
	return out
}

// admin returns the admin of a cluster that this handler serves.
func (h *Handler) admin(cluster string) (*ha.Admin, error) {
	if h.own != nil && cluster == h.own.Cluster() {
		return h.own, nil
	}
	if h.cfg.Store == nil || ha.ValidateClusterName(cluster) != nil {
		return nil, unknownCluster(cluster)
	}
	return ha.NewAdmin(h.cfg.Store, cluster, ""), nil
}

func unknownCluster(cluster string) *Error {
	return problem(CodeNotFound, "GET /api/v1/clusters lists the clusters that are served here", "cluster %q is not served here", cluster)
}

// status reads a cluster's status from the store. If the store is unavailable, it returns the local
// node's last known state.
func (h *Handler) status(ctx context.Context, admin *ha.Admin) (Status, error) {
	known := func(why string) (Status, bool) {
		if admin != h.own {
			return Status{}, false
		}
		s, ok := h.cfg.Node.Cluster()
		return statusOfCluster(s, why), ok
	}
	if h.cfg.Node != nil {
		if why := readProblem(h.cfg.Node.Status()); why != "" {
			if s, ok := known(why); ok {
				return s, nil
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	s, err := admin.Status(ctx)
	if err != nil {
		if s, ok := known(err.Error()); ok {
			return s, nil
		}
		return Status{}, err
	}
	if admin != h.own && unknown(&s) {
		return Status{}, unknownCluster(admin.Cluster())
	}
	return statusOfCluster(s, ""), nil
}

// readProblem returns a member's store problem only if it affects reads. A store that is out of
// space still serves reads, and is reported by a separate alarm.
func readProblem(s ha.LocalStatus) string {
	if s.StoreFull {
		return ""
	}
	return s.StoreProblem
}

func (h *Handler) getStatus(_ http.ResponseWriter, r *http.Request, _ caller) (any, error) {
	admin, err := h.admin(r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	return h.status(r.Context(), admin)
}

func (h *Handler) getMember(http.ResponseWriter, *http.Request, caller) (any, error) {
	if h.cfg.Node == nil {
		return nil, problem(CodeNotFound, "send the request to a member", "this server does not run a member")
	}
	return h.cfg.Node.Status(), nil
}

func (h *Handler) getHistory(_ http.ResponseWriter, r *http.Request, _ caller) (any, error) {
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	return admin.History(ctx)
}

func (h *Handler) getSettings(_ http.ResponseWriter, r *http.Request, _ caller) (any, error) {
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	given, err := admin.Settings(ctx)
	if err != nil {
		return nil, err
	}
	changes, err := admin.Changes(ctx)
	if err != nil {
		return nil, err
	}
	if changes == nil {
		changes = []ha.SettingsChange{}
	}
	return SettingsAnswer{Given: given, InForce: given.WithDefaults(), Changes: changes}, nil
}
