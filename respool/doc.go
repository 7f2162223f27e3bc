// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package respool describes an openGauss resource-pooling cluster: several databases on one shared
// storage (DSS) that share their buffers through DMS. From a description it generates a plan with
// all files, commands and checks. It also lints and fixes the existing files of all members.
//
// # From a description to a cluster
//
// A [Cluster] specifies the release, members, volume groups, ports, hosts and cluster manager.
// [Cluster.Check] reports all problems in it. [Cluster.Inst], [Cluster.VGs], [Cluster.Settings],
// [Cluster.Rules], [Cluster.Env] and [Cluster.InitArgs] generate the individual parts.
// [Cluster.Plan] combines them into a [plan.Plan], which can be printed, converted to a shell
// script, checked in a dry run, run, interrupted, resumed and rolled back:
//
//	p, err := cluster.Plan()
//	...
//	r := plan.Runner{Plan: p, Exec: plan.SSH{}, Store: plan.FileStore{Path: "orders.progress"}, Secret: ask}
//	err = r.Run(ctx)
//
// Both dssserver and the database wait for CM before they write. In a cluster that will use nodes
// of package ha instead of CM, no manager is running yet at installation time. With [ManagerNodes],
// the plan therefore initializes every instance through a dssserver in maintenance mode, and leaves
// everything stopped for the nodes to start.
//
// A [Dual] has two clusters, one of which follows the other through the storage array ([Dorado]) or
// over the network ([Stream]). Its plan creates both, builds the second from the first and verifies
// that they are connected. With [ManagerNodes], the nodes establish the connection, and
// [Dual.CopyPlan] rebuilds the standby cluster from a new copy.
//
// # The linter
//
// [Lint] takes the files of all members of one or two clusters and lists what would break. Each
// [Finding] has a file, line, key, reason and suggested fix. [Rules] returns the descriptions of
// the rules. [Look] collects the linter's input from the machines: the files, and [Facts] that no
// file contains, such as the size of a volume:
//
//	in, err := respool.Look(ctx, plan.SSH{}, respool.Input{Release: release.V700RC2, Sites: []respool.Site{{Name: "orders", Nodes: nodes}}})
//	...
//	report := respool.Lint(in)
//
// Alternatively, [ReadNode] reads a member's files from an [io/fs.FS], such as a copy. A rule whose
// input is missing is listed as [Unjudged] instead of being skipped silently. [Mend] fixes the
// findings that have only one possible fix.
//
// Differences between releases come from the tables in packages
// [github.com/gausskit/gausskit/ha/opengauss/release],
// [github.com/gausskit/gausskit/ha/opengauss/conf], [github.com/gausskit/gausskit/dss] and
// [github.com/gausskit/gausskit/dms]. For example, the disaster mode is set with cluster_run_mode
// up to 5.0.3, with ss_enable_dorado up to 6.0.2, and with ss_disaster_mode and gaussdb's -z since
// 7.0.0-RC1.
//
// # Promised
//
// The files generated from a valid description have no findings, except for a warning if the
// description leaves the interconnect unencrypted. A plan keeps its only secret, the initial user's
// password, out of arguments and files. It never overwrites a volume with a DSS header, a non-empty
// data directory, or a configuration file with different content.
//
// # Not promised
//
// The plans for [ManagerNodes] have been run with openGauss 6.0.2 and 7.0.0-RC2 on plain files. All
// other plans have been run only against stand-in programs that reject what the real ones are known to
// reject. No plan has been run on a storage array. A plan does not start or monitor anything after
// it has finished. Switchover and failover of a dual cluster are not part of this package. The plan
// does not check that the array is replicating; it asks the operator to confirm this. A
// cross-cluster build uses the options of release 5.0 on servers up to 5.0.3, and the options of
// 7.0.0-RC2 on 5.1.0 and later; the releases in between are untested. The lint rules for command
// lines cover only the few options that appear in published guides and that current tools reject.
package respool
