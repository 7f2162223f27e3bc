// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"errors"
	"os"
)

// Place classifies a process's working directory relative to a given directory.
type Place uint8

// The values of Place. A process that cannot be inspected is classified as Unseen rather than
// Elsewhere, because it could be a server that is still running in the directory.
const (
	Elsewhere Place = iota // the process has exited, is not a server, or runs in another directory
	Here
	Unseen
)

// ErrUnseen means that a process may belong to a server but cannot be inspected.
var ErrUnseen = errors.New("cannot read the process's working directory; run as the same user and group, or with CAP_SYS_PTRACE")

// WorksIn reports whether process pid is known to be a server in dir.
func WorksIn(pid int, dir os.FileInfo, programs ...string) bool {
	return Where(pid, dir, programs...) == Here
}
