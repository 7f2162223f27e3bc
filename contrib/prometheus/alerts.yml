# Alert rules for members whose metrics come from ha/metrics.
# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# Each member exports its own view of the cluster. The view of a member that cannot reach
# the store is out of date, so most rules use it only while gausskit_store_up is 1.
groups:
  - name: gausskit
    rules:
      - alert: GausskitWritesBlocked
        # A primary knows about its own commits even without the store.
        expr: |
          max by (namespace, cluster) (gausskit_writes_blocked and on (namespace, cluster, member) (gausskit_store_up == 1 or gausskit_state{state="primary"} == 1)) == 1
          unless on (namespace, cluster) gausskit_alarm_accepted{code="cluster-stopped"}
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: Writes are blocked in cluster {{ $labels.cluster }}
          description: Clients cannot commit. Run gausskit explain for the cause and the ways out.

      - alert: GausskitCriticalAlarm
        # Critical alarms without a rule of their own. A full store may count as unusable.
        expr: |
          max by (namespace, cluster, code, subject) (
            (gausskit_alarm{severity="critical"} and on (namespace, cluster, member) gausskit_store_up == 1 unless on (namespace, cluster, member) gausskit_writes_blocked == 1)
            or gausskit_alarm{code="store-full"}
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.cluster }} has the critical alarm {{ $labels.code }}
          description: Run gausskit explain {{ $labels.code }}.

      - alert: GausskitMaintenanceNeeded
        expr: |
          max by (namespace, cluster, code, subject) (
            gausskit_alarm{code=~"disk-low|data-unchecked|archive-failing|archive-unreachable|detach-blocked|promotion-blocked|rejoin-blocked|copy-blocked|hook-unusable|host-fenced|fence-blocked|fence-device-failing|catalog-mismatch|archiving-differs|backup-unusable|backup-failed|archive-not-owned|backups-unrelated|archive-damaged|recovery-point-late|backup-in-future|setup-failed|password-pending|durability-lowered|tablespace-shared|slot-retention|wal-retention|clock-skew|certificate-expiring|connections-full|memory-full|account-locked|replay-backlog|panic-recovered|store-nearly-full|store-degraded"}
            and on (namespace, cluster, member) gausskit_store_up == 1
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} has the alarm {{ $labels.code }}
          description: An outage follows unless it is fixed. Run gausskit explain {{ $labels.code }}.

      - alert: GausskitNoPrimary
        expr: |
          max by (namespace, cluster) (gausskit_takes_writes) == 0
          unless on (namespace, cluster) max by (namespace, cluster) (gausskit_role{role="main standby"}) == 1
          unless on (namespace, cluster) gausskit_alarm_accepted{code="cluster-stopped"}
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: No member takes writes in cluster {{ $labels.cluster }}
          description: Run gausskit status to see what the election waits for.

      - alert: GausskitTwoPrimaries
        expr: sum by (namespace, cluster) (gausskit_takes_writes) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} members of cluster {{ $labels.cluster }} report that they accept writes"
          description: Two clusters may share a name, or a member has not been scraped for a long time. Compare the members' status.

      - alert: GausskitNoSuccessor
        expr: |
          max by (namespace, cluster) (gausskit_successors and on (namespace, cluster, member) gausskit_store_up == 1) == 0
          and on (namespace, cluster) max by (namespace, cluster) (gausskit_members) > 1
          unless on (namespace, cluster) gausskit_alarm_accepted{code="no-failover-candidate"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: No member could take over in cluster {{ $labels.cluster }}
          description: "A failure now would stop writes. Run gausskit status for the reason of each member."

      - alert: GausskitMemberGone
        expr: |
          max by (namespace, cluster) (gausskit_members - gausskit_members_alive and on (namespace, cluster, member) gausskit_store_up == 1) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The managers of {{ $value }} members of cluster {{ $labels.cluster }} are not running
          description: Start them. If a member will not return, run gausskit remove.

      - alert: GausskitServerDown
        expr: gausskit_server_up == 0 and on (namespace, cluster, member) gausskit_downtime == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The database server of {{ $labels.member }} in cluster {{ $labels.cluster }} does not answer
          description: Read the server's log and the manager's log.

      - alert: GausskitManagerHangs
        expr: gausskit_manager_hangs == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The manager of {{ $labels.member }} in cluster {{ $labels.cluster }} hangs
          description: Restart the manager. Its database server keeps running.

      - alert: GausskitStoreAway
        expr: gausskit_store_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.member }} of cluster {{ $labels.cluster }} cannot use the store"
          description: Without the store no failover is possible, and in lease mode the primary stops. Check etcd and the network.

      - alert: GausskitStoreSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, cluster, member, le) (rate(gausskit_store_request_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The store is slow for {{ $labels.member }} of cluster {{ $labels.cluster }}
          description: One request in a hundred takes {{ $value | humanizeDuration }}. Higher latency can make leases expire. Check etcd's disks.

      - alert: GausskitLag
        expr: gausskit_lag_bytes > 64 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} of cluster {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind"
          description: Check network and disks of the member. With asynchronous replication it is not promoted beyond maxLag.

      - alert: GausskitDegraded
        expr: gausskit_degraded == 1 unless on (namespace, cluster) gausskit_alarm_accepted{code="degraded"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Writes of cluster {{ $labels.cluster }} are confirmed by too few standbys
          description: A failover now can lose writes. Bring the missing standbys back.

      - alert: GausskitWithoutLease
        expr: max by (namespace, cluster) (gausskit_by_pledges) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The primary of cluster {{ $labels.cluster }} continues without its lease
          description: The store is unreachable, and the primary runs in fail-safe mode. Losing one more member stops writes. Restore the store, and keep the managers running.

      - alert: GausskitRolesMove
        expr: changes(max by (namespace, cluster) (gausskit_term)[1h:1m]) > 2
        labels:
          severity: warning
        annotations:
          summary: The primary of cluster {{ $labels.cluster }} has changed {{ $value }} times in an hour
          description: Run gausskit history for the causes.

      - alert: GausskitPaused
        expr: max by (namespace, cluster) (gausskit_paused and on (namespace, cluster, member) gausskit_store_up == 1) == 1
        for: 1h
        labels:
          severity: info
        annotations:
          summary: Cluster {{ $labels.cluster }} is paused
          description: A failed primary is not replaced. Run gausskit resume when the work is done.

      - alert: GausskitMixedVersions
        expr: |
          count by (namespace, cluster) (count by (namespace, cluster, version, server_version) (gausskit_version_info{server_version!=""})) > 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The members of cluster {{ $labels.cluster }} have run different versions for an hour
          description: Finish the upgrade. gausskit status shows the versions of each member.

      - alert: GausskitAlarms
        expr: max by (namespace, cluster) (gausskit_alarms and on (namespace, cluster, member) gausskit_store_up == 1) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} has {{ $value }} alarms
          description: Run gausskit explain for advice.

      - alert: GausskitTwoSites
        expr: sum by (instance, job) (gausskit_site_takes_writes) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Both sites accept writes
          description: "Keep clients away from one of them, and let it return as the standby of the other: gausskit sdr query, then gausskit sdr start."

      - alert: GausskitSites
        expr: max by (instance, job) (gausskit_sites_alarms) > 0 or max by (instance, job) (gausskit_sites_status_age_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Disaster recovery between two sites needs attention
          description: "gausskit sdr query says what is wrong."
