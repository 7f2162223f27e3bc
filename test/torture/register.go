// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/gausskit/gausskit/test/testbed"
)

// registerSpan is the number of operations that the clients complete on one register before they
// move to the next. Short histories are much cheaper to check than long ones. Each register can be
// checked separately because linearizability is a local property (Herlihy and Wing, 1990).
const registerSpan = 1000

// checkLimit is the timeout for checking one register, which normally takes milliseconds.
const checkLimit = 30 * time.Second

// accessor reads and writes registers, whose initial value is 0. After an error the outcome of a
// write is unknown, unless the error wraps errNotDone. It is not safe for concurrent use.
type accessor interface {
	write(ctx context.Context, register, value int64) error
	read(ctx context.Context, register int64) (value int64, err error)
	close()
}

// errNotDone means that the operation was rejected or never sent.
var errNotDone = errors.New("not done")

// access is one operation on a register.
type access struct {
	client   int
	register int64
	isWrite  bool
	value    int64 // the value written or read
	when     testbed.Interval
	known    bool // true if the operation got a response
	void     bool // the operation did not happen
}

// registers records the reads and writes of several clients. All methods may be called from any
// goroutine.
type registers struct {
	now func() time.Duration

	mu       sync.Mutex
	history  []access
	value    int64 // the last value assigned to a write; each write has a unique value
	answered int
}

// begin records an operation whose outcome is not known yet.
func (r *registers) begin(client int, isWrite bool) (at int, a access) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a = access{client: client, register: int64(r.answered / registerSpan), isWrite: isWrite}
	if isWrite {
		r.value++
		a.value = r.value
	}
	a.when = testbed.Interval{From: r.now(), To: testbed.Forever}
	r.history = append(r.history, a)
	return len(r.history) - 1, a
}

// end records the response to an operation.
func (r *registers) end(at int, value int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := &r.history[at]
	a.when.To = r.now()
	a.value = value
	a.known = true
	r.answered++
}

// drop records that an operation did not happen.
func (r *registers) drop(at int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history[at].void = true
}

// use runs one client, which reads and writes registers until ctx is done.
func (r *registers) use(ctx context.Context, client int, rng *rand.Rand, to accessor, pace time.Duration) {
	defer to.close()
	for ctx.Err() == nil {
		r.once(ctx, client, rng.IntN(2) == 0, to)
		testbed.Wait(ctx, pace)
	}
}

func (r *registers) once(ctx context.Context, client int, isWrite bool, to accessor) {
	ctx, cancel := context.WithTimeout(ctx, writeLimit)
	defer cancel()
	at, a := r.begin(client, isWrite)
	var err error
	if isWrite {
		err = to.write(ctx, a.register, a.value)
	} else {
		a.value, err = to.read(ctx, a.register)
	}
	switch {
	case err == nil:
		r.end(at, a.value)
	case errors.Is(err, errNotDone):
		r.drop(at)
	}
}

// snapshot returns the history so far.
func (r *registers) snapshot() []access {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.history)
}

// registerVerdict is the result of checking all registers.
type registerVerdict struct {
	Operations int // operations that got a response
	Unknown    int // operations that got no response
	Registers  int
	Bad        []badRegister
}

// badRegister is a register whose history is not linearizable, or could not be checked in time.
type badRegister struct {
	register int64
	why      porcupine.CheckResult
	info     porcupine.LinearizationInfo
}

// judgeRegisters checks that each register behaved like a single copy, with each operation taking
// effect between its request and its response.
func judgeRegisters(history []access) registerVerdict {
	var v registerVerdict
	byRegister := map[int64][]access{}
	for _, a := range history {
		if a.void {
			continue
		}
		if a.known {
			v.Operations++
		} else {
			v.Unknown++
		}
		byRegister[a.register] = append(byRegister[a.register], a)
	}
	v.Registers = len(byRegister)
	for register, own := range byRegister {
		if why, info := porcupine.CheckOperationsVerbose(registerModel(), operations(own), checkLimit); why != porcupine.Ok {
			v.Bad = append(v.Bad, badRegister{register, why, info})
		}
	}
	slices.SortFunc(v.Bad, func(a, b badRegister) int { return int(a.register - b.register) })
	return v
}

// operations converts one register's history for the checker. An operation with an unknown outcome
// may take effect at any time or never, and each one doubles the checker's work. Because values are
// unique, such operations can be resolved in advance. A write whose value was never read is
// dropped, because it does not affect the order of the others. A write whose value was read took
// effect by the end of that read. Reads without a response are dropped.
func operations(own []access) []porcupine.Operation {
	seen := map[int64]time.Duration{} // for each value, when the first read that returned it finished
	clients := 0
	for _, a := range own {
		clients = max(clients, a.client+1)
		if a.known && !a.isWrite {
			if at, ok := seen[a.value]; !ok || a.when.To < at {
				seen[a.value] = a.when.To
			}
		}
	}
	var out []porcupine.Operation
	for _, a := range own {
		op := porcupine.Operation{ClientId: a.client, Input: a, Output: a.value, Call: int64(a.when.From), Return: int64(a.when.To)}
		if !a.known {
			at, ok := seen[a.value]
			if !a.isWrite || !ok {
				continue
			}
			// The client issued further operations in the meantime, so this write gets its own
			// client ID. A value that was read before it was written is still a violation.
			op.ClientId, op.Return = clients, int64(max(at, a.when.From))
			clients++
		}
		out = append(out, op)
	}
	return out
}

// registerModel is the sequential specification of a register.
func registerModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, output any) (bool, any) {
			if a := input.(access); a.isWrite {
				return true, a.value
			}
			return output.(int64) == state.(int64), state
		},
		Equal: func(a, b any) bool { return a.(int64) == b.(int64) },
		DescribeOperation: func(input, output any) string {
			a := input.(access)
			switch {
			case !a.isWrite:
				return fmt.Sprintf("read %d", output)
			case !a.known:
				return fmt.Sprintf("write %d, no answer", a.value)
			}
			return fmt.Sprintf("write %d", a.value)
		},
		DescribeState: func(state any) string { return fmt.Sprint(state) },
	}
}

// visualise writes an HTML page that shows the history of a register that failed the check.
func (b badRegister) visualise(path string) error {
	return porcupine.VisualizePath(registerModel(), b.info, path)
}

// rngOf returns the random source for a register client.
func rngOf(seed uint64, client int) *rand.Rand {
	return rand.New(rand.NewPCG(seed, math.MaxUint64-uint64(client)))
}
