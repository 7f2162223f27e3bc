// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"cmp"
	"database/sql"
	"hash/fnv"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// The field names in this file are those of Orchestrator and Ham4DB, including their misspellings.
// Fields for which the monitor has no value are left out.

type instanceKey struct {
	Hostname string
	Port     int
	DBType   string `json:",omitempty"`
	Cluster  string `json:"ClusterId,omitempty"`
}

func keyOf(address string) instanceKey {
	host, portText, _ := net.SplitHostPort(address) // an empty address gives the zero key
	port, _ := strconv.Atoi(portText)
	return instanceKey{Hostname: host, Port: port}
}

func keysOf(members []*topology.Member) []instanceKey {
	keys := make([]instanceKey, len(members))
	for i, m := range members {
		keys[i] = keyOf(m.Address)
	}
	return keys
}

func databaseType(kind topology.Kind) string {
	if kind == topology.MariaDB {
		return string(topology.MySQL)
	}
	return string(kind)
}

func timestamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.DateTime)
}

func seconds(d time.Duration, valid bool) sql.NullInt64 {
	if !valid {
		return sql.NullInt64{}
	}
	return sql.NullInt64{Int64: int64(d.Seconds()), Valid: true}
}

type clusterInfo struct {
	ClusterName, ClusterAlias, ClusterDomain, DatabaseType             string
	CountInstances                                                     int
	HeuristicLag                                                       int64
	HasAutomatedMasterRecovery, HasAutomatedIntermediateMasterRecovery bool
}

// clusterName returns the primary's address, which Orchestrator uses as the cluster name.
func clusterName(c *monitor.Cluster) string { return cmp.Or(c.Primary, c.Name) }

func infoOf(c *monitor.Cluster) clusterInfo {
	info := clusterInfo{
		ClusterName: clusterName(c), ClusterAlias: cmp.Or(c.Alias, c.Name), DatabaseType: databaseType(c.Kind), CountInstances: c.Members,
		HasAutomatedMasterRecovery: c.Recovery, HasAutomatedIntermediateMasterRecovery: c.Recovery,
	}
	if primary := c.Snapshot.Member(c.Primary); primary != nil {
		info.ClusterDomain = primary.Labels.ClusterDomain
	}
	for i := range c.Snapshot.Members {
		info.HeuristicLag = max(info.HeuristicLag, seconds(lagTime(&c.Snapshot.Members[i])).Int64)
	}
	return info
}

type coordinates struct {
	LogFile string
	LogPos  uint64
}

// States of a replication thread.
const (
	threadAbsent = iota - 1
	threadStopped
	threadRunning
	threadOther
)

type instance struct {
	Key, MasterKey, UpstreamKey                instanceKey
	Replicas, SlaveHosts, DownstreamKeyMap     []instanceKey
	ClusterName, SuggestedClusterAlias         string
	ClusterID                                  string `json:"ClusterId"`
	InstanceAlias, Version, Role, DBState      string
	DataCenter, Region, PromotionRule          string
	ReadOnly, IsCoMaster, IsCandidate          bool
	ReplicationDepth                           int
	Uptime                                     int64
	Problems                                   []string
	LastSeenTimestamp                          string
	SecondsSinceLastSeen                       sql.NullInt64
	IsLastCheckValid, IsRecentlyChecked        bool
	IsUpToDate, IsDowntimed                    bool
	DowntimeReason, DowntimeOwner              string
	DowntimeEndTimestamp                       string
	SemiSyncMasterEnabled                      bool
	SemiSyncMasterStatus                       bool
	SemiSyncMasterWaitForReplicaCount          int
	SemiSyncMasterClients                      int
	SemiSyncReplicaEnabled                     bool
	SemiSyncReplicaStatus                      bool
	SQLRunning                                 bool `json:"Slave_SQL_Running"`
	IORunning                                  bool `json:"Slave_IO_Running"`
	SQLThreadRunning                           bool `json:"ReplicationSQLThreadRuning"`
	IOThreadRunning                            bool `json:"ReplicationIOThreadRuning"`
	ReplicationSQLThreadState                  int
	ReplicationIOThreadState                   int
	LastSQLError, LastIOError                  string
	SQLDelay                                   int64
	SecondsBehindMaster, ReplicationLagSeconds sql.NullInt64
	SlaveLagSeconds                            sql.NullInt64
	*binlogFields
}

// binlogFields are present for MySQL and MariaDB.
type binlogFields struct {
	ServerID                                             uint32
	ServerUUID, MasterUUID, GTIDMode                     string
	BinlogFormat                                         string `json:"Binlog_format"`
	LogBinEnabled, HasReplicationFilters                 bool
	LogSlaveUpdatesEnabled, LogReplicationUpdatesEnabled bool
	SelfBinlogCoordinates                                coordinates
	SupportsOracleGTID, UsingOracleGTID                  bool
	UsingMariaDBGTID                                     bool
	ExecutedGtidSet, GtidPurged, GtidErrant              string
}

func promotionRules() map[recovery.Promotion]string {
	return map[recovery.Promotion]string{recovery.Prefer: "prefer", recovery.Neutral: "neutral", recovery.Avoid: "prefer_not", recovery.Never: "must_not"}
}

// roleOf returns the name that Ham4DB uses for a member's role.
func roleOf(s topology.Snapshot, m *topology.Member) string {
	switch {
	case m.Role == topology.Primary:
		return "primary"
	case m.Role == topology.Replica && s.Depth(m.Address) > 1:
		return "cascade"
	}
	return "standby"
}

func has(c *monitor.Cluster, m *topology.Member, code topology.Code) bool {
	return slices.ContainsFunc(c.Problems, func(p topology.Problem) bool { return p.Code == code && p.Member == m.Address })
}

func instanceOf(c *monitor.Cluster, m *topology.Member) instance {
	s := c.Snapshot
	traits := c.Traits[m.Address]
	replicas := keysOf(c.Snapshot.Children(m.Address))
	lag := seconds(lagTime(m))
	in := instance{
		Key: keyOf(m.Address), MasterKey: keyOf(m.Parent), UpstreamKey: keyOf(m.Parent), Replicas: replicas, SlaveHosts: replicas, DownstreamKeyMap: replicas,
		ClusterName: clusterName(c), SuggestedClusterAlias: cmp.Or(c.Alias, c.Name), ClusterID: c.Name, Version: m.Version, Role: roleOf(s, m), DBState: m.State,
		DataCenter: traits.Zone, PromotionRule: cmp.Or(promotionRules()[traits.Promotion], "neutral"), IsCandidate: traits.Promotion == recovery.Prefer,
		ReadOnly: !m.Writable, ReplicationDepth: s.Depth(m.Address), Uptime: seconds(m.Seen.Sub(m.Started), !m.Started.IsZero()).Int64, Problems: []string{},
		LastSeenTimestamp: timestamp(m.Seen), SecondsSinceLastSeen: seconds(time.Since(m.Seen), !m.Seen.IsZero()),
		IsLastCheckValid: m.Up(), IsRecentlyChecked: true, IsUpToDate: true, IsDowntimed: traits.Downtime,
		SemiSyncMasterEnabled: m.Sync.Required > 0, SemiSyncMasterStatus: m.Sync.Required > 0 && !m.Sync.FellBack,
		SemiSyncMasterWaitForReplicaCount: m.Sync.Required, SemiSyncMasterClients: m.Sync.Connected, SemiSyncReplicaStatus: synchronous(s, m),
		ReplicationSQLThreadState: threadAbsent, ReplicationIOThreadState: threadAbsent,
		SecondsBehindMaster: lag, ReplicationLagSeconds: lag, SlaveLagSeconds: lag, binlogFields: binlogOf(c, m),
	}
	in.InstanceAlias, in.Region = m.Labels.Alias, traits.Region
	in.Key.DBType, in.Key.Cluster = databaseType(c.Kind), c.Name
	in.IsCoMaster = slices.ContainsFunc(s.Ancestors(m.Address), func(a *topology.Member) bool { return a.Parent == m.Address })
	if d := cmp.Or(downtimeOf(c, m.Address), downtimeOf(c, "")); d != nil {
		in.IsDowntimed = true
		in.DowntimeReason = d.Reason
		in.DowntimeOwner = d.Actor
		in.DowntimeEndTimestamp = timestamp(d.Until)
	}
	if u := m.Upstream; u != nil {
		in.setLink(u)
	}
	switch {
	case !m.Up():
		in.Problems = append(in.Problems, "last_check_invalid")
	case m.Upstream != nil && !m.Replicating():
		in.Problems = append(in.Problems, "not_replicating")
	case has(c, m, topology.ReplicaLagging):
		in.Problems = append(in.Problems, "replication_lag")
	}
	if has(c, m, topology.ErrantTransactions) {
		in.Problems = append(in.Problems, "errant_gtid")
	}
	return in
}

func (in *instance) setLink(u *topology.Upstream) {
	in.SQLRunning, in.IORunning = u.Applying, u.State == topology.Streaming
	in.SQLThreadRunning, in.IOThreadRunning = in.SQLRunning, in.IORunning
	in.LastSQLError = u.ApplyError
	in.LastIOError = u.Error
	in.SQLDelay = int64(u.Delay.Seconds())
	in.SemiSyncReplicaEnabled = u.Acknowledges
	in.ReplicationSQLThreadState, in.ReplicationIOThreadState = threadStopped, threadStopped
	if u.Applying {
		in.ReplicationSQLThreadState = threadRunning
	}
	switch u.State {
	case topology.Streaming:
		in.ReplicationIOThreadState = threadRunning
	case topology.Connecting:
		in.ReplicationIOThreadState = threadOther
	}
}

func binlogOf(c *monitor.Cluster, m *topology.Member) *binlogFields {
	b := m.Binlog
	if b == nil {
		return nil
	}
	gtids := func(p topology.Position) string {
		if p.GTIDs == nil {
			return ""
		}
		return p.GTIDs.String()
	}
	follows := b.UsesGTID && m.Upstream != nil
	f := &binlogFields{
		ServerID:                     b.ServerID,
		GTIDMode:                     b.GTIDMode,
		BinlogFormat:                 b.Format,
		LogBinEnabled:                b.Enabled,
		HasReplicationFilters:        b.Filtered,
		LogSlaveUpdatesEnabled:       b.LogsApplied,
		LogReplicationUpdatesEnabled: b.LogsApplied,
		SelfBinlogCoordinates:        coordinates{b.File, b.Offset},
		SupportsOracleGTID:           strings.HasPrefix(b.GTIDMode, "ON"),
		UsingOracleGTID:              follows && m.Kind == topology.MySQL,
		UsingMariaDBGTID:             follows && m.Kind == topology.MariaDB,
		ExecutedGtidSet:              gtids(m.Applied),
		GtidPurged:                   gtids(m.Purged),
	}
	if m.Kind == topology.MySQL {
		f.ServerUUID = m.ID
		if m.Upstream != nil {
			f.MasterUUID = m.Upstream.ID
		}
	}
	primary := c.Snapshot.Member(c.Primary)
	if primary != nil && has(c, m, topology.ErrantTransactions) && m.Applied.GTIDs != nil && primary.Received.GTIDs != nil {
		f.GtidErrant = m.Applied.GTIDs.Subtract(*primary.Received.GTIDs).String()
	}
	return f
}

type analysis struct {
	AnalyzedInstanceKey, AnalyzedInstanceMasterKey instanceKey
	AnalyzedInstanceUpstreamKey                    instanceKey
	AnalyzedInstanceDataCenter                     string
	ClusterDetails                                 clusterInfo
	Analysis, Description                          string
	StructureAnalysis                              []string
	IsMaster, IsCoMaster, IsReadOnly               bool
	LastCheckValid, IsDowntimed                    bool
	ReplicationDepth                               int
	Replicas, SlaveHosts, Downstreams              []instanceKey
	CountReplicas, CountValidReplicas              int
	CountValidReplicatingReplicas                  int
	CountReplicasFailingToConnectToMaster          int
}

const noProblem = "NoProblem"

// analysisOf returns a member's warnings and its most severe problem. It skips problems that have
// no name in the legacy API.
func analysisOf(c *monitor.Cluster, m *topology.Member) analysis {
	in := instanceOf(c, m)
	a := analysis{
		AnalyzedInstanceKey: in.Key, AnalyzedInstanceMasterKey: in.MasterKey, AnalyzedInstanceUpstreamKey: in.MasterKey, AnalyzedInstanceDataCenter: in.DataCenter,
		ClusterDetails: infoOf(c), Analysis: noProblem, IsMaster: m.Role == topology.Primary, IsCoMaster: in.IsCoMaster, IsReadOnly: in.ReadOnly,
		LastCheckValid: m.Up(), IsDowntimed: in.IsDowntimed, ReplicationDepth: in.ReplicationDepth,
		Replicas: in.Replicas, SlaveHosts: in.Replicas, Downstreams: in.Replicas, CountReplicas: len(in.Replicas),
	}
	for _, r := range c.Snapshot.Children(m.Address) {
		if r.Up() {
			a.CountValidReplicas++
		}
		if r.Replicating() {
			a.CountValidReplicatingReplicas++
		} else if r.Up() && r.Upstream != nil && r.Upstream.State == topology.Connecting {
			a.CountReplicasFailingToConnectToMaster++
		}
	}
	for _, p := range c.Problems {
		switch {
		case p.Member != m.Address || p.Orchestrator == "":
		case strings.HasSuffix(p.Orchestrator, "StructureWarning"):
			a.StructureAnalysis = append(a.StructureAnalysis, p.Orchestrator)
		case a.Analysis == noProblem:
			a.Analysis, a.Description = p.Orchestrator, p.Evidence
		}
	}
	return a
}

type recoveryEntry struct {
	ID            uint32 `json:"Id"`
	UID           string
	AnalysisEntry struct {
		AnalyzedInstanceKey   instanceKey
		ClusterDetails        clusterInfo
		Analysis, CommandHint string
	}
	SuccessorKey                                        *instanceKey
	IsActive, IsSuccessful, Acknowledged                bool
	AllErrors                                           []string
	RecoveryStartTimestamp, RecoveryEndTimestamp        string
	AcknowledgedAt, AcknowledgedBy, AcknowledgedComment string
}

// failedMember returns the member that an operation replaced.
func failedMember(r *recovery.Record) string { return cmp.Or(r.Plan.Request.Member, r.Plan.Primary) }

func recoveryOf(c *monitor.Cluster, r *recovery.Record) recoveryEntry {
	id := fnv.New32a()
	_, _ = id.Write([]byte(r.ID)) // never fails
	e := recoveryEntry{
		ID: id.Sum32(), UID: r.ID, IsActive: r.Outcome == recovery.Running, IsSuccessful: r.Outcome == recovery.Done, AllErrors: []string{},
		RecoveryStartTimestamp: timestamp(r.Started), RecoveryEndTimestamp: timestamp(r.Ended),
	}
	a := &e.AnalysisEntry
	a.AnalyzedInstanceKey = keyOf(failedMember(r))
	a.ClusterDetails = infoOf(c)
	a.Analysis = "DeadMaster"
	a.ClusterDetails.ClusterName = r.Plan.Primary
	switch {
	case r.Plan.Request.Operation == recovery.Repair:
		a.Analysis = "DeadIntermediateMaster"
	case r.Plan.Request.Operation == recovery.Switchover:
		a.CommandHint = "graceful-master-takeover"
	case r.Plan.Request.Force:
		a.CommandHint = "force-master-failover"
	}
	if e.IsSuccessful {
		e.SuccessorKey = new(keyOf(r.Plan.Target))
	}
	if r.Error != "" {
		e.AllErrors = append(e.AllErrors, r.Error)
	}
	if ack := c.Acknowledged; ack != nil && !e.IsActive && ack.At.After(r.Ended) {
		e.Acknowledged = true
		e.AcknowledgedAt = timestamp(ack.At)
		e.AcknowledgedBy = ack.Actor
		e.AcknowledgedComment = ack.Text
	}
	return e
}
