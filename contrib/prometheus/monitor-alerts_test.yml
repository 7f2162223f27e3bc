# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
rule_files: [monitor-alerts.yml]
evaluation_interval: 30s
tests:
  - name: two instances report a problem once, and a downtime silences it
    interval: 1m
    input_series:
      - {series: 'gausskit_monitor_active{job="m",instance="a"}', values: 1 1 1 1 1 0 0 0 0}
      - {series: 'gausskit_monitor_active{job="m",instance="b"}', values: 0x8}
      - {series: 'gausskit_monitor_problem{instance="a",cluster="c",member="p:1",code="dead-primary",severity="critical"}', values: 1x8}
      - {series: 'gausskit_monitor_problem{instance="b",cluster="c",member="p:1",code="dead-primary",severity="critical"}', values: 1x8}
      - {series: 'gausskit_monitor_member_downtime{instance="a",cluster="c",member="p:1"}', values: 0 0 0 1x5}
      - {series: 'gausskit_monitor_operations_total{instance="a",operation="failover",outcome="done"}', values: 0 0 1x6}
      - {series: 'gausskit_monitor_operations_total{instance="a",operation="failover",outcome="failed"}', values: 0x8}
    alert_rule_test:
      - eval_time: 2m
        alertname: GausskitMonitorCriticalProblem
        exp_alerts:
          - exp_labels: {cluster: c, member: "p:1", code: dead-primary, severity: critical}
            exp_annotations: {summary: "c: dead-primary on p:1"}
      - {eval_time: 4m, alertname: GausskitMonitorCriticalProblem, exp_alerts: []}
      - {eval_time: 4m, alertname: GausskitMonitorNotActive, exp_alerts: []}
      - eval_time: 7m
        alertname: GausskitMonitorNotActive
        exp_alerts:
          - exp_labels: {job: m, severity: critical}
            exp_annotations: {summary: "No monitor is active, so no cluster is recovered. Check the instances and their store."}
      - eval_time: 4m
        alertname: GausskitMonitorFailover
        exp_alerts:
          - exp_labels: {outcome: done, severity: warning}
            exp_annotations: {summary: "A failover has ended as done. See the monitor's history."}
