// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

// Checksum computes the checksum of a page.
func Checksum(data []byte, block int) uint16 { return uint16(page(data).checksum(int64(block))) }

// ParsePage runs every parser that a scan would run on a page.
func ParsePage(data []byte, heap bool) {
	p := page(data)
	if text, _ := p.defect(0, false, heap); text != "" || p.isNew() {
		return
	}
	if heap {
		p.newestXID(firstNormalXID)
	} else {
		p.lastLink()
	}
}

// SequencesDiffer compares two results of session.sequenceValues.
func SequencesDiffer(primary, standby []uint64) bool {
	return judgeSequence(primary, standby) != difference{}
}
