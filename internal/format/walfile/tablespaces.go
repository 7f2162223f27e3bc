// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"bytes"
	"context"

	"github.com/gausskit/gausskit/ha/wal"
)

// maxTablespaceBody is more than the size of a record that holds one path.
const maxTablespaceBody = 1 << 16

func createsTablespace(header []byte) bool {
	info, manager := header[len(header)-8], header[len(header)-7]
	return manager == managerTablespace && info&0xF0 == infoCreateTablespace
}

// NewTablespaces returns the absolute locations in which the records after a position create
// tablespaces. A location that cannot be decoded is "". It returns an error only if ctx is done.
func (l *Log) NewTablespaces(ctx context.Context, from wal.LSN) (locations []string, err error) {
	if len(l.Segments) > 0 {
		from = max(from, l.Segments[0].Start)
	}
	err = l.each(ctx, from, func(rec record, _ wal.LSN) {
		if rec.tablespace != nil {
			locations = append(locations, l.dir.format.locationIn(rec.tablespace))
		}
	})
	return locations, err
}

// locationIn decodes the body of a record whose data is an OID and a path (xl_tblspc_create_rec).
func (f Format) locationIn(body []byte) string {
	const oidSize = 4
	data := f.mainData(body)
	path, _, _ := bytes.Cut(data[min(oidSize, len(data)):], []byte{0})
	return string(path)
}
