// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

// readinessAdvice has the advice for the alarms of package readiness.
var readinessAdvice = []advice{ // read-only
	{code: "detach-blocked", do: "Fix the cause that the alarm names, such as a configuration file that the manager cannot write."},
	{code: "promotion-blocked", do: "Fix the cause that the alarm names, such as a fencing program that is not executable."},
	{code: "fence-blocked", do: "Fix the device or the route to it, or correct `fence` in the member file of MEMBER and reload the manager."},
	{code: "fence-device-failing", do: "Fix the device or the route to it, or correct `fence` in the member file of MEMBER and reload the manager."},
	{code: "rejoin-blocked", do: "Fix the directory, program, setting or login that the alarm names. A deleted socket needs a restart of the server."},
	{code: "copy-blocked", do: "On MEMBER, move the file out of the data directory, or let the server's user read it. A waiting copy then starts by itself."},
	{code: "hook-unusable", do: "Install the program on MEMBER, or correct the member file and reload the manager."},
	{code: "untested-version", do: "Upgrade gausskit, or test a failover and accept the alarm."},
	{code: "catalog-mismatch", do: "If `gs_upgradectl` has upgraded the catalogs, delete the file that the alarm names. Otherwise run `gausskit upgrade`; see [old catalogs](../opengauss/upgrade.md#repair-old-catalogs)."},
	{code: "upgrade-unfinished", do: "Run `gausskit upgrade --status`, and then [commit or undo the upgrade](../opengauss/upgrade.md)."},
	{code: "archive-unreachable", do: "Restore the backup repository, or the connection to it from MEMBER."},
}
