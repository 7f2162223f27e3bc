# Tests for the alert rules. Run them with: promtool test rules alerts_test.yml
# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a primary that takes writes but cannot commit is critical, with or without the store
    interval: 15s
    input_series:
      - series: gausskit_takes_writes{cluster="orders", member="m1"}
        values: 1x40
      - series: gausskit_state{cluster="orders", member="m1", state="primary"}
        values: 1x40
      - series: gausskit_store_up{cluster="orders", member="m1"}
        values: 1x20 0x20
      - series: gausskit_writes_blocked{cluster="orders", member="m1"}
        values: 0 1 0x8 1x30
      - series: gausskit_alarm{cluster="orders", member="m1", code="writes-blocked", severity="critical", subject="m1"}
        values: _x11 1x30
    alert_rule_test:
      - alertname: GausskitWritesBlocked
        eval_time: 30s
      - alertname: GausskitCriticalAlarm
        eval_time: 5m
      - alertname: GausskitWritesBlocked
        eval_time: 4m
        exp_alerts: &blocked
          - exp_labels: {cluster: orders, severity: critical}
            exp_annotations:
              summary: Writes are blocked in cluster orders
              description: Clients cannot commit. Run gausskit explain for the cause and the ways out.
      - alertname: GausskitWritesBlocked
        eval_time: 9m
        exp_alerts: *blocked

  - name: a failing archive is a warning, and a full store is critical although it is unusable
    interval: 15s
    input_series:
      - series: gausskit_store_up{cluster="orders", member="m1"}
        values: 1x40
      - series: gausskit_alarm{cluster="orders", member="m1", code="archive-failing", severity="warning", subject="m1"}
        values: 1x40
      - series: gausskit_store_up{cluster="shop", member="m1"}
        values: 0x40
      - series: gausskit_alarm{cluster="shop", member="m1", code="store-full", severity="critical"}
        values: 1x40
    alert_rule_test:
      - alertname: GausskitMaintenanceNeeded
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: orders, code: archive-failing, subject: m1, severity: warning}
            exp_annotations:
              summary: Cluster orders has the alarm archive-failing
              description: An outage follows unless it is fixed. Run gausskit explain archive-failing.
      - alertname: GausskitCriticalAlarm
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: shop, code: store-full, severity: critical}
            exp_annotations:
              summary: Cluster shop has the critical alarm store-full
              description: Run gausskit explain store-full.

  - name: a switchover raises nothing, a cluster without a primary does
    interval: 15s
    input_series:
      - series: gausskit_takes_writes{cluster="orders", member="m1"}
        values: 1x20 0x40
      - series: gausskit_takes_writes{cluster="orders", member="m2"}
        values: 0x19 1x20 0x20
      - series: gausskit_store_up{cluster="orders", member="m1"}
        values: 1x60
    alert_rule_test:
      - alertname: GausskitTwoPrimaries
        eval_time: 5m
      - alertname: GausskitNoPrimary
        eval_time: 8m
      - alertname: GausskitNoPrimary
        eval_time: 13m
        exp_alerts:
          - exp_labels: {cluster: orders, severity: critical}
            exp_annotations:
              summary: No member takes writes in cluster orders
              description: Run gausskit status to see what the election waits for.

  - name: no member of a standby cluster takes writes, and nothing is wrong
    interval: 15s
    input_series:
      - series: gausskit_takes_writes{cluster="site2", member="m1"}
        values: 0x40
      - series: gausskit_role{cluster="site2", member="m1", role="main standby"}
        values: 1x40
    alert_rule_test:
      - alertname: GausskitNoPrimary
        eval_time: 10m

  - name: a member that cannot reach the store says nothing of the others
    interval: 15s
    input_series:
      - series: gausskit_alarms{cluster="orders", member="m1"}
        values: 3x100
      - series: gausskit_alarms{cluster="orders", member="m2"}
        values: 0x100
      - series: gausskit_store_up{cluster="orders", member="m1"}
        values: 0x100
      - series: gausskit_store_up{cluster="orders", member="m2"}
        values: 1x100
    alert_rule_test:
      - alertname: GausskitAlarms
        eval_time: 20m
      - alertname: GausskitStoreAway
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: orders, member: m1, severity: critical}
            exp_annotations:
              summary: m1 of cluster orders cannot use the store
              description: Without the store no failover is possible, and in lease mode the primary stops. Check etcd and the network.

  - name: three changes of the primary in an hour
    interval: 1m
    input_series:
      - series: gausskit_term{cluster="orders", member="m1"}
        values: 1x10 2x10 3x10 4x60
    alert_rule_test:
      - alertname: GausskitRolesMove
        eval_time: 20m
      - alertname: GausskitRolesMove
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: orders, severity: warning}
            exp_annotations:
              summary: The primary of cluster orders has changed 3 times in an hour
              description: Run gausskit history for the causes.

  - name: a site that was replaced comes back and accepts writes
    interval: 15s
    input_series:
      - series: gausskit_site_takes_writes{cluster="north", job="sdr"}
        values: 0x20 1x60
      - series: gausskit_site_takes_writes{cluster="south", job="sdr"}
        values: 1x80
      - series: gausskit_sites_alarms{job="sdr"}
        values: 0x20 1x60
    alert_rule_test:
      - alertname: GausskitTwoSites
        eval_time: 5m
      - alertname: GausskitSites
        eval_time: 5m
      - alertname: GausskitTwoSites
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: sdr, severity: critical}
            exp_annotations:
              summary: Both sites accept writes
              description: "Keep clients away from one of them, and let it return as the standby of the other: gausskit sdr query, then gausskit sdr start."
      - alertname: GausskitSites
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: sdr, severity: warning}
            exp_annotations:
              summary: Disaster recovery between two sites needs attention
              description: "gausskit sdr query says what is wrong."

  - name: an unfinished upgrade is reported, and a stopped server is not
    interval: 1m
    input_series:
      - series: gausskit_version_info{cluster="a", member="m1", version="1.2.0", server_version="18.1"}
        values: 1x70
      - series: gausskit_version_info{cluster="a", member="m2", version="1.2.0", server_version="18.2"}
        values: 1x70
      - series: gausskit_version_info{cluster="b", member="m1", version="1.2.0", server_version="18.1"}
        values: 1x70
      - series: gausskit_version_info{cluster="b", member="m2", version="1.2.0"}
        values: 1x70
    alert_rule_test:
      - alertname: GausskitMixedVersions
        eval_time: 30m
      - alertname: GausskitMixedVersions
        eval_time: 65m
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning}
            exp_annotations:
              summary: The members of cluster a have run different versions for an hour
              description: Finish the upgrade. gausskit status shows the versions of each member.

  - name: an accepted stop of the cluster pages no operator
    interval: 15s
    input_series:
      - series: gausskit_store_up{cluster="orders", member="m1"}
        values: 1x20
      - series: gausskit_writes_blocked{cluster="orders", member="m1"}
        values: 1x20
      - series: gausskit_takes_writes{cluster="orders", member="m1"}
        values: 0x20
      - series: gausskit_alarm_accepted{cluster="orders", member="m1", code="cluster-stopped"}
        values: 1x20
    alert_rule_test:
      - alertname: GausskitWritesBlocked
        eval_time: 4m
      - alertname: GausskitNoPrimary
        eval_time: 4m

  - name: clusters of one name in different Kubernetes namespaces are separate
    interval: 15s
    input_series:
      - series: gausskit_takes_writes{namespace="prod", cluster="orders", member="orders-1"}
        values: 1x40
      - series: gausskit_takes_writes{namespace="stage", cluster="orders", member="orders-1"}
        values: 1x40
      - series: gausskit_takes_writes{namespace="test", cluster="orders", member="orders-1"}
        values: 0x40
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{namespace="test"}', value: 1}
