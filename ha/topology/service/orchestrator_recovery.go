// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// This file converts the keys of an Orchestrator file that affect a recovery.

// endAnchor matches a $ that ends a regular expression or one of its alternatives.
var endAnchor = regexp.MustCompile(`([^\\])\$($|[|)])`) // read-only

// complaint records a problem with a key. Keys that earlier releases ignored use
// [legacyFile.unsupported], so that a file which ran with those releases still runs.
type complaint func(key, format string, args ...any)

// hostPattern converts a pattern for a host name to one for host:port. It returns "" if the pattern
// is empty or invalid.
func hostPattern(key, pattern string, complain complaint) string {
	if _, err := regexp.Compile(pattern); err != nil {
		complain(key, "%.300v", err)
		return ""
	}
	return endAnchor.ReplaceAllString(pattern, `${1}(?::\d+)?$$${2}`)
}

func (f *legacyFile) convertMembers(s *monitor.Settings) {
	var members []monitor.MemberSettings
	add := func(key string, patterns []string, m monitor.MemberSettings, complain complaint) {
		for _, pattern := range patterns {
			m.Match = hostPattern(key, pattern, complain)
			if m.Match != "" {
				members = append(members, m)
			}
		}
	}
	const zone, region, never, osc = "DataCenterPattern", "RegionPattern", "PromotionIgnoreHostnameFilters", "OSCIgnoreHostnameFilters"
	add(zone, []string{get[string](f, zone)}, monitor.MemberSettings{Zone: "${1}"}, f.reject)
	add(never, get[[]string](f, never), monitor.MemberSettings{Promotion: recovery.Never}, f.reject)
	for _, key := range []string{"RecoveryIgnoreHostnameFilters", "DiscoveryIgnoreHostnameFilters", "DiscoveryIgnoreReplicaHostnameFilters"} {
		add(key, get[[]string](f, key), monitor.MemberSettings{Ignore: true}, f.reject)
	}
	add(region, []string{optional[string](f, region)}, monitor.MemberSettings{Region: "${1}"}, f.unsupported)
	add(osc, optional[[]string](f, osc), monitor.MemberSettings{Tags: map[string]string{"osc": "false"}}, f.unsupported)
	s.Members = append(members, s.Members...)

	const aliases = "ClusterNameToAlias"
	byPattern := optional[map[string]string](f, aliases)
	for _, pattern := range slices.Sorted(maps.Keys(byPattern)) {
		if match := hostPattern(aliases, pattern, f.unsupported); match != "" && byPattern[pattern] != "" {
			s.Aliases = append(s.Aliases, monitor.AliasRule{Match: match, Alias: byPattern[pattern]})
		}
	}
}

// clusterPatterns converts cluster filters to patterns that match a whole name or alias.
func clusterPatterns(key string, filters []string, complain complaint) (patterns []string) {
	for _, filter := range filters {
		pattern := ".*(?:" + strings.TrimPrefix(filter, "alias~=") + ").*"
		if alias, exact := strings.CutPrefix(filter, "alias="); exact {
			pattern = regexp.QuoteMeta(alias)
		} else if filter == "*" {
			pattern = ".*"
		} else if _, err := regexp.Compile(strings.TrimPrefix(filter, "alias~=")); err != nil {
			complain(key, "%.300v", err)
			continue
		} else if _, err := regexp.Compile(pattern); err != nil { // an unterminated \Q swallows the parenthesis
			complain(key, "%.300v", err)
			continue
		}
		if filter != "" && pattern != "" {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

func (f *legacyFile) convertRecovery(r *monitor.Recovery) {
	const masters, intermediates = "RecoverMasterClusterFilters", "RecoverIntermediateMasterClusterFilters"
	r.Clusters = append(r.Clusters, clusterPatterns(masters, get[[]string](f, masters), f.reject)...)
	r.IntermediateClusters = append(r.IntermediateClusters, clusterPatterns(intermediates, optional[[]string](f, intermediates), f.unsupported)...)
	if len(r.Clusters) > 0 && !r.AllowUnfenced {
		f.note(masters, "an asynchronous master is replaced only if it can be fenced; Gausskit.recovery.allowUnfenced lifts this restriction")
	}
	r.SameZone = get[bool](f, "PreventCrossDataCenterMasterFailover") || r.SameZone
	r.SameRegion = optional[bool](f, "PreventCrossRegionMasterFailover") || r.SameRegion
	r.CoPrimaryOnly = optional[bool](f, "CoMasterRecoveryMustPromoteOtherCoMaster") || r.CoPrimaryOnly
	const apply = "ApplyMySQLPromotionAfterMasterFailover"
	if !optional[bool](f, apply) && string(f.key(apply).value) == "false" {
		r.ManualWrites = true
		f.note(apply, "a failover leaves the new master read-only, until a hook or an operator allows writes")
	}

	const minutesPerYear = 525_600
	minutes := func(n uint32) time.Duration { return time.Duration(min(n, minutesPerYear)) * time.Minute }
	r.CoolDown.Failover = cmp.Or(r.CoolDown.Failover, f.seconds("RecoveryPeriodBlockSeconds"), minutes(get[uint32](f, "RecoveryPeriodBlockMinutes")), time.Hour)
	const lag = "FailMasterPromotionOnLagMinutes"
	if limit := minutes(optional[uint32](f, lag)); limit > 0 && r.MaxLoss.Time == 0 {
		r.MaxLoss.Time = limit
		f.note(lag, "sets recovery.maxLoss.time; a failover is also refused beyond Gausskit.recovery.maxLoss.transactions")
	}
}

func (f *legacyFile) convertQueries(q *mysql.Queries) {
	for key, query := range map[string]*string{
		"DetectClusterAliasQuery": &q.ClusterAlias, "DetectClusterDomainQuery": &q.ClusterDomain, "DetectInstanceAliasQuery": &q.Alias,
		"DetectDataCenterQuery": &q.Zone, "DetectRegionQuery": &q.Region, "DetectPromotionRuleQuery": &q.Promotion,
	} {
		*query = cmp.Or(*query, optional[string](f, key))
	}
}

// convertTLS converts the TLS settings of the monitor's login. Without mutual TLS, Orchestrator
// uses them only for servers that require TLS.
func (f *legacyFile) convertTLS(my *MySQL) {
	const mutualKey, mixedKey = "MySQLTopologyUseMutualTLS", "MySQLTopologyUseMixedTLS"
	mutual, mixed := optional[bool](f, mutualKey), optional[bool](f, mixedKey) || f.key(mixedKey).value == nil
	converted := mysql.TLS{SkipVerify: optional[bool](f, "MySQLTopologySSLSkipVerify"), Optional: !mutual}
	readable := true
	for _, file := range []struct {
		key  string
		path *string
	}{{"MySQLTopologySSLCAFile", &converted.CA}, {"MySQLTopologySSLCertFile", &converted.Cert}, {"MySQLTopologySSLPrivateKeyFile", &converted.Key}} {
		*file.path = optional[string](f, file.key)
		if *file.path == "" || mutual || !mixed {
			continue
		}
		if opened, err := os.Open(*file.path); err != nil {
			readable = false
			f.unsupported(file.key, "%v; the monitor logs in without the MySQLTopologySSL files", err)
		} else {
			opened.Close()
		}
	}
	switch {
	case my.TLS != mysql.TLS{}:
	case mutual && converted == mysql.TLS{} && len(my.OptionFiles) == 0:
		f.reject(mutualKey, "needs MySQLTopologySSLCAFile or MySQLTopologySSLCertFile, or an option file in MySQLTopologyCredentialsConfigFile")
	case mutual, mixed && readable && converted.CA+converted.Cert != "":
		my.TLS = converted
	}
}

// missingFeatures explains the keys that change a recovery in Orchestrator and have no equivalent.
func missingFeatures() [][2]string {
	const semiSync = "the monitor never turns semi-synchronous replication on or off on a replica; enable it on every replica that may acknowledge commits"
	const publish = "the new master is not published there, so clients that look it up would keep using the old one; publish it from PostMasterFailoverProcesses"
	return [][2]string{
		{"ConsulAddress", publish},
		{"ZkAddress", publish},
		{"EnforceExactSemiSyncReplicas", semiSync},
		{"RecoverLockedSemiSyncMaster", semiSync},
		{"DetectSemiSyncEnforcedQuery", semiSync},
		{"RecoverNonWriteableMaster", "a read-only master is made writable only after a restart or an interrupted operation; otherwise read-only-primary is reported"},
		{"DiscoveryIgnoreMasterHostnameFilters", "a matching source is discovered as part of its replica's cluster, and can be failed over; add the patterns to RecoveryIgnoreHostnameFilters"},
		{"DiscoveryIgnoreReplicationUsernameFilters", "matching replicas are discovered, and can be promoted; list their hosts in DiscoveryIgnoreReplicaHostnameFilters"},
		{"MasterFailoverLostInstancesDowntimeMinutes", "no downtime begins after a failover, and the old master is rejoined when it returns; Gausskit.recovery.manualRejoin prevents that"},
	}
}

// differences explains the keys whose purpose the monitor serves in another way.
func differences() [][2]string {
	const lag = "is not run; lag and loss are measured by comparing GTID sets"
	const lost = "a replica with transactions that the new master lacks is reported, and is never promoted"
	const postpone = "all replicas are reattached at the same time, and a lagging one does not delay the hooks for longer than recovery.stepTimeout"
	return [][2]string{
		{"ReplicationLagQuery", lag},
		{"SlaveLagQuery", lag},
		{"FailMasterPromotionIfSQLThreadNotUpToDate", "the failover waits until the candidate has applied its relay log, instead of failing"},
		{"DetachLostReplicasAfterMasterFailover", lost},
		{"DetachLostSlavesAfterMasterFailover", lost},
		{"PostponeReplicaRecoveryOnLagMinutes", postpone},
		{"PostponeSlaveRecoveryOnLagMinutes", postpone},
		{"CandidateInstanceExpireMinutes", "a promotion rule from register-candidate does not expire"},
		{"FailureDetectionPeriodBlockMinutes", "the detection hooks run once for each failure"},
		{"MySQLHostnameResolveMethod", "host patterns are matched against the addresses that replication uses, which gausskit discover shows"},
	}
}

// explainKeys reports the keys that are set and are not converted.
func (f *legacyFile) explainKeys(c *Config) {
	isSet := func(key string) bool {
		k := f.key(key)
		k.used = true
		return !isEmpty(k.value)
	}
	for _, key := range missingFeatures() {
		if isSet(key[0]) {
			f.unsupported(key[0], "is not supported: %s, and remove this key", key[1])
		}
	}
	if isSet("ReplicationCredentialsQuery") && c.MySQL.ReplicationUser == "" {
		f.unsupported("ReplicationCredentialsQuery",
			"is not supported: a former master would replicate with the monitor's login; set Gausskit.mysql.replicationUser and replicationPassword")
	}
	hasRegions := c.MySQL.Queries.Region != "" || slices.ContainsFunc(c.Members, func(m monitor.MemberSettings) bool { return m.Region != "" })
	if c.Recovery.SameRegion && !hasRegions {
		f.unsupported("PreventCrossRegionMasterFailover", "restricts nothing, because no member has a region; set RegionPattern or DetectRegionQuery")
	}
	for _, key := range differences() {
		if isSet(key[0]) {
			f.note(key[0], key[1])
		}
	}
	// The monitor always does what these keys ask for.
	for _, key := range []string{
		"DelayMasterPromotionIfSQLThreadNotUpToDate", "MasterFailoverDetachReplicaMasterHost",
		"MasterFailoverDetachSlaveMasterHost", "UseSuperReadOnly",
	} {
		f.key(key).used = true
	}
}

// isEmpty reports whether a JSON value is absent or is the zero value of its type.
func isEmpty(raw json.RawMessage) bool {
	var value any
	if json.Unmarshal(raw, &value) != nil {
		return raw == nil
	}
	switch value := value.(type) {
	case []any:
		return len(value) == 0
	case map[string]any:
		return len(value) == 0
	}
	return value == nil || value == "" || value == false || value == 0.0
}
