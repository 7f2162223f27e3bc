// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssstub

import (
	"flag"
	"fmt"
	"os"
	"os/user"
	"syscall"
)

// LeaveRoot makes a process of root continue as "omm", or else as "nobody". Release builds of DSS
// refuse to run as root, and a client must run as the server's user. Call it from TestMain.
func LeaveRoot() error {
	if os.Geteuid() != 0 {
		return nil
	}
	account, err := user.Lookup("omm")
	if err != nil {
		account, err = user.Lookup("nobody")
	}
	if err != nil {
		return err
	}
	var uid, gid int
	if _, err := fmt.Sscan(account.Uid+" "+account.Gid, &uid, &gid); err != nil {
		return err
	}
	flag.Parse()
	if err := flag.Set("test.testlogfile", ""); err != nil { // the file of the go command's cache is in a directory of root
		return err
	}
	if err := syscall.Setgroups(nil); err != nil {
		return err
	}
	if err := syscall.Setgid(gid); err != nil {
		return err
	}
	return syscall.Setuid(uid)
}
