// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics

import (
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/prometheus/client_golang/prometheus"
)

// family is a metric with all its labels.
type family struct {
	name, help string
	kind       prometheus.ValueType
	labels     []string
	collect    func(s *sample, add func(value float64, labels ...string))
	histogram  func(*sample) (uint64, float64, map[float64]uint64)
	desc       *prometheus.Desc
}

type adder = func(value float64, labels ...string)

// families returns all metrics that a member exports. They are also listed in docs/reference/http.md.
func families() []family {
	all := []family{
		flag("takes_writes", "Whether load balancers send writes to this member. At most one member of a cluster reports 1.",
			func(s *sample) bool { return s.local.TakesWrites }),
		several(prometheus.GaugeValue, "role", "Role of the member's server: 1 for the current role, 0 for the others.", "role", collectRole),
		several(prometheus.GaugeValue, "state", "State of the member's manager: 1 for the current state, 0 for the others.", "state", collectState),
		flag("server_up", "Whether the database server answers.", func(s *sample) bool { return s.local.Answers }),
		flag("streaming", "Whether the server is streaming WAL from its upstream.", func(s *sample) bool { return s.local.Streaming }),
		flag("synchronous", "Whether this standby is in the synchronous set.", func(s *sample) bool { return s.local.Sync }),
		flag("degraded", "Whether this primary's commits are confirmed by fewer standbys than configured.", func(s *sample) bool { return s.local.Degraded }),
		flag("by_pledges", "Whether the primary is running in fail-safe mode: without its lease, with the consent of all other members.",
			func(s *sample) bool { return s.local.ByPledges }),
		flag("paused", "Whether automatic role changes are paused.", func(s *sample) bool { return s.local.Paused }),
		flag("downtime", "Whether the member is in downtime for maintenance.", func(s *sample) bool { return s.local.Downtime }),
		flag("problem", "Whether the manager reports a problem. Its status and log have the details.", func(s *sample) bool { return s.local.Problem != "" }),
		flag("store_up", "Whether the coordination store is available.", func(s *sample) bool { return s.local.StoreProblem == "" }),
		ifKnown("store_size_bytes", "Size of the largest database among the etcd members. Absent when unknown.", func(s *sample) int64 { return s.storeSize }),
		ifKnown("store_quota_bytes", "Database size at which etcd rejects writes. Absent when unknown.", func(s *sample) int64 { return s.storeQuota }),
		flag("manager_hangs", "Whether the manager's control loop has not run for twice the TTL.", func(s *sample) bool { return s.hangs }),
		gauge("last_decision_age_seconds", "Time since the manager's control loop last ran.", func(s *sample) float64 { return s.ago.Seconds() }),

		gauge("wal_position_bytes", "WAL position that the member has flushed to disk.", func(s *sample) float64 { return float64(s.local.LSN) }),
		gauge("wal_applied_position_bytes", "WAL position that the member has replayed.", func(s *sample) float64 { return float64(s.local.Applied) }),
		gauge("primary_wal_position_bytes", "Latest WAL position of the primary that is known to this member.",
			func(s *sample) float64 { return float64(s.local.Newest) }),
		gauge("lag_bytes", "How far a standby's WAL is behind the primary's last reported position.", func(s *sample) float64 { return float64(s.local.Lag) }),
		{
			name: "lag_seconds", help: "How long a standby has been behind the primary, as of the primary's last report. Absent if the standby has not caught up since its manager started.",
			kind: prometheus.GaugeValue, collect: func(s *sample, add adder) {
				if s.local.LagTime < ha.Duration(ha.MaxLimit) {
					add(time.Duration(s.local.LagTime).Seconds())
				}
			},
		},
		gauge("archive_pending_files", "Number of WAL files waiting to be archived.", func(s *sample) float64 { return float64(s.local.Backlog.ArchiveFiles) }),
		gauge("slot_retained_bytes", "WAL held by the replication slot that is furthest behind.",
			func(s *sample) float64 { return float64(s.local.Backlog.SlotBytes) }),
		ifKnown("copy_done_bytes", "Data received by the copy from another member. Absent when no copy is running.",
			func(s *sample) int64 { return int64(s.local.Copy.Done) }),
		ifKnown("copy_size_bytes", "Estimated size of the copy from another member. Absent when no copy is running.",
			func(s *sample) int64 { return int64(s.local.Copy.Total) }),
		{
			name: "version_info", help: "Always 1. The labels are the version of gausskit, and the product and version of the running server.",
			kind: prometheus.GaugeValue, labels: []string{"version", "product", "server_version"},
			collect: func(s *sample, add adder) {
				add(1, s.local.ManagerVersion, s.local.ServerProduct, s.local.ServerVersion)
			},
		},
		several(prometheus.GaugeValue, "promotion_phase_seconds", "Duration of the role change that made this member primary, by phase.", "phase", collectPhases),

		ofCluster(gauge("term", "Latest term of the cluster that is known to this member. It increases with each change of primary.",
			func(s *sample) float64 { return float64(s.cluster.Term) })),
		ofCluster(gauge("alarms", "Number of active alarms in the cluster, as seen by this member.",
			func(s *sample) float64 { return float64(len(s.cluster.Alarms())) })),
		ofCluster(family{
			name:    "alarm",
			help:    "Active alarms of the cluster, by code, severity and subject. The subject is the member that an alarm is about, or empty.",
			kind:    prometheus.GaugeValue,
			labels:  []string{"code", "severity", "subject"},
			collect: func(s *sample, add adder) { collectAlarms(s.cluster.ActiveAlarms(), add) },
		}),
		ofCluster(family{
			name:    "alarm_accepted",
			help:    "Alarms that an operator has accepted, by code, severity and subject. They do not count as active.",
			kind:    prometheus.GaugeValue,
			labels:  []string{"code", "severity", "subject"},
			collect: func(s *sample, add adder) { collectAlarms(s.cluster.AcceptedAlarms(), add) },
		}),
		ofCluster(flag("writes_blocked", "Whether clients cannot commit, as seen by this member. The first alarm has the cause.", func(s *sample) bool {
			_, blocked := s.cluster.WritesBlocked()
			return blocked
		})),
		ofCluster(several(prometheus.GaugeValue, "expected_outage_seconds",
			"Estimated time without writes if the primary failed now, by failure: host_lost or server_killed. Absent without an estimate.", "failure", collectOutage)),
		ofCluster(ageOf("backup_age_seconds", "Time since the last backup finished; negative if it is dated in the future. Absent if there is none.",
			func(b *ha.Backups) int64 { return b.Last })),
		ofCluster(ageOf("recovery_point_age_seconds", "Age of the recovery point of the backup repository. Absent if there is none.",
			func(b *ha.Backups) int64 { return b.RecoveryPoint.Time })),
		ofCluster(ageOf("backup_verified_age_seconds", "Time since a backup last passed its verification. Absent if none has.",
			func(b *ha.Backups) int64 { return b.Verified.At })),
		ofCluster(ageOf("backup_verified_data_age_seconds",
			"Age of the newest data that the last successful verification restored. Absent if none has succeeded.", verifiedData)),
		ofCluster(family{
			name:    "backup_verify_duration_seconds",
			help:    "Duration of the last successful verification of a backup. Absent if there is none.",
			kind:    prometheus.GaugeValue,
			collect: collectVerifyDuration,
		}),
		ofCluster(gauge("members", "Number of members in the cluster.", func(s *sample) float64 { return float64(len(s.cluster.Members)) })),
		ofCluster(gauge("members_alive", "Number of members whose managers are running.", func(s *sample) float64 { alive, _ := countMembers(s); return alive })),
		ofCluster(gauge("successors", "Number of members that could take over from the primary now.",
			func(s *sample) float64 { _, fit := countMembers(s); return fit })),

		{
			name: "decisions_total", help: "Number of runs of the manager's control loop.", kind: prometheus.CounterValue,
			collect: func(s *sample, add adder) { add(float64(s.counts.Decisions)) },
		},
		several(prometheus.CounterValue, "state_changes_total", "Number of times the manager has entered each state.", "state", func(s *sample, add adder) {
			for _, state := range ha.States() {
				add(float64(s.counts.States[state]), state.String())
			}
		}),
		{
			name:   "actions_total",
			help:   "Number of actions that the manager has performed on the server and the store, by result.",
			kind:   prometheus.CounterValue,
			labels: []string{"action", "result"},
			collect: func(s *sample, add adder) {
				for kind, a := range s.counts.Actions {
					add(float64(a.Done), kind.String(), "done")
					add(float64(a.Failed), kind.String(), "failed")
				}
			},
		},
		several(prometheus.CounterValue, "action_seconds_total", "Total time spent on each kind of action.", "action", func(s *sample, add adder) {
			for kind, a := range s.counts.Actions {
				add(a.Took.Seconds(), kind.String())
			}
		}),
		{name: "store_request_duration_seconds", help: "Duration of requests to the coordination store, including those that timed out.", histogram: storeRequests},
	}
	for i := range all {
		if all[i].collect == nil {
			all[i].collect = func(*sample, adder) {}
		}
	}
	return all
}

func gauge(name, help string, tell func(*sample) float64) family {
	return family{name: name, help: help, kind: prometheus.GaugeValue, collect: func(s *sample, add adder) { add(tell(s)) }}
}

func flag(name, help string, is func(*sample) bool) family {
	return gauge(name, help, func(s *sample) float64 { return number(is(s)) })
}

func ifKnown(name, help string, value func(*sample) int64) family {
	return family{name: name, help: help, kind: prometheus.GaugeValue, collect: func(s *sample, add adder) {
		if v := value(s); v != 0 {
			add(float64(v))
		}
	}}
}

func several(kind prometheus.ValueType, name, help, label string, tell func(*sample, adder)) family {
	return family{name: name, help: help, kind: kind, labels: []string{label}, collect: tell}
}

// ofCluster wraps a metric so that it is omitted until the node has read the cluster's records.
func ofCluster(f family) family {
	tell := f.collect
	f.collect = func(s *sample, add adder) {
		if s.known {
			tell(s, add)
		}
	}
	return f
}

func number(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// collectAlarms adds one series for each code and subject.
func collectAlarms(alarms []ha.Alarm, add adder) {
	seen := map[[2]string]bool{}
	for _, a := range alarms {
		if key := [2]string{string(a.Code), string(a.Member)}; !seen[key] {
			seen[key] = true
			add(1, string(a.Code), a.Severity.String(), string(a.Member))
		}
	}
}

func collectOutage(s *sample, add adder) {
	o := s.cluster.ExpectedOutage
	if o != nil && o.HostLostSeconds != 0 {
		add(o.HostLostSeconds, "host_lost")
	}
	if o != nil && o.ServerKilledSeconds != 0 {
		add(o.ServerKilledSeconds, "server_killed")
	}
}

func collectRole(s *sample, add adder) {
	for r := ha.RoleUnknown; ; r++ {
		name, err := r.MarshalText()
		if err != nil {
			return
		}
		add(number(s.local.Role == r), string(name))
	}
}

func collectState(s *sample, add adder) {
	for _, state := range ha.States() {
		add(number(s.local.State == state), state.String())
	}
}

func collectPhases(s *sample, add adder) {
	if p := s.local.Phases; p.Total() > 0 {
		add(p.Detected.Seconds(), "detected")
		add(p.Decided.Seconds(), "decided")
		add(p.Promoted.Seconds(), "promoted")
	}
}

// countMembers counts the members whose managers are running, and those that could take over.
func countMembers(s *sample) (alive, fit float64) {
	for i := range s.cluster.Members {
		m := &s.cluster.Members[i]
		alive += number(m.Alive)
		fit += number(m.Name != s.cluster.Primary && m.Against == 0 && !m.Stale)
	}
	return alive, fit
}
