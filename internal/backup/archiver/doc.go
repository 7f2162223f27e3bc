// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package archiver stores the WAL segments of openGauss in a repository, for which gs_probackup has no command.
//
// openGauss has no timelines, so after a failover two primaries can have different segments of one name. The one from the
// later term belongs in the archive, whichever arrives first, and the other is kept too; see [Judge]. A primary records its term
// before it stores a segment, so a predecessor that finds the segment also finds the term. The predecessor's archiver then
// fails, which keeps its later segments out.
//
// The server runs the result of [Settings.Script], so it needs no manager. That script starts the manager's program as a
// helper process; see [Helper]. If the program has no helper, or its file has been replaced, the script does the work itself.
package archiver
