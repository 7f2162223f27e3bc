// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package archive archives the WAL segments that an openGauss server would lose in a change of primary.
//
// Only a primary runs an archiver (postmaster.cpp: ServerLoop). A standby marks each segment that it
// has received as archived (walrcvwriter.cpp: XLogArchiveForceDone), and recycles a segment even if
// it is waiting to be archived (xlog.cpp: XLogArchiveCheckDone). So neither the new primary nor the
// former one archives what the former one had left, and a restore cannot get past that gap.
//
// A failover does not start a new timeline. The last segments of a former primary can therefore have
// the same names as those of its successor, with other contents. They are archived only after the
// member has seen that they are part of the cluster's WAL.
package archive
