// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
)

func TestGroupRecordsOnlyAcknowledgedRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused := errors.New("refused")
		g := rowtest.NewGroup(t.Context())
		defer g.Stop()
		g.Go(time.Second, func(_ context.Context, n int64) error {
			if n == 2 || n == 3 {
				return refused
			}
			return nil
		})
		time.Sleep(4500 * time.Millisecond)
		if got, want := g.Rows(), []int64{1, 4, 5}; !slices.Equal(got, want) {
			t.Errorf("Rows() = %v, want %v", got, want)
		}
		if got, want := rowtest.Absent(g.Rows(), []int64{5, 2, 1}), []int64{4}; !slices.Equal(got, want) {
			t.Errorf("Absent() = %v, want %v", got, want)
		}
		for _, want := range []time.Duration{3 * time.Second, 0} {
			if got := g.Gap(); got != want {
				t.Errorf("Gap() = %v, want %v", got, want)
			}
		}
		if got := g.Silence(); got != time.Second/2 {
			t.Errorf("Silence() = %v, want 500ms", got)
		}
		if err := g.Err(); !errors.Is(err, refused) {
			t.Errorf("Err() = %v, want %v", err, refused)
		}
	})
}

// patient acknowledges every row whose timeout has not expired.
type patient struct{}

func (patient) Insert(ctx context.Context, n int64) (rowtest.Ack, error) {
	return rowtest.Ack{N: n}, ctx.Err()
}

func (patient) Close() {}

// turnstile is a lock that synctest can wait for.
type turnstile chan struct{}

func (s turnstile) Lock()   { s <- struct{}{} }
func (s turnstile) Unlock() { <-s }

func TestTimeoutBeginsBehindTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := make(turnstile, 1)
		w := &rowtest.Writer{To: patient{}, Ledger: rowtest.NewLedger(), Pace: time.Hour, Rest: time.Hour, Limit: time.Second, Gate: gate}
		gate.Lock()
		go w.Write(t.Context())
		time.Sleep(time.Minute)
		if n := w.Ledger.Len(); n != 0 {
			t.Errorf("%d rows were written behind a closed gate, want none", n)
		}
		gate.Unlock()
		synctest.Wait()
		if n := w.Newest(); n != 1 {
			t.Errorf("Newest() = %d, want 1", n)
		}
	})
}
