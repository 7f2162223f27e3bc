// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package omsite is a [sdr.Site] for an openGauss cluster that its own tools run: gs_ctl,
// gs_guc and gsql on its nodes, with CM and OM or without.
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
// # What a step believes
//
// Exit statuses and last lines of these tools mislead: "gs_ctl failover" says that it timed
// out when it has succeeded. So a step is done when the servers say what they are, over SQL,
// and a server that cannot be asked is not what it should be.
//
// # Passwords
//
// The password for the other cluster is in no argument and no environment. It is encrypted
// here and given to the database on a program's standard input. A main standby is built
// without it: the primary takes a connection from an address that its own channels name for
// one of its cluster. One thing is left: where only a program of its own reaches the other
// site, gs_ctl alone can fetch the keys from there, and takes the password as an argument,
// which it wipes at once. The plan says so in that step.
//
// # Clusters of CM
//
// With [Config.HasCM], servers are stopped and started by cm_ctl, in the order in which gs_sdr
// does it, and backup_open and agent_backup_open say what they are. A CM without a majority
// answers as little as a stopped one, so it is told to stop unless all nodes that answer have
// $GAUSSHOME/bin/cluster_manual_start. This was tried on a stand-in of CM, not on a real one: go
// through a switchover on a test system first.
//
// # Clusters on shared storage
//
// With [Config.Storage] the servers of each cluster share one storage, as gs_ddr has it. CM
// starts them, or their programs do. A switchover stops the old primary cluster in order, and
// promotes the other one only when that has applied the checkpoint at the end of the log. What
// only the storage array's console does and shows, a step asks for. With [gssdr.Stream] this was
// tried on real servers, with a stand-in of CM; no array was tried.
//
// # Relations of openGauss's tools
//
// Relations that gs_sdr or gs_ddr has made on clusters of CM can be gone on with
// ([Config.Partner]), and the tool finds its files there: the record of the two clusters, the
// word for the state, locks. What it does is not noted here: after a failover by it, stop the
// relation on both sites.
//
// # Unreachable machines
//
// A machine that runs no program within 10 s counts as unreachable. A failover skips such machines
// on both sites, and needs half of each site's. Every other task needs all machines. [Site.Ready]
// refuses a task that could not finish before anything is stopped.
//
// # Not promised
//
// Without CM nothing but its roles keeps a service of the machine from starting a server of a site
// that has yielded as a primary. A machine that is unreachable during a failover is not fenced, and
// CM starts it by itself when it comes back, see [Site.FenceAdvice]. Start nothing on the old site
// but by [sdr.Return]. What openGauss
// itself does not guard, such as the first line for replication in pg_hba.conf, is set and proven,
// and not watched afterwards.
package omsite
