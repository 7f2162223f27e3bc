// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"fmt"
	"strconv"
)

// ID identifies an allocation unit, a block within one, or a node of the file table. The volume is
// in bits 0 to 9, the allocation unit in 10 to 43, the block in 44 to 60, and the item in 61 to 63
// (st_auid_t in src/common/persist/dss_au.h). Its text form is the number that dsscmd prints,
// followed by its parts.
type ID uint64

const (
	// NoID marks the end of a list or an empty slot (DSS_INVALID_64).
	NoID ID = 1<<64 - 1
	// initID is stored in a block's owner field during initialization (DSS_BLOCK_ID_INIT).
	initID ID = 1<<64 - 2

	itemAux = 1 // item bit: the ID refers to an auxiliary block or a partly written unit
)

// MakeID assembles an ID. Parts that are too large are truncated.
func MakeID(volume int, au uint64, block uint32, item uint8) ID {
	return ID(volume)&0x3ff | ID(au)&(1<<34-1)<<10 | ID(block)&(1<<17-1)<<44 | ID(item)<<61
}

// Volume returns the volume number. The field can hold 0 to 1023, although a group has at most 256
// volumes.
func (id ID) Volume() int { return int(id & 0x3ff) }

// AU returns the number of the allocation unit in its volume.
func (id ID) AU() uint64 { return uint64(id>>10) & (1<<34 - 1) }

// Block returns the number of the block in its allocation unit.
func (id ID) Block() uint32 { return uint32(id>>44) & (1<<17 - 1) }

// Item returns the index of the item within its block, from 0 to 7.
func (id ID) Item() uint8 { return uint8(id >> 61) }

// String returns the ID's numeric value and its components, or "none" for [NoID].
func (id ID) String() string {
	switch id {
	case NoID:
		return "none"
	case initID:
		return "being initialised"
	}
	return fmt.Sprintf("%d (volume %d au %d block %d item %d)", uint64(id), id.Volume(), id.AU(), id.Block(), id.Item())
}

// unit returns the ID of the enclosing allocation unit.
func (id ID) unit() ID { return id & (1<<44 - 1) }

// block returns the ID of the enclosing block by clearing the item bits.
func (id ID) block() ID { return id & (1<<61 - 1) }

// itoa formats a number for an error message.
func itoa[T ~int | ~uint32](n T) string { return strconv.FormatInt(int64(n), 10) }
