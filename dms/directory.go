// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"errors"
	"fmt"
	"strings"
)

// ResourceKind is the type of a directory entry. The numbers are those of the library
// (drc_res_type_e in dms_api.h).
type ResourceKind uint8

// The kinds that can be queried.
const (
	ResourcePage ResourceKind = 1 // a page of the database
	ResourceLock ResourceKind = 2 // a lock between instances
)

var resourceKindWords = words{{}, {"page"}, {"lock"}} // read-only

// String returns "page" or "lock".
func (k ResourceKind) String() string { return resourceKindWords.name("ResourceKind", int(k)) }

// MarshalText implements [encoding.TextMarshaler] and returns the same text as String.
func (k ResourceKind) MarshalText() ([]byte, error) {
	return resourceKindWords.marshal("kind of resource", int(k))
}

// Resource is an entry of the directory (DRC) in which DMS tracks the holders of each page and
// lock. An instance ID of -1 means none.
type Resource struct {
	ID           string // relation, fork and block of a page, or the numbers that identify a lock
	Master       int    // instance that keeps the entry
	Copies       InstanceSet
	Owner        int
	Lock         LockMode
	LastEDP      int         // instance with the newest of the page's earlier dirty copies (EDPs)
	Kind         int         // numeric value of the entry's [ResourceKind]
	InRecovery   bool        // unusable until recovery has finished
	CopyPromote  bool        // an instance that held a copy became the page's owner and may have to flush the page
	Partition    int         // partition of the directory
	EDPs         InstanceSet // instances with an older copy of the page
	LSN          uint64      // LSN of the page copy held by LastEDP
	Length       int         // length of the ID in bytes
	RecoverySkip bool
	Recycling    bool
	Converting   int      // instance whose request is being served
	Current      LockMode // the mode that the converting instance holds
	Requested    LockMode // the mode that the converting instance requests
}

// ResourceQuery returns the query for all directory entries of one kind. With a large buffer pool,
// the result is large. An instance returns only the entries that it keeps; with
// ss_enable_catalog_centralized the primary keeps all of them. On a standby, the query raises a
// warning.
//
// The result has one column, which holds each entry as an SQL record literal. Since 6.0.2 the
// function's declared column types do not match what it returns, so it cannot be used in a FROM
// clause.
func ResourceQuery(kind ResourceKind, r Release) (Query[Resource], error) {
	switch {
	case !r.since(V600RC1):
		return Query[Resource]{}, unsupported("query_all_drc_info", r, V600RC1)
	case kind != ResourcePage && kind != ResourceLock:
		return Query[Resource]{}, fmt.Errorf("%w: cannot query resources of kind %s: want page or lock", ErrInvalid, kind)
	}
	return Query[Resource]{
		SQL: fmt.Sprintf("select coalesce(r::text, '%s') as resource from (select query_all_drc_info(%d) as r) as t", null, kind-ResourcePage),
		columns: []column[Resource]{{"resource", func(row *Resource, text string) error {
			values, err := parseRecord(text)
			if err != nil {
				return err
			}
			return assign(row)(Query[Resource]{columns: resourceColumns()}.Row(values))
		}}},
	}, nil
}

func resourceColumns() []column[Resource] {
	return []column[Resource]{
		textColumn("resource_id", func(r *Resource) *string { return &r.ID }),
		idColumn("master_id", func(r *Resource) *int { return &r.Master }),
		uintColumn("copy_insts", func(r *Resource) *InstanceSet { return &r.Copies }),
		idColumn("claimed_owner", func(r *Resource) *int { return &r.Owner }),
		lockColumn("lock_mode", func(r *Resource) *LockMode { return &r.Lock }),
		idColumn("last_edp", func(r *Resource) *int { return &r.LastEDP }),
		intColumn("type", func(r *Resource) *int { return &r.Kind }),
		flagColumn("in_recovery", func(r *Resource) *bool { return &r.InRecovery }),
		flagColumn("copy_promote", func(r *Resource) *bool { return &r.CopyPromote }),
		intColumn("part_id", func(r *Resource) *int { return &r.Partition }),
		uintColumn("edp_map", func(r *Resource) *InstanceSet { return &r.EDPs }),
		uintColumn("lsn", func(r *Resource) *uint64 { return &r.LSN }),
		intColumn("len", func(r *Resource) *int { return &r.Length }),
		flagColumn("recovery_skip", func(r *Resource) *bool { return &r.RecoverySkip }),
		flagColumn("recycling", func(r *Resource) *bool { return &r.Recycling }),
		idColumn("converting_inst_id", func(r *Resource) *int { return &r.Converting }),
		lockColumn("converting_curr_mode", func(r *Resource) *LockMode { return &r.Current }),
		lockColumn("converting_req_mode", func(r *Resource) *LockMode { return &r.Requested }),
	}
}

// parseRecord splits an SQL record literal such as "(1,\"a b\",)". NULL becomes the empty string
// (record_out in rowtypes.cpp).
func parseRecord(text string) ([]string, error) {
	inner, ok := strings.CutPrefix(text, "(")
	if !ok || !strings.HasSuffix(inner, ")") {
		return nil, errors.New("want a record in parentheses")
	}
	inner = inner[:len(inner)-1]
	var values []string
	var b strings.Builder
	quoted := false
	for i := 0; i < len(inner); i++ {
		switch c := inner[i]; {
		case c == '\\' && i+1 < len(inner):
			i++
			b.WriteByte(inner[i])
		case c == '"' && quoted && i+1 < len(inner) && inner[i+1] == '"':
			i++
			b.WriteByte('"')
		case c == '"':
			quoted = !quoted
		case c == ',' && !quoted:
			values = append(values, b.String())
			b.Reset()
		default:
			b.WriteByte(c)
		}
	}
	if quoted {
		return nil, errors.New("unterminated quote")
	}
	return append(values, b.String()), nil
}
