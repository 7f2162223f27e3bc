// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import (
	"bufio"
	"io"
	"sync"
	"time"
)

// A pause outlasts the session that requested it, so a second process ends it if the proxy dies or hangs.

const (
	pausedSignal  = 'P' // repeated during a pause
	resumedSignal = 'R'
	guardTimeout  = 5 * time.Second
)

func (g *Group) signal(b byte) {
	_, _ = g.guard.Write([]byte{b}) // without a guard, the next proxy resumes PgBouncer
}

// Guard reads the signals of another process's group until EOF. It resumes the PgBouncers if the signals
// cease during a pause. Call no other method at the same time.
func (g *Group) Guard(in io.Reader) {
	signals := make(chan byte)
	var reader sync.WaitGroup
	defer reader.Wait()
	reader.Go(func() {
		defer close(signals)
		for r := bufio.NewReader(in); ; {
			b, err := r.ReadByte()
			if err != nil {
				return
			}
			signals <- b
		}
	})
	var overdue <-chan time.Time // nil outside a pause
	for {
		select {
		case b, open := <-signals:
			if !open {
				if overdue != nil {
					g.resumeAll()
				}
				return
			}
			overdue = nil
			if b == pausedSignal {
				overdue = time.After(guardTimeout)
			}
		case <-overdue:
			overdue = nil
			g.resumeAll()
		}
	}
}

func (g *Group) resumeAll() {
	g.log.Warn("the proxy has not ended its pause; resuming PgBouncer")
	g.each(g.poolers, "resume", func(p *pooler) error {
		defer p.console.close()
		p.adopted = nil
		p.relisted = false
		return p.resume()
	})
}
