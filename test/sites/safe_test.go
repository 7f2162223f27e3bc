// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// TestSafeTimePrecedesEveryLostRow drops all packets between the sites while a client writes. The WAL receiver
// looks healthy until its timeout.
func TestSafeTimePrecedesEveryLostRow(t *testing.T) {
	l := newLab(t, 4)
	if l == nil {
		return
	}
	a, b := newSites(l, l.OpenGauss())
	a.start("m-1", "m-2")
	primary := a.machines[a.leads(2)]
	_, err := primary.node.Query("CREATE TABLE rows (n bigint)")
	l.Must(err)
	b.start("m-1", "m-2")
	main := b.machines[b.follows()]

	var acknowledged sync.Map
	writer := rowtest.NewGroup(l.Context())
	l.Cleanup(writer.Stop)
	writer.Go(20*time.Millisecond, func(_ context.Context, n int64) error {
		_, err := primary.node.Query(fmt.Sprintf("INSERT INTO rows VALUES (%d) RETURNING n", n))
		if err == nil {
			acknowledged.Store(n, time.Now())
		}
		return err
	})
	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	began := time.Now()
	b.AwaitStatus(b.admin, "a safe time under load", func(ha.ClusterStatus) bool {
		return sdr.Query(t.Context(), sdr.Lost("north"), south).Safe.After(began.Add(time.Second))
	})
	for _, m := range a.machines {
		for _, other := range b.machines {
			m.host.DropTo(t, other.host.Machine)
			other.host.DropTo(t, m.host.Machine)
		}
	}
	var latest time.Time
	b.AwaitStatus(b.admin, "the loss of the source", func(st ha.ClusterStatus) bool {
		for _, source := range []sdr.Site{north, sdr.Lost("north")} {
			if safe := sdr.Query(t.Context(), source, south).Safe; safe.After(latest) {
				latest = safe
			}
		}
		return st.Source.Status.Lost != 0 && st.Source.Has == st.Members[0].Status.Applied
	})
	writer.Stop()

	text, err := main.node.Query("SELECT max(n) FROM rows")
	l.Must(err)
	arrived, err := strconv.ParseInt(text, 10, 64)
	l.Must(err)
	at, lost := acknowledged.Load(arrived + 1)
	if !lost || latest.IsZero() || at.(time.Time).Before(latest) {
		t.Fatalf("the first lost row was acknowledged at %v, want a time after the safe time %v", at, latest)
	}
	t.Logf("the safe time is %v before the first lost row", at.(time.Time).Sub(latest))
}
