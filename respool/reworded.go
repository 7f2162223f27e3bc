// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import "github.com/gausskit/gausskit/plan"

// reworded lists the descriptions that changed before progress was saved with a plan's version. It
// keeps the fingerprints of those releases valid. The list is frozen: progress that is saved now does
// not depend on descriptions.
func reworded() []plan.Rewording {
	return []plan.Rewording{
		{Text: "the server is connected to the other cluster", Released: "it is connected to the other cluster"},
		{Text: "the shared WAL file", Released: "the shared log"},
		{Text: "replication pair of the WAL volume show", Released: "replication pair of the log show"},
		{Text: "this can be verified only in the storage array's console", Released: "only the array's console shows it"},
		{Text: "the WAL volume group from now on", Released: "the volume group of the log from now on"},
		{Text: "dssserver is in maintenance mode", Released: "dssserver maintains the volumes"},
		{Text: "dssserver does not respond", Released: "dssserver does not answer"},
		{Text: "the dssserver has stopped responding", Released: "it does not answer"},
		{Text: "the build needs exclusive access to the volumes", Released: "the build needs the volumes alone"},
		{Text: "This plan does not check the storage array. Before the standby cluster is promoted, the primary cluster must be down and its WAL volume must be read-only.", Released: "Nothing here looks at the storage array: before the standby cluster is ever promoted, the primary one must be down and its log read-only."},
		{Text: "does not start: it exits when it tries to unlock the WAL volume, which it has not locked.", Released: "does not start: it ends when it unlocks the log, which it has not locked."},
		{Text: "The data of the second cluster is replaced with a copy of the first cluster's data.", Released: "What the second cluster has is replaced by a copy of the first one's data."},
		{Text: ", so anyone on those hosts can log in as that user without a password.", Released: ": whoever is on them logs in as that user without a password."},
		{Text: "Afterwards, delete the stored records of %s, and start", Released: "After it, forget the records of %s, and start"},
		{Text: "the marker of an earlier copy is removed", Released: "an earlier copy counts no more"},
		{Text: "Are the managers and servers of %s stopped, and does", Released: "Are the managers of %s stopped with their servers, and does"},
		{Text: "all data of %s will be replaced", Released: "all data of %s are replaced"},
		{Text: "the build copies the primary cluster's data", Released: "the build copies its data"},
		{Text: "the server is %s and in state Normal", Released: "it is %s and normal"},
		{Text: "instance 0 has been created", Released: "instance 0 is made"},
		{Text: "the data volume group contains no database", Released: "the group of data has no database"},
		{Text: "CM's agent or its substitute has created its socket", Released: "CM's agent, or who stands in for it, has its socket"},
		{Text: "the dssserver is open", Released: "it is open"},
		{Text: "the host is registered with all volumes", Released: "it is registered at all volumes"},
		{Text: "with SCSI reservations, only a registered host can write", Released: "SCSI reservations: who is not registered cannot write"},
		{Text: " has completed successfully", Released: " has ended well"},
		{Text: "the volume has no DSS header", Released: "the volume has no header of DSS"},
		{Text: "instance 0 is the primary, and all instances are online", Released: "instance 0 is primary, all are online"},
		{Text: "the configuration files of dssserver, and an environment file for operators", Released: "dssserver's files, and the environment for people"},
		{Text: " exists", Released: " is there"},
		{Text: "the file does not exist yet", Released: "there is no such file"},
		{Text: "The volumes are locked with files on a single host and cannot be fenced.", Released: "Volumes are locked by files of one host and cannot be fenced."},
		{Text: "Each instance is created through a single dssserver in maintenance mode and is left stopped. The managers start the instances, and serve CM's agent socket on every host.", Released: "Each instance is made by a dssserver that maintains the volumes alone, and all are left stopped: the nodes start them, with CM's agent socket served on every host."},
		{Text: "CM or its substitute must be responding before the first dssserver starts, and must not start servers itself.", Released: "CM, or who answers in its place, must answer before the first dssserver starts, and must not start servers itself."},
		{Text: "create the dual cluster ", Released: "make the dual cluster "},
		{Text: "create the resource-pooling cluster ", Released: "make the resource-pooling cluster "},
	}
}
