// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"encoding/base64"
	"encoding/binary"
	"errors"

	"github.com/gausskit/gausskit/ha/wal"
)

// protocolVersion changes whenever members with different releases would compute different digests.
const protocolVersion = 1

// operation is what a request asks of a member.
type operation string

const (
	opHello    operation = "hello"    // list the databases
	opQuick    operation = "quick"    // run the quick check
	opSample   operation = "sample"   // describe sampled pages of the primary's next tables
	opStamps   operation = "stamps"   // describe a standby's pages where they differ from that sample
	opOlder    operation = "older"    // find the primary's pages that are older than those
	opOpen     operation = "open"     // connect to a database
	opList     operation = "list"     // list its relations
	opHold     operation = "hold"     // keep the primary from removing row versions until the next hold
	opPosition operation = "position" // report a WAL position that includes everything visible now
	opScan     operation = "scan"     // check relations and compute digests
	opDigest   operation = "digest"   // compute the digests of some blocks again
	opRows     operation = "rows"     // identify each row of some blocks
	opValue    operation = "value"    // read a sequence, or the digest of a whole table
)

// request is a message from the command to a member.
type request struct {
	Version int       `json:"version"`
	Number  int64     `json:"number"`
	Op      operation `json:"op"`
	// After is a WAL position that a standby must replay first, within WaitMillis. With Settle, a primary
	// first waits for the commits that standbys may already show.
	After      wal.LSN `json:"after,omitempty"`
	Settle     bool    `json:"settle,omitempty"`
	WaitMillis int64   `json:"waitMillis,omitempty"`

	Databases []string `json:"databases,omitempty"`
	Temporary string   `json:"temporary,omitempty"` // the primary's schema with the temporary functions
	AfterOID  int64    `json:"afterOid,omitempty"`
	Shared    bool     `json:"shared,omitempty"`
	Tables    []string `json:"tables,omitempty"`

	Sample *pageSample `json:"sample,omitempty"`

	Items      []item `json:"items,omitempty"`
	Compare    bool   `json:"compare,omitempty"`
	AnyAccess  bool   `json:"anyAccess,omitempty"` // the command reads result.Access
	AllIndexed bool   `json:"allIndexed,omitempty"`
	Rate       int64  `json:"rate,omitempty"` // bytes per second
}

// item is a part of a relation. A scan covers the chunk that begins at From. Other operations cover
// Width blocks from each of the Starts.
type item struct {
	entry
	From   int64   `json:"from,omitempty"`
	Starts []int64 `json:"starts,omitempty"`
	Width  int64   `json:"width,omitempty"`
}

// reply is a member's answer to the request with the same number.
type reply struct {
	Number  int64  `json:"number"`
	Working bool   `json:"working,omitempty"` // only a sign of life
	Error   string `json:"error,omitempty"`   // the member cannot continue
	Late    string `json:"late,omitempty"`    // why the wait before the operation has expired
	// Skipped means that the database cannot be checked. There is no finding if it was dropped.
	Skipped bool    `json:"skipped,omitempty"`
	Report  *Report `json:"report,omitempty"`

	Standby   bool     `json:"standby,omitempty"`
	Position  wal.LSN  `json:"position,omitempty"`
	Databases []string `json:"databases,omitempty"`
	Closed    []string `json:"closed,omitempty"` // databases that accept no connections
	Sizes     numbers  `json:"sizes,omitempty"`
	Notes     []string `json:"notes,omitempty"`
	Temporary string   `json:"temporary,omitempty"`
	NoAmcheck bool     `json:"noAmcheck,omitempty"`
	Refused   bool     `json:"refused,omitempty"` // the server does not run its checker on a standby
	Entries   []entry  `json:"entries,omitempty"`
	Results   []result `json:"results,omitempty"` // one for each item

	Samples bool        `json:"samples,omitempty"` // the member takes part in opSample and the following operations
	Sample  *pageSample `json:"sample,omitempty"`
	LastOID int64       `json:"lastOid,omitempty"` // the last relation that opSample has covered; 0 at the end
}

// result is the outcome for one item.
type result struct {
	Writes  uint64   `json:"writes,omitempty"` // see [session.writes]
	Finding *Finding `json:"finding,omitempty"`
	Blocks  int64    `json:"blocks,omitempty"` // of the whole relation
	Bytes   int64    `json:"bytes,omitempty"`  // that were checked
	Whole   bool     `json:"whole,omitempty"`  // Values describes the whole relation, not blocks
	Access  access   `json:"access,omitempty"`
	Values  numbers  `json:"values,omitempty"`
}

// numbers is a list that is encoded in base64, which is half as long as a JSON array.
type numbers []uint64

// MarshalText encodes the list.
func (n numbers) MarshalText() ([]byte, error) {
	data, err := binary.Append(nil, binary.BigEndian, []uint64(n))
	return base64.StdEncoding.AppendEncode(nil, data), err
}

// UnmarshalText decodes the list.
func (n *numbers) UnmarshalText(text []byte) error {
	data, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil || len(data)%8 != 0 {
		return errors.New("invalid list of numbers")
	}
	*n = make(numbers, len(data)/8)
	_, err = binary.Decode(data, binary.BigEndian, []uint64(*n))
	return err
}

// at returns an element, or 0 past the end.
func (n numbers) at(i int) uint64 {
	if i < len(n) {
		return n[i]
	}
	return 0
}
