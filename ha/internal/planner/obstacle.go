// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
	"strings"
)

// ObstacleKind is a kind of [Obstacle]. Package ha documents the values.
type ObstacleKind uint8

// The kinds, in the order of ha.ObstacleKind.
const (
	ObstacleNotShadowed ObstacleKind = iota + 1
	ObstacleNoPrimary
	ObstacleSplit
	ObstacleMissing
	ObstacleNotReady
	ObstacleForeign
	ObstacleSettings
	ObstacleManager
	ObstacleUnderWay
	ObstacleMode
	ObstacleLeader
	ObstacleHolder
	ObstacleRole
	ObstacleBehind
	ObstacleUnproven
	ObstacleMajority
)

// Obstacle has the fields of ha.Obstacle.
type Obstacle struct {
	Kind   ObstacleKind
	Member string
	Why    string
}

// block adds an obstacle.
func (p *Plan) block(k ObstacleKind, m string, format string, args ...any) {
	p.Obstacles = append(p.Obstacles, Obstacle{Kind: k, Member: m, Why: fmt.Sprintf(format, args...)})
}

// refuseObstacles rejects the request if there are obstacles, and lists them all.
func (p *Plan) refuseObstacles() {
	var why []string
	for _, o := range p.Obstacles {
		why = append(why, o.Why)
	}
	p.Refused = strings.Join(why, "; ")
}
