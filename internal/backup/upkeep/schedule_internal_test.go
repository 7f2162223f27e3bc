// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/host/wait"
)

func TestBackupAlarmEndsWhileARetryHangs(t *testing.T) {
	for name, resolve := range map[string]func(*backupState){
		"a backup on another member": func(b *backupState) { b.last = time.Now() },
		"a switchover":               func(b *backupState) { b.responsible = false },
	} {
		synctest.Test(t, func(t *testing.T) {
			var (
				state    atomic.Pointer[backupState]
				attempts atomic.Int32
				raised   atomic.Bool
			)
			state.Store(&backupState{config: &backup.Member{Schedule: "0 0 29 2 *"}, responsible: true, takesWrites: true, system: "7"})
			go backupScheduler{
				observe: func() backupState { return *state.Load() }, warn: func(text string) { raised.Store(text != "") }, log: zap.NewNop(),
				take: func(*backup.Member) error {
					if attempts.Add(1) > 2 {
						<-t.Context().Done()
					}
					return errors.New("no repository")
				},
			}.run(t.Context())
			for minute := range int32(3) {
				if wait.For(t.Context(), backupRetryDelay); attempts.Load() != minute+1 || !raised.Load() {
					t.Fatalf("minute %d: %d attempts, alarm %t; want one attempt a minute, and the alarm", minute+1, attempts.Load(), raised.Load())
				}
			}
			next := *state.Load()
			resolve(&next)
			state.Store(&next)
			if wait.For(t.Context(), 5*time.Second); raised.Load() {
				t.Errorf("the alarm is still raised after %s", name)
			}
		})
	}
}
