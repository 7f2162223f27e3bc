// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate

import (
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

// OwnWAL is what an engine has found out about the WAL of a server that it is asked to start.
type OwnWAL struct {
	// ResetBy names the program that has reset the WAL while standbys may have the lost changes, or is "". ToAccept
	// is how an operator accepts that loss.
	ResetBy, ToAccept string
	// Confirmed is a position that the server had flushed. End is where its WAL ends, or 0 if no end was found before that.
	Confirmed, End ha.LSN
	CrashedPrimary bool
}

// CheckOwnWAL returns an error if the server has lost WAL, and must therefore not run. A primary would write different
// WAL at the same positions, and the standbys would apply it on top of the changes that it has lost. A standby would win
// an election without commits that it had confirmed.
func (g *Gate) CheckOwnWAL(w OwnWAL) error {
	var f custody.Facts
	f.Set(custody.Reset, w.ResetBy != "")
	f.Set(custody.LacksConfirmed, w.End != 0 && w.End < w.Confirmed)
	switch v := custody.Judge(custody.Start, f); {
	case v.Ruling == custody.Allow:
		return nil
	case v.Cause == custody.Reset:
		return fmt.Errorf("%s was run on its data, which can lose and corrupt data. To continue with a standby's data, "+
			"force a failover to that standby. To accept the loss, %s", w.ResetBy, w.ToAccept)
	}
	err := fmt.Errorf("%w: it ends at %v instead of %v, as after a restore from a snapshot", ha.ErrLostWAL, w.End, w.Confirmed)
	if w.CrashedPrimary { // its pages can be newer than its WAL
		err = errors.Join(err, g.NoteShortWAL())
	}
	return err
}
