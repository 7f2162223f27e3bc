# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# Alert rules for gausskit monitor. Scrape every instance. Each polls all clusters, so the rules
# take the maximum over the instances.
groups:
  - name: gausskit-monitor
    rules:
      - alert: GausskitMonitorNotActive
        expr: max by (job) (gausskit_monitor_active) == 0 or absent(gausskit_monitor_active)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No monitor is active, so no cluster is recovered. Check the instances and their store.
      - alert: GausskitMonitorCriticalProblem
        expr: >
          max by (cluster, member, code) (gausskit_monitor_problem{severity="critical"})
          unless on (cluster, member) gausskit_monitor_member_downtime == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.code }} on {{ $labels.member }}"
      - alert: GausskitMonitorWarning
        expr: >
          max by (cluster, member, code) (gausskit_monitor_problem{severity="warning"})
          unless on (cluster, member) gausskit_monitor_member_downtime == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.code }} on {{ $labels.member }}"
      - alert: GausskitMonitorClusterError
        expr: max by (cluster) (gausskit_monitor_cluster_error) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} cannot be monitored. Its page shows the cause."
      - alert: GausskitMonitorRecoveryBlocked
        expr: >
          max by (cluster) (gausskit_monitor_cluster_recovery_blocked) == 1
          and on (cluster) gausskit_monitor_cluster_recovery_enabled == 1
          unless on (cluster) gausskit_monitor_cluster_downtime == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} needs a recovery that cannot run. Its page shows the cause."
      - alert: GausskitMonitorFailover
        expr: sum by (outcome) (increase(gausskit_monitor_operations_total{operation="failover"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A failover has ended as {{ $labels.outcome }}. See the monitor's history."
