// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"go.uber.org/zap"
)

// Without logging_collector, a server writes its entire log to the file that it was started with.
// That file is next to the data and can grow for months.

// mostLog is the maximum size of the server log.
const mostLog = 64 << 20

// boundLog limits the size of the log until the engine is closed.
func (e *Engine) boundLog() {
	e.logs.Do(func() {
		e.run(func(ctx context.Context) {
			tick := time.NewTicker(time.Minute)
			defer tick.Stop()
			for {
				select {
				case <-ctx.Done():
					return
				case <-tick.C:
				}
				if err := e.turnLog(mostLog); err != nil {
					e.log.Warn("cannot rotate the server's log", zap.String("file", e.LogFile()), zap.Error(err))
				}
			}
		})
	})
}

// turnLog rotates a log that has grown too large. The server keeps the file open for appending, so
// the log is copied and then truncated. A line written between the two steps may be lost.
func (e *Engine) turnLog(most int64) error {
	log, err := os.OpenFile(e.LogFile(), os.O_RDWR|syscall.O_NOFOLLOW, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer log.Close()
	if info, err := log.Stat(); err != nil || info.Size() <= most {
		return err
	}
	if err := os.Remove(e.LogFile() + ".1"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	old, err := os.OpenFile(e.LogFile()+".1", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(old, log)
	if err := errors.Join(err, old.Close()); err != nil {
		// If the disk is full, truncating the log is the only way to free space.
		return errors.Join(err, os.Remove(old.Name()), log.Truncate(0))
	}
	return log.Truncate(0)
}
