// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A Landlock rule is bound to an inode and covers what lies below it, but not a file system that is mounted over
// that inode; see landlock(7). A rule for each protected directory, and for everything beside it and beside its
// parents, therefore excludes exactly two things: a volume that is mounted over one of those directories, and the
// creation or removal of entries in the parents themselves.

// The rights that change a file, and those that change a directory.
const (
	fileRights = unix.LANDLOCK_ACCESS_FS_WRITE_FILE | unix.LANDLOCK_ACCESS_FS_TRUNCATE
	dirRights  = unix.LANDLOCK_ACCESS_FS_REMOVE_DIR | unix.LANDLOCK_ACCESS_FS_REMOVE_FILE | unix.LANDLOCK_ACCESS_FS_REFER |
		unix.LANDLOCK_ACCESS_FS_MAKE_DIR | unix.LANDLOCK_ACCESS_FS_MAKE_REG | unix.LANDLOCK_ACCESS_FS_MAKE_SYM
)

// landlockRights returns the rights that this kernel can restrict, or 0. Version 1 of Landlock does not count,
// because it forbids every move between directories.
func landlockRights() uint64 {
	switch version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION); {
	case errno != 0 || version < 2:
		return 0
	case version == 2:
		return (fileRights | dirRights) &^ unix.LANDLOCK_ACCESS_FS_TRUNCATE
	}
	return fileRights | dirRights
}

// confineWrites keeps the calling thread and its programs from writing to a volume that is mounted later at or above
// the directories, which must exist. It reports whether the kernel can do that. The programs cannot gain privileges.
func confineWrites(dirs []string) (confined bool, err error) {
	rights := landlockRights() // the first field of landlock_ruleset_attr; the others are optional
	if rights == 0 {
		return false, nil
	}
	rules, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&rights)), unsafe.Sizeof(rights), 0)
	if errno != 0 {
		return false, os.NewSyscallError("landlock_create_ruleset", errno)
	}
	defer unix.Close(int(rules))
	for _, dir := range dirs {
		if err := allowWrites(rules, dir, rights); err != nil {
			return false, err
		}
	}
	parents := parentsOf(dirs)
	for _, parent := range parents {
		entries, _ := os.ReadDir(parent) // what cannot be listed or opened stays read-only
		for _, entry := range entries {
			switch path := filepath.Join(parent, entry.Name()); {
			case slices.Contains(parents, path), entry.Type() == fs.ModeSymlink:
			case entry.IsDir():
				_ = allowWrites(rules, path, rights)
			default:
				_ = allowWrites(rules, path, rights&fileRights)
			}
		}
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return false, os.NewSyscallError("prctl", err)
	}
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, rules, 0, 0); errno != 0 {
		return false, os.NewSyscallError("landlock_restrict_self", errno)
	}
	return true, nil
}

// parentsOf returns all directories above the given absolute paths.
func parentsOf(dirs []string) (parents []string) {
	for _, dir := range dirs {
		for dir != filepath.Dir(dir) {
			if dir = filepath.Dir(dir); !slices.Contains(parents, dir) {
				parents = append(parents, dir)
			}
		}
	}
	return parents
}

// allowWrites adds a rule for the file or directory that is now at a path.
func allowWrites(rules uintptr, path string, rights uint64) error {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)
	rule := unix.LandlockPathBeneathAttr{Allowed_access: rights, Parent_fd: int32(fd)}
	if _, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, rules, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0); errno != 0 {
		return fmt.Errorf("landlock_add_rule for %s: %w", path, errno)
	}
	return nil
}
