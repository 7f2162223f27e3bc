// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// A host can run other servers under the same user ID, typically in containers, whose working directories are not
// readable. The functions in this file rule them out by their ancestry, which is always readable.

// ScanChildren returns the children of a process that run one of the given programs, if any are given. It is slower than
// [Children], which can miss a child while another one exits (proc_tid_children(5)).
func ScanChildren(parent int, programs ...string) (children []int, err error) {
	if _, _, err := readStat(parent); err != nil && Alive(parent) {
		return nil, err // its children are hidden too
	}
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if name, err := programName(pid); err != nil || (len(programs) > 0 && !slices.Contains(programs, name)) {
			continue
		}
		if _, rest, err := readStat(pid); err == nil && rest[0] == strconv.Itoa(parent) {
			children = append(children, pid)
		}
	}
	return children, err
}

// ProcessesAt is like [ProcessesIn] for the data directory at path. A process that cannot be inspected is no error
// if the directory's files show that its postmaster runs elsewhere.
func ProcessesAt(path string, dir os.FileInfo, programs ...string) ([]int, error) {
	return scan(dir, programs, func(pid int) bool {
		top, args, err := topProcess(pid, programs)
		if now, serr := os.Stat(path); err != nil || serr != nil || !os.SameFile(now, dir) {
			return false
		}
		if named, err := os.Stat(dataDirOf(args)); err == nil && os.SameFile(named, dir) {
			return false
		}
		return isPostmaster(args) && !mayHoldLock(top, path) && !mayHaveStarted(args, path)
	})
}

// processesOf is like [ProcessesIn], but ignores a process that cannot be inspected if it belongs to a postmaster
// other than the given one.
func processesOf(postmaster int, dir os.FileInfo, programs []string) ([]int, error) {
	return scan(dir, programs, func(pid int) bool {
		top, args, err := topProcess(pid, programs)
		return err == nil && top != postmaster && isPostmaster(args)
	})
}

// topProcess returns the ID and the command line of a server process's postmaster. For a child that has
// outlived its postmaster, it returns the child's.
func topProcess(pid int, programs []string) (top int, args []string, err error) {
	for {
		_, rest, err := readStat(pid)
		if err != nil {
			return 0, nil, err
		}
		parent, err := strconv.Atoi(rest[0])
		if err != nil {
			return 0, nil, err
		}
		if name, err := programName(parent); err != nil || !slices.Contains(programs, name) {
			break
		}
		pid = parent
	}
	line, err := os.ReadFile(procPath(pid, "cmdline"))
	return pid, strings.Split(strings.TrimRight(string(line), "\x00"), "\x00"), err
}

// isPostmaster reports whether a command line has not been replaced by a title such as "postgres: checkpointer".
func isPostmaster(args []string) bool { return args[0] != "" && !strings.Contains(args[0], ": ") }

// mayHoldLock reports whether the lock file of a data directory may name a process. A server creates that file
// before it writes anything else, with the ID that it has in its own PID namespace.
func mayHoldLock(pid int, dataDir string) bool {
	text, err := os.ReadFile(filepath.Join(dataDir, "postmaster.pid"))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	first, _, _ := strings.Cut(string(text), "\n")
	holder := strings.TrimPrefix(strings.TrimSpace(first), "-") // negative in single-user mode
	return holder == strconv.Itoa(pid) || slices.Contains(statusField(pid, "NSpid:"), holder)
}

// mayHaveStarted reports whether the last server of a data directory may have had the given command line. It
// identifies a server whose lock file was deleted.
func mayHaveStarted(args []string, dataDir string) bool {
	text, err := os.ReadFile(filepath.Join(dataDir, "postmaster.opts"))
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	// The file has the program's path, and then each argument in quotes, without escapes.
	_, recorded, _ := strings.Cut(strings.TrimSuffix(string(text), "\"\n"), ` "`)
	return recorded == strings.Join(args[1:], `" "`)
}

// Catches reports whether a process has a handler for a signal.
func Catches(pid int, sig syscall.Signal) bool {
	mask, err := strconv.ParseUint(strings.Join(statusField(pid, "SigCgt:"), ""), 16, 64)
	return err == nil && mask&(1<<(sig-1)) != 0
}

// statusField returns the values in a line of a process's status file, or nil.
func statusField(pid int, label string) []string {
	text, _ := os.ReadFile(procPath(pid, "status")) // the process may have exited
	for line := range strings.Lines(string(text)) {
		if values, ok := strings.CutPrefix(line, label); ok {
			return strings.Fields(values)
		}
	}
	return nil
}

// StartedFor reports whether a process runs a program whose option -D is the absolute path of dir. It is for programs
// that keep the working directory of their parent.
func StartedFor(pid int, dir os.FileInfo, program string) bool {
	if name, err := programName(pid); err != nil || name != program || !Alive(pid) {
		return false
	}
	line, _ := os.ReadFile(procPath(pid, "cmdline")) // an empty line names no directory
	named := dataDirOf(strings.Split(string(line), "\x00"))
	there, _ := os.Stat(named) // nil matches no directory
	return filepath.IsAbs(named) && os.SameFile(there, dir)
}
