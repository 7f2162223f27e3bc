// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"
)

// phaseLog measures the consecutive phases of one rejoin.
type phaseLog struct {
	names []string
	began []time.Time
}

// begin ends the current phase and begins the next.
func (p *phaseLog) begin(name string) {
	p.names, p.began = append(p.names, name), append(p.began, time.Now())
}

// report logs the durations and resets p. It omits an attempt that ended in its first phase or failed quickly, because
// those are repeated often.
func (p *phaseLog) report(log *zap.Logger, failure error) {
	const quick = 5 * time.Second
	names, times := p.names, append(p.began, time.Now())
	*p = phaseLog{}
	took := time.Since(times[0])
	if len(names) < 2 || (failure != nil && took < quick) {
		return
	}
	for i, name := range names {
		names[i] = fmt.Sprint(name, " ", times[i+1].Sub(times[i]).Round(time.Millisecond))
	}
	log.Info("durations of the rejoin", zap.Bool("succeeded", failure == nil),
		zap.Duration("took", took.Round(time.Millisecond)), zap.String("phases", strings.Join(names, ", ")))
}
