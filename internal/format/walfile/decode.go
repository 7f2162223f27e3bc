// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"encoding/binary"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// timedBody is enough of a record's body to include its time.
const timedBody = 96

// mainData returns the data of a record that refers to no block (xlogrecord.h), or nil. Each header
// before the data begins with its ID.
func (f Format) mainData(body []byte) []byte {
	const topXID, origin, longData, shortData = 252, 253, 254, 255
	for len(body) > 0 && body[0] >= topXID {
		id := body[0]
		size := [...]int{topXID: 5, origin: 3, longData: 5, shortData: 2}[id]
		if id == origin && f == OpenGauss {
			size = 5 // its RepOriginId has four bytes
		}
		body = body[min(size, len(body)):]
		if id >= longData {
			return body
		}
	}
	return nil
}

// describe completes a record from its header, the beginning of its body and the magic number of its page.
func (f Format) describe(rec *record, header, body []byte, magic uint16) {
	previousAt := 8
	if f == OpenGauss {
		previousAt = 16
	}
	info, manager := header[len(header)-8]&0xF0, header[len(header)-7]
	rec.previous = wal.LSN(binary.NativeEndian.Uint64(header[previousAt:]))
	rec.checksum = binary.NativeEndian.Uint32(header[len(header)-4:])
	rec.shutdown = manager == managerXLog && info == infoShutdown
	if f == PostgreSQL {
		rec.database, rec.copiedFrom = databasesOf(manager, info, body, magic)
		rec.dropsDatabase = dropsDatabase(manager, info, magic)
	}
	data := f.mainData(body)
	if f == OpenGauss && manager == managerDatabase {
		describeMove(rec, info, data)
	}
	rec.rollback, rec.prepared = f.isRollback(manager, info), endsPrepared(manager, info)
	if f == OpenGauss && rec.prepared {
		data = data[min(8, len(data)):] // xl_xact_commit_prepared and xl_xact_abort_prepared begin with the transaction ID
	}
	if f == OpenGauss && manager == managerXact && info == infoPrepare {
		const preparedAt = 24 // in TwoPhaseFileHeader (twophase.h)
		rec.prepares, data = true, data[min(preparedAt, len(data)):]
	}
	rec.time = f.timeOf(rec, f == PostgreSQL && manager == managerXLog && info == infoEndOfRecovery, data)
}

func (rec *record) isTransactionStep() bool { return rec.commit || rec.rollback || rec.prepares }

// timeOf returns the time of a commit, a rollback or a PREPARE, or of a record with which a PostgreSQL timeline can begin
// (xl_xact_commit, xl_xact_abort, xl_end_of_recovery and CheckPoint). It is zero for other records.
func (f Format) timeOf(rec *record, endsRecovery bool, data []byte) time.Time {
	const epoch = 946684800 // 2000-01-01 in Unix seconds
	checkpointTimeAt := 64
	if len(data) > 88 { // the size of CheckPoint up to PostgreSQL 18; version 19 widens a field before the time
		checkpointTimeAt = 72
	}
	switch {
	case (rec.isTransactionStep() || endsRecovery) && len(data) >= 8:
		return time.UnixMicro(epoch*1e6 + int64(binary.NativeEndian.Uint64(data))).UTC()
	case f == PostgreSQL && rec.shutdown && len(data) >= checkpointTimeAt+8:
		// The time is in whole seconds, so it is rounded up. The limits reject another layout.
		if seconds := int64(binary.NativeEndian.Uint64(data[checkpointTimeAt:])); epoch < seconds && seconds < 8*epoch {
			return time.Unix(seconds+1, 0).UTC()
		}
	}
	return time.Time{}
}
