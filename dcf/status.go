// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// StreamInfo is a node's view of its group. It is the response of the library's
// dcf_query_stream_info, which openGauss shows as dcf_replication_info. Positions are entry numbers
// in the group's log, starting at 1.
type StreamInfo struct {
	StreamID          int
	LocalNodeID       int
	Role              Role   // the role of this node
	Term              uint64 // the DCF term, not the term of gs_ctl failover
	ElectionMode      ElectionMode
	RunMode           RunMode // "work_mode"
	HeartbeatInterval time.Duration
	ElectionTimeout   time.Duration
	AutoPriority      bool // the library sets priorities automatically
	SwitchThreshold   int  // dcf_election_switch_threshold, in seconds
	Group             int
	Priority          int64
	LeaderGroup       int
	InMajority        bool
	Applied           uint64
	Commit            uint64
	First             uint64
	Last              uint64
	ClusterMinApplied *uint64    // known only to the leader
	Leader            *Leader    // nil if no leader is known
	Nodes             []NodeInfo // includes failed nodes; only the Match field shows that a node has failed
	Extra             map[string]json.RawMessage
}

// Leader identifies the leader and its address.
type Leader struct {
	ID   int
	IP   string
	Port int // the DCF port, not the database port
}

// NodeInfo is one node of the group as seen by the reporting node.
type NodeInfo struct {
	ID   int    `json:"node_id"`
	IP   string `json:"ip"`
	Port int    `json:"port"` // the DCF port
	Role Role   `json:"role"`
	// The node's replication progress. Only the leader reports it.
	Next    *uint64 `json:"next_index,omitempty"`
	Match   *uint64 `json:"match_index,omitempty"`
	Applied *uint64 `json:"apply_index,omitempty"`
}

// wireInfo lists the JSON members in the order in which the library writes them (append_stream_info
// in dcf_interface.c).
type wireInfo struct {
	StreamID          int        `json:"stream_id"`
	LocalNodeID       int        `json:"local_node_id"`
	Role              Role       `json:"role"`
	Term              uint64     `json:"term"`
	ElectionMode      uint8      `json:"run_mode"`
	RunMode           uint8      `json:"work_mode"`
	HeartbeatMS       uint32     `json:"hb_interval"`
	ElectionMS        uint32     `json:"elc_timeout"`
	AutoPriority      uint8      `json:"auto_elc_pri_en"`
	SwitchThreshold   int        `json:"elc_switch_thd"`
	Group             int        `json:"group"`
	Priority          int64      `json:"priority"`
	LeaderGroup       int        `json:"leader_group"`
	InMajority        uint8      `json:"is_in_major"`
	Applied           uint64     `json:"applied_index"`
	Commit            uint64     `json:"commit_index"`
	First             uint64     `json:"first_index"`
	Last              uint64     `json:"last_index"`
	ClusterMinApplied *uint64    `json:"cluster_min_apply_idx,omitempty"`
	LeaderID          *int       `json:"leader_id"`
	LeaderIP          *string    `json:"leader_ip"`
	LeaderPort        *int       `json:"leader_port"`
	Nodes             []NodeInfo `json:"nodes"`
}

var (
	// requiredInfo lists the JSON fields that every stream report must contain.
	requiredInfo = [...]string{"local_node_id", "role", "term", "work_mode", "nodes"}

	// knownInfo lists all members of wireInfo.
	knownInfo = [...]string{"stream_id", "local_node_id", "role", "term", "run_mode", "work_mode", "hb_interval",
		"elc_timeout", "auto_elc_pri_en", "elc_switch_thd", "group", "priority", "leader_group", "is_in_major",
		"applied_index", "commit_index", "first_index", "last_index", "cluster_min_apply_idx", "leader_id", "leader_ip",
		"leader_port", "nodes"}
)

// ParseStreamInfo parses one JSON object from dcf_query_stream_info. Unknown JSON fields are kept in
// Extra. Errors match [ErrInvalid].
func ParseStreamInfo(text string) (StreamInfo, error) {
	var all map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		return StreamInfo{}, badInfo("stream info", err)
	}
	for _, name := range requiredInfo {
		if v, ok := all[name]; !ok || string(v) == "null" {
			return StreamInfo{}, badInfo("stream info", fmt.Errorf("JSON key %q is missing", name))
		}
	}
	var w wireInfo
	if err := json.Unmarshal([]byte(text), &w); err != nil {
		return StreamInfo{}, badInfo("stream info", err)
	}
	if w.RunMode > uint8(RunMinority) || w.ElectionMode > uint8(ElectionDisabled) {
		return StreamInfo{}, badInfo("stream info", fmt.Errorf("run_mode %d, work_mode %d: want 0 to %d and 0 to %d",
			w.ElectionMode, w.RunMode, ElectionDisabled, RunMinority))
	}
	s := w.info()
	for _, name := range knownInfo {
		delete(all, name)
	}
	for name := range all {
		// encoding/json ignores case and would decode "ROLE" as "role". Reject any name that
		// differs from a known field only in case.
		if slices.ContainsFunc(knownInfo[:], func(m string) bool { return strings.EqualFold(m, name) }) {
			return StreamInfo{}, badInfo("stream info", fmt.Errorf("JSON key %q differs in letter case from the key that the library writes", name))
		}
		s.Extra = all
	}
	return s, nil
}

func badInfo(what string, err error) error { return fmt.Errorf("%w: %s: %w", ErrInvalid, what, err) }

func (w wireInfo) info() StreamInfo {
	s := StreamInfo{
		StreamID: w.StreamID, LocalNodeID: w.LocalNodeID, Role: w.Role, Term: w.Term,
		ElectionMode: ElectionMode(w.ElectionMode), RunMode: RunMode(w.RunMode),
		HeartbeatInterval: time.Duration(w.HeartbeatMS) * time.Millisecond,
		ElectionTimeout:   time.Duration(w.ElectionMS) * time.Millisecond,
		AutoPriority:      w.AutoPriority != 0, SwitchThreshold: w.SwitchThreshold,
		Group: w.Group, Priority: w.Priority, LeaderGroup: w.LeaderGroup, InMajority: w.InMajority != 0,
		Applied: w.Applied, Commit: w.Commit, First: w.First, Last: w.Last, ClusterMinApplied: w.ClusterMinApplied,
		Nodes: w.Nodes,
	}
	if w.LeaderID != nil && w.LeaderIP != nil && w.LeaderPort != nil {
		s.Leader = &Leader{*w.LeaderID, *w.LeaderIP, *w.LeaderPort}
	}
	return s
}

// String formats the object as the library does, followed by the JSON fields in Extra.
func (s StreamInfo) String() string {
	w := wireInfo{
		StreamID: s.StreamID, LocalNodeID: s.LocalNodeID, Role: s.Role, Term: s.Term,
		ElectionMode: uint8(s.ElectionMode), RunMode: uint8(s.RunMode),
		HeartbeatMS: uint32(s.HeartbeatInterval.Milliseconds()), ElectionMS: uint32(s.ElectionTimeout.Milliseconds()),
		AutoPriority: bit(s.AutoPriority), SwitchThreshold: s.SwitchThreshold, Group: s.Group, Priority: s.Priority,
		LeaderGroup: s.LeaderGroup, InMajority: bit(s.InMajority), Applied: s.Applied, Commit: s.Commit,
		First: s.First, Last: s.Last, ClusterMinApplied: s.ClusterMinApplied, Nodes: s.Nodes,
	}
	if w.Nodes == nil {
		w.Nodes = []NodeInfo{}
	}
	if s.Leader != nil {
		w.LeaderID = &s.Leader.ID
		w.LeaderIP = &s.Leader.IP
		w.LeaderPort = &s.Leader.Port
	}
	text := marshalInfo(w)
	if len(s.Extra) > 0 {
		text = strings.TrimSuffix(text, "}") + "," + strings.TrimPrefix(marshalInfo(s.Extra), "{")
	}
	return text
}

// Node returns the information about the node with this ID, and whether it is listed.
func (s StreamInfo) Node(id int) (NodeInfo, bool) {
	i := slices.IndexFunc(s.Nodes, func(n NodeInfo) bool { return n.ID == id })
	if i < 0 {
		return NodeInfo{}, false
	}
	return s.Nodes[i], true
}

// ClusterInfo is a node's view of each of its streams. It is the response of the library's
// dcf_query_cluster_info.
type ClusterInfo struct {
	LocalNodeID int // 0 before the node was started
	Streams     []StreamInfo
}

type wireCluster struct {
	LocalNodeID *int              `json:"local_node_id"`
	Streams     []json.RawMessage `json:"stream_list"`
}

// ParseClusterInfo parses the library's response, a JSON object (append_cluster_info in
// dcf_interface.c). Errors match [ErrInvalid].
func ParseClusterInfo(text string) (ClusterInfo, error) {
	var w wireCluster
	var all map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		return ClusterInfo{}, badInfo("cluster info", err)
	}
	for name := range all {
		if name != "local_node_id" && name != "stream_list" {
			return ClusterInfo{}, badInfo("cluster info", fmt.Errorf("unknown JSON key %q", name))
		}
	}
	if err := json.Unmarshal([]byte(text), &w); err != nil {
		return ClusterInfo{}, badInfo("cluster info", err)
	}
	if w.LocalNodeID == nil || w.Streams == nil {
		return ClusterInfo{}, badInfo("cluster info", fmt.Errorf("the keys local_node_id and stream_list are required"))
	}
	c := ClusterInfo{LocalNodeID: *w.LocalNodeID}
	for i, stream := range w.Streams {
		s, err := ParseStreamInfo(string(stream))
		if err != nil {
			return ClusterInfo{}, fmt.Errorf("stream_list, element %d: %w", i, err)
		}
		c.Streams = append(c.Streams, s)
	}
	return c, nil
}

// String writes the object as the library does.
func (c ClusterInfo) String() string {
	w := wireCluster{&c.LocalNodeID, []json.RawMessage{}}
	for _, s := range c.Streams {
		w.Streams = append(w.Streams, json.RawMessage(s.String()))
	}
	return marshalInfo(w)
}

func bit(b bool) uint8 {
	if b {
		return 1
	}
	return 0
}

// marshalInfo encodes JSON without HTML escaping. Encoding fails only for an invalid role, in which
// case the result holds the error text.
func marshalInfo(v any) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return fmt.Sprintf("{%q:%q}", "error", err)
	}
	return strings.TrimSuffix(b.String(), "\n")
}
