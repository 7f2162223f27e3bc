// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/check"
	"github.com/gausskit/gausskit/internal/host/diskspace"
)

// verify verifies the newest backup if that is due on this member.
func (k *keeper) verify(ctx context.Context, a *backup.Archive, m *backup.Member, results ha.Backups) {
	status, _ := k.Node.Cluster()
	if !verifiesNow(m, a.Archive, &status, results, k.duty.primary && time.Since(k.began) < setupGrace, time.Now()) {
		k.verifyErr, k.verifyFailures = nil, 0
		return
	}
	if time.Now().Before(k.verifyAt) {
		return
	}
	_, err := k.runLogged(ctx, "verification", func(out io.Writer) error {
		short := diskspace.WAL(m.DataDir).IsShortAfter(m.RunDir, uint64(a.Latest().Size))
		if short && k.duty.primary && m.ScratchDir == "" {
			return errors.New("it would take the space that the primary needs for WAL; start a standby, or set backupVerify.dir")
		}
		_, err := check.Run(ctx, m, out)
		return err
	})
	k.verifyAt, k.verifyErr = time.Now().Add(minRepositoryDelay), nil // the status shows a result only later
	if err == nil || ctx.Err() != nil {
		return
	}
	k.Log.Warn("the scheduled verification failed", zap.Error(err))
	if !errors.Is(err, ha.ErrFailed) { // that has its own alarm
		k.verifyAt = time.Now().Add(catalogInterval / 2 << min(k.verifyFailures, 8))
		k.verifyFailures++
		if k.verifyFailures > 1 {
			k.verifyErr = fmt.Errorf("the scheduled verification has no result: %w", err)
		}
	}
}
