// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"errors"
	"fmt"
	"time"
)

// NodeReform is the effect of the last reform on one instance, as reported by the primary. The
// primary reports the times and the type only for itself.
type NodeReform struct {
	Instance     int
	Own          bool       // true for the primary's row; only that row has timestamps and a reform type
	Type         ReformType // ReformUnknown if the server has no name for the type
	Start, End   time.Time
	Success      bool      // the outcome of the reform as a whole
	RedoStart    time.Time // this field and the next three are set only after a failover
	RedoEnd      time.Time
	HashmapBuilt time.Time // when on-demand recovery finished building its page map
	XLogBytes    int64     // amount of WAL replayed; -1 if unknown
	Action       Action    // what the reform did to the instance; unreliable for IDs above 30 because of a 32-bit overflow in the server
}

// NodeReformQuery returns a query that yields one [NodeReform] for each instance that was a member
// before or after the last reform. It works only on the primary; a standby returns an error.
//
// Release 5.1.0 reports the times in the server's zone without naming it, so they are treated as
// UTC. In that release, a missing time is shown as the time from the previous column, and rows are
// duplicated if a lower instance ID is unused.
func NodeReformQuery(r Release) (Query[NodeReform], error) {
	if !r.since(V510) {
		return Query[NodeReform]{}, unsupported("query_node_reform_info", r, V510)
	}
	at := timeColumn[NodeReform]
	if r.real() == V510 {
		at = localTimeColumn[NodeReform]
	}
	columns := []column[NodeReform]{
		intColumn("reform_node_id", func(n *NodeReform) *int { return &n.Instance }),
		{"reform_type", (*NodeReform).setType},
		at("reform_start_time", func(n *NodeReform) *time.Time { return &n.Start }),
		at("reform_end_time", func(n *NodeReform) *time.Time { return &n.End }),
		boolColumn("is_reform_success", func(n *NodeReform) *bool { return &n.Success }),
		at("redo_start_time", func(n *NodeReform) *time.Time { return &n.RedoStart }),
		at("redo_end_time", func(n *NodeReform) *time.Time { return &n.RedoEnd }),
		{"xlog_total_bytes", (*NodeReform).setBytes},
		at("hashmap_construct_time", func(n *NodeReform) *time.Time { return &n.HashmapBuilt }),
		wordColumn("action", func(n *NodeReform) *Action { return &n.Action }, ParseAction),
	}
	const call = "query_node_reform_info()"
	if r.real() == V510 {
		return ask(call, columns), nil
	}
	return ask(call, columns, "reform_start_time", "reform_end_time", "redo_start_time", "redo_end_time", "hashmap_construct_time"), nil
}

// setType parses the server's names for reform types (query_node_reform_info in pgstatfuncs.cpp),
// which differ from the library's.
func (n *NodeReform) setType(s string) error {
	n.Own = s != null // only the primary's own row has a non-NULL reform type
	switch s {
	case "Normal reform":
		n.Type = ReformOpenGaussNormal
	case "Failover":
		n.Type = ReformOpenGaussFailover
	case "Switchover":
		n.Type = ReformOpenGaussSwitchover
	case "NULL", null:
		n.Type = ReformUnknown
	default:
		return errors.New("want Normal reform, Failover, Switchover, NULL or -")
	}
	return nil
}

func (n *NodeReform) setBytes(s string) error {
	if isNull(s) {
		n.XLogBytes = -1
		return nil
	}
	var u uint64
	err := uintColumn("", func(*NodeReform) *uint64 { return &u }).set(nil, s)
	n.XLogBytes = int64(u)
	return err
}

// InfoQuery returns the query for the library's report on the current reform or the last completed
// one. Each row is one [Fact], and [ParseInfo] combines them into an [Info]. It works on every
// instance.
func InfoQuery(current bool, r Release) (Query[Fact], error) {
	if !r.since(V600RC1) {
		return Query[Fact]{}, unsupported("query_node_reform_info_from_dms", r, V600RC1)
	}
	which := 0
	if current {
		which = 1
	}
	return ask(fmt.Sprintf("query_node_reform_info_from_dms(%d)", which), []column[Fact]{
		textColumn("name", func(f *Fact) *string { return &f.Name }),
		textColumn("description", func(f *Fact) *string { return &f.Value }),
	}), nil
}

// PageHolder describes an instance's relationship to a page: the instance can be the page's master,
// its owner, or the holder of a copy. PageHolder is comparable.
type PageHolder struct {
	Instance int
	Master   bool // whether this instance holds the directory entry for the page
	Owner    bool // holds the page and serves it to other instances
	Copy     bool // holds a read-only copy
	Lock     LockMode
	MemLSN   uint32 // the page's LSN in memory; the server reports only the low 32 bits
	DiskLSN  uint32 // the page's LSN on disk (low 32 bits only)
	Dirty    bool   // the page in memory is newer than on disk
}

// PageHolderQuery returns the query for the holders of a page. The page is identified by the
// relation's SQL name, a fork (0 main, 1 free space, 2 visibility, 3 init) and a block. It works
// only on the primary; a standby returns an error. The result is empty if no instance holds the
// page.
func PageHolderQuery(relation string, fork int, block uint32, r Release) (Query[PageHolder], error) {
	if !r.since(V510) {
		return Query[PageHolder]{}, unsupported("query_page_distribution_info", r, V510)
	}
	lsn := func(name string, at func(*PageHolder) *uint32) column[PageHolder] {
		return column[PageHolder]{name, func(p *PageHolder, s string) error {
			var u uint64
			err := uintColumn("", func(*PageHolder) *uint64 { return &u }).set(nil, s)
			if err == nil && u > 1<<32-1 {
				err = errors.New("want a 32-bit number")
			}
			return assign(at(p))(uint32(u), err)
		}}
	}
	q := ask("query_page_distribution_info($1::text, $2::int4, $3::int4)", []column[PageHolder]{
		intColumn("instance_id", func(p *PageHolder) *int { return &p.Instance }),
		boolColumn("is_master", func(p *PageHolder) *bool { return &p.Master }),
		boolColumn("is_owner", func(p *PageHolder) *bool { return &p.Owner }),
		boolColumn("is_copy", func(p *PageHolder) *bool { return &p.Copy }),
		wordColumn("lock_mode", func(p *PageHolder) *LockMode { return &p.Lock }, ParseLockMode),
		lsn("mem_lsn", func(p *PageHolder) *uint32 { return &p.MemLSN }),
		lsn("disk_lsn", func(p *PageHolder) *uint32 { return &p.DiskLSN }),
		boolColumn("is_dirty", func(p *PageHolder) *bool { return &p.Dirty }),
	})
	q.Args = []any{relation, fork, int32(block)}
	return q, nil
}

// OnDemand is the state of on-demand recovery on an instance.
type OnDemand struct {
	Redo          string // redo LSN of the primary's last checkpoint, "X/Y"
	Replayed      string // LSN up to which the realtime build has read, "X/Y"
	HashmapUsed   uint64 // blocks in use in the page map
	HashmapTotal  uint64
	TrxnQueue     uint64 // blocks in the queue of transactions
	SegmentQueue  uint64 // blocks in the queue of segments
	InRecovery    bool
	State         ClusterState
	Build         BuildState
	Pause         PauseState
	RecordItems   uint64 // number of record items; always 0 in 6.0.0-RC1, which does not count them
	RecordItemsMB uint64 // memory used by the record items
}

// OnDemandQuery returns the query for the state of on-demand recovery. The result has one row. An
// instance without ss_enable_ondemand_recovery returns an error.
func OnDemandQuery(r Release) (Query[OnDemand], error) {
	if !r.since(V600RC1) {
		return Query[OnDemand]{}, unsupported("ondemand_recovery_status", r, V600RC1)
	}
	columns := []column[OnDemand]{
		textColumn("primary_checkpoint_redo_lsn", func(o *OnDemand) *string { return &o.Redo }),
		textColumn("realtime_build_replayed_lsn", func(o *OnDemand) *string { return &o.Replayed }),
		uintColumn("hashmap_used_blocks", func(o *OnDemand) *uint64 { return &o.HashmapUsed }),
		uintColumn("hashmap_total_blocks", func(o *OnDemand) *uint64 { return &o.HashmapTotal }),
		uintColumn("trxn_queue_blocks", func(o *OnDemand) *uint64 { return &o.TrxnQueue }),
		uintColumn("seg_queue_blocks", func(o *OnDemand) *uint64 { return &o.SegmentQueue }),
		boolColumn("in_ondemand_recovery", func(o *OnDemand) *bool { return &o.InRecovery }),
		wordColumn("ondemand_recovery_status", func(o *OnDemand) *ClusterState { return &o.State }, ParseClusterState),
		wordColumn("realtime_build_status", func(o *OnDemand) *BuildState { return &o.Build }, ParseBuildState),
		wordColumn("recovery_pause_status", func(o *OnDemand) *PauseState { return &o.Pause }, ParsePauseState),
		uintColumn("record_item_num", func(o *OnDemand) *uint64 { return &o.RecordItems }),
		uintColumn("record_item_mbytes", func(o *OnDemand) *uint64 { return &o.RecordItemsMB }),
	}
	if r.real() == V600RC1 {
		columns = columns[:len(columns)-2]
	}
	return ask("ondemand_recovery_status()", columns), nil
}

// TxnCache counts an instance's transaction status lookups, grouped by where the answer was found.
// It is comparable.
type TxnCache struct {
	VarCacheGets  uint64  // lookups answered from the cached result of the previous lookup
	HashCacheGets uint64  // lookups answered from the cache (ss_txnstatus_cache_size)
	NetworkGets   uint64  // lookups answered by another instance
	HashCacheTime float64 // average duration of a cache lookup, in microseconds
	NetworkTime   float64 // average duration of a lookup over the network, in microseconds
	HitRate       float64 // 0 to 1
	Evictions     uint64
	EvictionRefs  float64 // average number of uses of an entry before it was dropped
}

// TxnCacheQuery returns the query for the instance's counters. The result has one row.
func TxnCacheQuery(r Release) (Query[TxnCache], error) {
	if !r.since(V510) {
		return Query[TxnCache]{}, unsupported("ss_txnstatus_cache_stat", r, V510)
	}
	return ask("ss_txnstatus_cache_stat()", []column[TxnCache]{
		uintColumn("vcache_gets", func(c *TxnCache) *uint64 { return &c.VarCacheGets }),
		uintColumn("hcache_gets", func(c *TxnCache) *uint64 { return &c.HashCacheGets }),
		uintColumn("nio_gets", func(c *TxnCache) *uint64 { return &c.NetworkGets }),
		floatColumn("avg_hcache_gettime_us", func(c *TxnCache) *float64 { return &c.HashCacheTime }),
		floatColumn("avg_nio_gettime_us", func(c *TxnCache) *float64 { return &c.NetworkTime }),
		floatColumn("cache_hit_rate", func(c *TxnCache) *float64 { return &c.HitRate }),
		uintColumn("hcache_eviction", func(c *TxnCache) *uint64 { return &c.Evictions }),
		floatColumn("avg_eviction_refcnt", func(c *TxnCache) *float64 { return &c.EvictionRefs }),
	}), nil
}

// StorageIO is an instance's I/O activity through DSS. It is comparable.
type StorageIO struct {
	ReadKB  uint64 // kilobytes read per second
	WriteKB uint64 // kilobytes written per second
	IOs     int    // total number of I/O operations
}

// StorageIOQuery returns a query that measures I/O for 1 to 60 seconds. The query takes that long
// and returns one row.
func StorageIOQuery(seconds int, r Release) (Query[StorageIO], error) {
	const most = 60
	switch {
	case !r.since(V510):
		return Query[StorageIO]{}, unsupported("dss_io_stat", r, V510)
	case seconds < 1 || seconds > most:
		return Query[StorageIO]{}, fmt.Errorf("%w: the measurement duration is %d seconds: want 1 to %d", ErrInvalid, seconds, most)
	}
	return ask(fmt.Sprintf("dss_io_stat(%d)", seconds), []column[StorageIO]{
		uintColumn("read_kilobyte_per_sec", func(s *StorageIO) *uint64 { return &s.ReadKB }),
		uintColumn("write_kilobyte_per_sec", func(s *StorageIO) *uint64 { return &s.WriteKB }),
		intColumn("io_times", func(s *StorageIO) *int { return &s.IOs }),
	}), nil
}
