// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package poolsetup

// TrialFence is the fence program of a trial, where the members share a machine. Instead of powering a host off, it
// kills the target's gaussdb and dssserver, and waits until their last thread has ended. Its argument is the directory
// that has a subdirectory for each member.
const TrialFence = `#!/bin/sh
# Written by gausskit init. It fences a member of the trial by killing its gaussdb and its dssserver.
data=$1/$GAUSSKIT_TARGET/data
[ -x "$data" ] && [ -x "$data.dss" ] || { echo "cannot enter $data and $data.dss" >&2; exit 1; }
found=yes
while [ -n "$found" ]; do
	found=
	for task in /proc/[0-9]*/task/*; do
		[ "$task/cwd" -ef "$data" ] || [ "$task/cwd" -ef "$data.dss" ] || continue
		[ "$task/exe" -ef "$data.app/bin/gaussdb" ] || [ "$task/exe" -ef "$data.app/bin/dssserver" ] || continue
		found=yes
		pid=${task#/proc/}
		kill -KILL "${pid%%/*}" 2>/dev/null
	done
done
`
