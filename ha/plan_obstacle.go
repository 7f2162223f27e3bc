// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// ObstacleKind is a kind of [Obstacle].
type ObstacleKind uint8

// The kinds of [Obstacle].
const (
	ObstacleNotShadowed ObstacleKind = iota + 1 // the cluster has been taken over, or no manager is in shadow mode
	ObstacleNoPrimary                           // no running manager sees its server accept writes
	ObstacleSplit                               // the servers of two members accept writes
	ObstacleMissing                             // a member's manager is not running, and the request does not exclude it
	ObstacleNotReady                            // a manager is not watching yet, or has too little information about its server
	ObstacleForeign                             // a member has a different database
	ObstacleSettings                            // the settings are invalid
	ObstacleManager                             // the request does not name the HA tool that was stopped
	ObstacleUnderWay                            // another request is in progress

	// Obstacles to changing the run mode of a group.
	ObstacleMode     // the database does not elect its leader, or the group is already in the requested mode
	ObstacleLeader   // a majority has elected a leader
	ObstacleHolder   // another member is running in minority mode, or is about to
	ObstacleRole     // the member has no vote, or cannot be elected
	ObstacleBehind   // another member has more WAL
	ObstacleUnproven // the member's server is not known to be stopped

	ObstacleMajority // a membership change would cost the group its majority

	ObstacleAvailability // after a take-over, the loss of one host would stop writes; see [TakeOverSpec].Force
)

var obstacleNames = [...]string{ // read-only
	"", "not shadowed", "no primary", "split brain", "member missing", "member not ready", "foreign data", "settings", "manager not named", "under way",
	"mode", "leader elected", "another decides alone", "cannot lead", "less log", "not known to be stopped",
	"majority lost", "less available",
}

// String returns a short description of the kind.
func (k ObstacleKind) String() string { return enum.StoredName(k, obstacleNames[:]) }

// MarshalText returns the same text as String.
func (k ObstacleKind) MarshalText() ([]byte, error) { return enum.Marshal(k, obstacleNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *ObstacleKind) UnmarshalText(text []byte) error {
	return enum.Unmarshal(k, obstacleNames[:], text)
}

// Obstacle is one reason for rejecting a take-over, a change of run mode or a membership change.
// These requests report all their obstacles at once.
type Obstacle struct {
	Kind   ObstacleKind `json:"kind"`
	Member MemberID     `json:"member,omitempty"`
	Why    string       `json:"why"`
}

// block adds an obstacle.
func (p *Plan) block(k ObstacleKind, m MemberID, format string, args ...any) {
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
