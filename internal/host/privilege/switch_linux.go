// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package privilege

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// identity is what decides the access of a thread to files; see setfsuid(2).
type identity struct {
	uid, gid int
	groups   []int
}

func current() (id identity) {
	// An invalid ID changes nothing, and these calls do not fail.
	id.uid, _ = unix.SetfsuidRetUid(-1)
	id.gid, _ = unix.SetfsgidRetGid(-1)
	id.groups, _ = unix.Getgroups()
	return id
}

// assume changes only the calling thread, unlike the functions of package syscall.
func (id identity) assume() error {
	err := errors.Join(unix.Setgroups(id.groups), unix.Setfsgid(id.gid), unix.Setfsuid(id.uid))
	if now := current(); err == nil && (now.uid != id.uid || now.gid != id.gid) {
		err = unix.EPERM
	}
	if err != nil {
		return fmt.Errorf("cannot use the file permissions of user %d: %w", id.uid, err)
	}
	return nil
}

func identityOf(owner atomicfile.Owner) identity {
	id := identity{uid: owner.UID, gid: owner.GID}
	if u, err := user.LookupId(strconv.Itoa(owner.UID)); err == nil {
		if gid, err := strconv.Atoi(u.Gid); err == nil {
			id.gid = gid
		}
		groups, _ := u.GroupIds() // without them, the thread has fewer permissions
		for _, text := range groups {
			if gid, err := strconv.Atoi(text); err == nil {
				id.groups = append(id.groups, gid)
			}
		}
	}
	return id
}

// As calls f with the file permissions of a user. They do not apply to goroutines and programs that f starts.
func As(user atomicfile.Owner, f func() error) (err error) {
	if os.Geteuid() != 0 || !user.Set || current().uid == user.UID {
		return f()
	}
	runtime.LockOSThread()
	before := current()
	defer func() {
		if failed := before.assume(); failed != nil {
			err = errors.Join(err, failed) // the thread stays locked, so no other goroutine uses it
			return
		}
		runtime.UnlockOSThread()
	}()
	if err := identityOf(user).assume(); err != nil {
		return err
	}
	return f()
}

// Pin calls f with a path to the same file or directory that no other user can redirect. If the path has a
// symbolic link that its [Controller] could have created, that user must be able to read the target.
func Pin(path string, f func(pinned string) error) error { return pin(path, true, f) }

// PinOwned is like [Pin], for a directory that root is going to change. The directory must belong to the user with the
// given ID. If that is root, the path must have no symbolic link that another user could have created.
func PinOwned(path string, uid int, f func(pinned string) error) error {
	return pin(path, uid != 0, func(pinned string) error {
		if info, err := os.Stat(pinned); err != nil {
			return err
		} else if atomicfile.OwnerOf(info).UID != uid {
			return fmt.Errorf("%s does not belong to user %d: %w", path, uid, fs.ErrPermission)
		}
		return f(pinned)
	})
}

func pin(path string, followLinks bool, f func(string) error) error {
	user := Controller(path)
	if !user.Set {
		return f(path)
	}
	file, err := openBelow(find(path, isForeign))
	if errors.Is(err, unix.ELOOP) && !followLinks {
		err = fmt.Errorf("%s leads to a directory of root through a symbolic link that user %d controls: %w", path, user.UID, fs.ErrPermission)
	} else if errors.Is(err, unix.ELOOP) {
		err = As(user, func() (err error) {
			file, err = os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
			return err
		})
	} else if err != nil {
		err = &fs.PathError{Op: "open", Path: path, Err: err}
	}
	if err != nil {
		return err
	}
	defer file.Close()
	pinned := fmt.Sprint("/proc/self/fd/", file.Fd())
	err = f(pinned)
	if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Path == pinned {
		failed.Path = path
	}
	return err
}

// openBelow opens a path below an entry, one name at a time. It returns ELOOP for a symbolic link.
func openBelow(entry, rest string) (*os.File, error) {
	dir := unix.AT_FDCWD
	for _, name := range append([]string{entry}, strings.FieldsFunc(rest, func(r rune) bool { return r == '/' })...) {
		next, err := unix.Openat(dir, name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		if dir != unix.AT_FDCWD {
			_ = unix.Close(dir) // nothing was written
		}
		if err != nil {
			return nil, err
		}
		var info unix.Stat_t
		if dir = next; unix.Fstat(dir, &info) != nil || info.Mode&unix.S_IFMT == unix.S_IFLNK {
			return nil, errors.Join(unix.ELOOP, unix.Close(dir))
		}
	}
	return os.NewFile(uintptr(dir), entry), nil
}
