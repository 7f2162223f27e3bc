// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

// Storage is the way in which the WAL of a cluster on shared storage reaches the other cluster. The
// values are those of gs_ddr's --disaster_type option and of the parameter ss_disaster_mode.
type Storage string

// The storage types.
const (
	Dorado Storage = "dorado" // the storage array replicates the WAL volumes
	Stream Storage = "stream" // the WAL is sent over a replication connection
)

// Done returns the last line that gs_ddr prints for a successful task, without a newline. The task
// argument is the value of gs_ddr's -t option.
func (s Storage) Done(task string) string {
	return "Successfully do [" + string(s) + "] disaster recovery [" + task + "]."
}

// console returns the whole output of gs_ddr's query.
func (s Storage) console(answer string, run TraceID) string {
	const task = "query"
	return framed("SS DUAL-CLUSTER ["+string(s)+"] disaster recovery "+task+" "+run.String()) +
		"Start [" + string(s) + "] disaster [" + task + "].\nStart check archive.\nStart check recovery.\n" +
		s.Done(task) + "\nresult:\n" + answer + "\n"
}
