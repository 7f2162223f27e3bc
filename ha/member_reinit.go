// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
)

// DataMover is an optional ability of an [Engine]. A forced reinit needs it to replace
// data that is not the cluster's. Such data may be the only copy of another database,
// so it is never deleted.
type DataMover interface {
	// SetAside empties the data directory by moving its contents elsewhere, and logs the new
	// location. It returns [ErrCannotCopy] if that is impossible or if a server is running in the
	// directory.
	SetAside(ctx context.Context) error
}

// ErrCannotCopy means that the data cannot be replaced by a copy until an operator has fixed the
// cause. A reinit that gets this error fails instead of retrying.
var ErrCannotCopy = errors.New("cannot replace the data")

// foreignRefusal says why a request to a fenced member is refused. It is empty for a
// forced reinit that can be carried out.
func foreignRefusal(c *Cluster, m *Member, o *Order) string {
	why := refusal(m.Name, ReasonForeign)
	switch {
	case o.Kind != OrderReinit || c.Settings.Arbitration.databaseElects():
		return why
	case m.Status.Running:
		return why + ", and a server is running on it; stop that server first"
	case !o.Force:
		return why + ", which may be the only copy; a forced reinit moves it to the run directory and copies the primary's data"
	}
	return ""
}

// setAside moves the existing data out of the data directory, if the rejoin action requests that.
func setAside(ctx context.Context, a Action, e Engine) error {
	if !a.SetAside {
		return nil
	}
	if m, ok := e.(DataMover); ok {
		return m.SetAside(ctx)
	}
	return errNoAbility
}
