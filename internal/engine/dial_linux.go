// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"syscall"
)

// DialAs connects to a Unix socket as another local user, which requires root. openGauss admits its
// initial user without a password if the peer process belongs to that user (hba.cpp: check_hba),
// and the kernel reports the credentials at connect time. Only the connecting thread switches its
// user, and switches back afterwards.
func DialAs(ctx context.Context, uid int, path string) (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	done := make(chan result, 1)
	go func() {
		runtime.LockOSThread()
		var r result
		dumpable, _, _ := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_DUMPABLE, 0, 0)
		r.err = becomeThread(uid)
		if r.err == nil {
			var d net.Dialer
			r.conn, r.err = d.DialContext(ctx, "unix", path)
			if err := becomeThread(0); err != nil {
				if r.conn != nil {
					_ = r.conn.Close()
				}
				done <- result{err: errors.Join(r.err, err)}
				return // the locked thread exits with this goroutine, so it is never reused
			}
			// Switching users disables core dumps for the whole process.
			_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, dumpable, 0)
		}
		runtime.UnlockOSThread()
		done <- r
	}()
	r := <-done
	return r.conn, r.err
}

// becomeThread changes the effective user of this thread only. The function in package syscall
// changes all threads.
func becomeThread(uid int) error {
	const keep = ^uintptr(0)
	if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, keep, uintptr(uid), keep); errno != 0 {
		return fmt.Errorf("cannot switch to uid %d: %w", uid, errno)
	}
	return nil
}
