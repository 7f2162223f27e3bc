// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import "github.com/gausskit/gausskit/ha/internal/display"

// Forecast says why a failed primary would not be replaced; see ha.FailoverForecast.
type Forecast struct {
	Obstacle          string
	Intended, Limited bool
}

// forecastAlarms reports that a failover would not work.
func (s *Cluster) forecastAlarms(l *list) {
	f := &s.Forecast
	if f.Intended || !s.Writable || s.primaryStale() {
		return
	}
	s.candidateAlarm(l)
	firstCopies := s.Term <= 1 && (l.has(Rejoining) || l.has(DataChecking))
	switch {
	case f.Obstacle == "", f.Limited && l.has(AutoPaused):
	case f.Limited:
		l.add(FailoverLimit, "the next automatic failover would be refused: %s; find the cause with gausskit history, then run gausskit resume", f.Obstacle)
	case !l.has(NoCandidate) && !firstCopies:
		l.add(NoCandidate, "no member could take over from %s: %s", s.Primary, display.OneLine(f.Obstacle, maxProblemText))
	}
}
