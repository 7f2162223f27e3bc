// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// User is the account that a program runs as. Only root can run a program as another user.
type User struct {
	UID, GID uint32
	Groups   []uint32 // supplementary groups
}

// AsUser returns the User for u, including all its groups.
func AsUser(u *user.User) (*User, error) {
	groups, err := u.GroupIds()
	if err != nil {
		return nil, err
	}
	var ids []uint32
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, uint32(n))
	}
	as := &User{UID: ids[0], GID: ids[1]}
	for _, n := range ids[2:] {
		if !slices.Contains(as.Groups, n) {
			as.Groups = append(as.Groups, n)
		}
	}
	return as, nil
}

// OwnerOf returns the owner of dir, so that a program that refuses to run as root can run as that
// user. It returns nil, meaning the current user, if this process is not root, if root owns dir, or
// if dir does not exist; the program then reports any problem itself.
func OwnerOf(dir string) (*User, error) {
	if os.Getuid() != 0 {
		return nil, nil
	}
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	owner := atomicfile.OwnerOf(info)
	if owner.UID == 0 {
		return nil, nil
	}
	u, err := user.LookupId(strconv.Itoa(owner.UID))
	if err != nil {
		return nil, fmt.Errorf("cannot determine the owner of %s: %w", dir, err)
	}
	return AsUser(u)
}
