// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"io/fs"
	"regexp"
)

// serverEntry matches the names that a server, its tools and its manager create in a WAL directory.
var serverEntry = regexp.MustCompile(`^(?:[0-9A-F]{24}|[0-9A-F]{8}\.history|RECOVERY(?:XLOG|HISTORY)|xlogtemp\.|pgsql_tmp|gausskit\.member|\.new\d|` +
	`(?:archive_status|summaries|\.wal-g|walg_data)$)`) // read-only

// IsServerEntry reports whether an entry of a WAL directory belongs to the server. A linked WAL directory is often
// the root of a volume, on which an operator also keeps other files, such as the archive.
func IsServerEntry(entry fs.DirEntry) bool { return serverEntry.MatchString(entry.Name()) }
