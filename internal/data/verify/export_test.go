// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import "context"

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
		p.leftLink()
		p.indexedBlocks()
	}
}

// SequencesDiffer compares two results of session.sequenceValues.
func SequencesDiffer(primary, standby []uint64) bool {
	return judgeSequence(primary, standby) != difference{}
}

// ScanForOlderCommand scans a table as the command of a release that knows only one access would request it.
func ScanForOlderCommand(ctx context.Context, connect Connect, oid int64) ([]uint64, *Finding) {
	w := &worker{connect: connect}
	defer w.close()
	w.handle(ctx, request{Version: 1, Op: opOpen, Databases: []string{"postgres"}})
	res := w.handle(ctx, request{Version: 1, Op: opScan, Compare: true, Items: []item{{entry: entry{OID: oid, Kind: kindTable}}}}).Results[0]
	return res.Values, res.Finding
}

// CheckAsGauss runs the steps of an openGauss standby on a relation of a PostgreSQL server. It returns the chosen
// access, and the first finding. The function between runs after the access is chosen.
func CheckAsGauss(ctx context.Context, connect Connect, oid int64, kind string, between func()) (chosen string, f *Finding) {
	s := &session{connect: connect, database: "postgres"}
	defer s.close()
	s.gauss = s.open(ctx) == nil
	f = s.attempt(ctx, entry{OID: oid, Kind: kind}, func(r *relation) error {
		if err := s.chooseAccess(ctx, r); err != nil {
			return err
		}
		chosen = string(r.access)
		between()
		if _, err := s.values(ctx, opValue, r, item{}); err != nil {
			return err
		}
		return s.scanIndexes(ctx, r)
	})
	return chosen, f
}

// OldCatalogs returns the notes about an openGauss server's catalogs.
func OldCatalogs(ctx context.Context, connect Connect) []string {
	s := &session{connect: connect, database: "postgres"}
	defer s.close()
	return s.oldCatalogs(ctx)
}
