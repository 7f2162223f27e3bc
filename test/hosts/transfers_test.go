// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var (
	duration = flag.Duration("duration", 40*time.Second, "how long TestTransfers injects faults") // read-only
	seed     = flag.Uint64("seed", 0, "seed of those faults; 0 chooses one")                      // read-only
)

const accounts = 20

// bank records what InTx reported for each transfer. The journal has no unique key, so that the
// database does not hide a duplicate.
type bank struct {
	db *client.Cluster

	mu       sync.Mutex
	results  map[int64]error
	repeated int
}

// transfer moves money between two accounts. Some transfers overdraw an account, and some have
// short deadlines.
func (b *bank) transfer(ctx context.Context) {
	id, from, to, amount := rand.Int64(), rand.IntN(accounts), rand.IntN(accounts), rand.IntN(100)
	ctx, cancel := context.WithTimeout(ctx, []time.Duration{rand.N(100 * time.Millisecond), time.Second, time.Minute, time.Minute}[rand.IntN(4)])
	defer cancel()
	runs := 0
	err := b.db.InTx(ctx, func(tx pgx.Tx) error {
		runs++
		testbed.Wait(ctx, rand.N(100*time.Millisecond)) // keep the transaction open so that a fault is likely to interrupt it
		batch := &pgx.Batch{}
		batch.Queue("SELECT 1 FROM accounts WHERE id IN ($1, $2) ORDER BY id FOR UPDATE", from, to)
		batch.Queue("UPDATE accounts SET balance = balance - $1 WHERE id = $2", amount, from)
		batch.Queue("UPDATE accounts SET balance = balance + $1 WHERE id = $2", amount, to)
		batch.Queue("INSERT INTO journal VALUES ($1, $2, $3, $4)", id, from, to, amount)
		return tx.SendBatch(ctx, batch).Close()
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	b.results[id] = err
	b.repeated += max(runs-1, 0)
}

// audit compares the reported results with the journal, and the journal with the balances.
func (b *bank) audit(l *lab) {
	var ids []int64
	var unbalanced int
	l.Must(b.db.InTxOptions(l.Context(), pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) (err error) {
		if ids, err = testbed.ReadRows(l.Context(), tx.Conn(), "journal"); err != nil {
			return err
		}
		return tx.QueryRow(l.Context(), `SELECT count(*) FROM accounts WHERE balance <> 1000
			+ (SELECT coalesce(sum(amount), 0) FROM journal WHERE payee = id) - (SELECT coalesce(sum(amount), 0) FROM journal WHERE payer = id)`).Scan(&unbalanced)
	}))
	done, late := 0, 0
	for id, result := range b.results {
		committed := result == nil
		if unknown, ok := errors.AsType[*client.UnknownOutcomeError](result); ok {
			var err error
			committed, err = b.db.Resolve(l.Context(), unknown.Token)
			l.Must(err)
			late++
		}
		if _, found := slices.BinarySearch(ids, id); found != committed {
			l.Errorf("transfer %d returned %v; in the journal: %v", id, result, found)
		} else if found {
			done++
		}
	}
	if done == 0 || done != len(ids) || unbalanced != 0 {
		l.Errorf("%d transfers are done, the journal has %d rows, and %d balances differ from it", done, len(ids), unbalanced)
	}
	l.Logf("RESULT %d transfers done, %d failed, %d attempts repeated, %d outcomes resolved later", done, len(b.results)-done, b.repeated, late)
}

// TestTransfers injects random faults while eight clients transfer money with InTx.
func TestTransfers(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).transferDuringFaults)
}

func (l *lab) transferDuringFaults() {
	l.startMembers()
	l.startProxy()
	witness := l.startApplication("proxy", proxyAddress, nil)
	b := &bank{db: l.openPool(), results: map[int64]error{}}
	l.Must(b.db.InTx(l.Context(), func(tx pgx.Tx) error {
		_, err := tx.Exec(l.Context(), `CREATE TABLE accounts (id int PRIMARY KEY, balance int CHECK (balance >= 0));
			CREATE TABLE journal (n bigint, payer int, payee int, amount int);
			INSERT INTO accounts SELECT generate_series(1, $1::int) - 1, 1000`, pgx.QueryExecModeSimpleProtocol, accounts)
		return err
	}))
	ctx, stop := context.WithTimeout(l.Context(), *duration)
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for range 8 {
		clients.Go(func() {
			for ctx.Err() == nil {
				b.transfer(ctx)
			}
		})
	}
	faults := slices.DeleteFunc(events(), func(e event) bool { return e.name == "etcd" || e.name == "reboot" })
	faults = append(faults, event{text: "commits block, and then the primary's host loses power", do: loseBlockedPrimary})
	chosen := cmp.Or(*seed, rand.Uint64N(1e9))
	rng, injected := rand.New(rand.NewPCG(chosen, 0)), 0
	for l.Logf("RESULT seed %d", chosen); ctx.Err() == nil; injected++ {
		e, primary := faults[rng.IntN(len(faults))], l.settled()
		l.Note("%s: %s", primary.Name, e.text)
		e.do(l, witness, primary)
	}
	clients.Wait()
	l.settled()
	witness.Verify("the faults")
	l.Logf("RESULT %d faults", injected)
	b.audit(l)
	var standby bool
	if err := b.db.Standbys().QueryRow(l.Context(), "SELECT pg_is_in_recovery()").Scan(&standby); !standby {
		l.Errorf("the pool for reads does not reach a standby: %v", err)
	}
}

// loseBlockedPrimary makes the primary fail while it has commits that have not reached any standby.
func loseBlockedPrimary(l *lab, app *fixture.Writer, primary *host) {
	standbys := l.Others(primary)
	for _, h := range standbys {
		h.Unplug(l.T)
	}
	testbed.Wait(l.Context(), 300*time.Millisecond)
	l.PowerOff(primary)
	for _, h := range standbys {
		h.Plug(l.T)
	}
	l.awaitWrites(app)
	l.Boot(primary)
}
