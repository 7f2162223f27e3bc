// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"os"
	"strconv"
	"strings"
)

// AttachedKeys returns the keys of the System V shared memory that processes of a program have attached, each with one
// such process. It omits other IPC namespaces, whose keys are unrelated, and processes that cannot be inspected.
func AttachedKeys(program string) map[uint32]int {
	keys := map[uint32]int{}
	own, _ := os.Readlink("/proc/self/ns/ipc") // empty for all processes if the kernel has no such namespaces
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, _ := strconv.Atoi(entry.Name()) // 0 names no process
		if name, _ := programName(pid); name != program {
			continue
		}
		if namespace, _ := os.Readlink(procPath(pid, "ns/ipc")); namespace != own {
			continue
		}
		mappings, _ := os.ReadFile(procPath(pid, "maps"))
		for field := range strings.FieldsSeq(string(mappings)) {
			digits, isSegment := strings.CutPrefix(field, "/SYSV")
			if !isSegment {
				continue
			}
			if key, err := strconv.ParseUint(digits, 16, 32); err == nil {
				keys[uint32(key)] = pid
			}
		}
	}
	return keys
}
