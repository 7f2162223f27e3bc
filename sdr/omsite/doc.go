// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package omsite implements [sdr.Site] for an openGauss cluster that is operated with openGauss's
// own tools: gs_ctl, gs_guc and gsql on its nodes, with or without CM and OM.
//
//	north, err := omsite.New(omsite.Config{
//		Name:  "north",
//		Exec:  plan.SSH{},
//		Env:   []string{"GAUSSHOME=/opt/app", "PATH=/opt/app/bin:/usr/bin:/bin", "LD_LIBRARY_PATH=/opt/app/lib", "PGHOST=/opt/tmp"},
//		Port:  26000,
//		Nodes: []omsite.Node{{Name: "dn_6001", Host: "n1", Address: "10.0.0.1", Dir: "/data/dn"}, ...},
//		Login: login, // of a user with the attribute REPLICATION
//	})
//	task, err := sdr.Start(north, south)
//
// [ConfigOf] builds the configuration from the XML file with which OM installed the cluster.
// For tests, package [github.com/gausskit/gausskit/sdr/omsite/omsitetest] simulates two sites.
//
// # How steps are verified
//
// The exit statuses and final messages of these tools are unreliable. For example, "gs_ctl
// failover" can report a timeout after it has succeeded. A step is therefore done only when the
// servers report the expected state over SQL. A server that cannot be queried fails the check.
//
// # Passwords
//
// The password for the other cluster does not appear in arguments or the environment. This package
// encrypts it and passes it to the database on a program's standard input. The start task logs in
// with it before it changes anything, because building a main standby needs no password: the
// primary treats every address in its channels as part of its own cluster. There is one exception
// to the rule on arguments. If the other site is operated by a separate program and is unreachable
// from this program, the keys must be fetched by gs_ctl, which takes the password as an argument
// and erases it immediately. The description of that step mentions the exception.
//
// # Clusters managed by CM
//
// With [Config.HasCM], cm_ctl stops and starts the servers in the same order as gs_sdr, and
// backup_open and agent_backup_open determine their roles. A CM that has lost its majority does not
// respond, so it cannot be told apart from a stopped CM. The package therefore always stops CM,
// unless every responding node has $GAUSSHOME/bin/cluster_manual_start. A cluster with a cascade
// standby cannot become a standby site, because CM would restart that server continuously. The
// streaming tasks were tested with CM 7.0.0-RC2.
//
// # Clusters on shared storage
//
// With [Config.Storage], the servers of each cluster share one storage, as with gs_ddr. They are
// started by CM or directly. A switchover shuts the old primary cluster down cleanly. The standby
// cluster is promoted only after it has replayed the checkpoint at the end of the WAL. For actions
// that require the storage array's console, a step asks the operator. [gssdr.Stream] was tested on
// real servers with CM 7.0.0-RC2, without I/O fencing. No storage array was tested.
//
// # Relations created by openGauss's tools
//
// On clusters managed by CM, the package can continue a relation that gs_sdr or gs_ddr created
// ([Config.Partner]). It maintains the tool's files: the record of the two clusters, the status and
// the locks. It follows a switchover by the tool. After a failover with the tool, stop the
// relation on both sites.
//
// # Unreachable machines
//
// A machine that cannot run a program within 10 s counts as unreachable. A failover skips such
// machines on both sites, and requires at least half of each site's machines to be reachable. Every
// other task needs all machines. [Site.Ready] rejects a task that could not finish, before anything
// is stopped.
//
// # Not promised
//
// Without CM, only the configured roles prevent a system service from starting a server as a
// primary on a site that has stepped down. A machine that is unreachable during a failover is not
// fenced, and CM restarts its server when the machine comes back; see [Site.FenceAdvice]. Start
// servers on the old site only through [sdr.Return]. Settings that openGauss does not protect, such
// as the first replication rule in pg_hba.conf, are set and verified but not monitored afterwards.
package omsite
