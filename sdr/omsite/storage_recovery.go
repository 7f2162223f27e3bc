// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"encoding/binary"
	"path"
	"time"
)

// If the copied WAL ends at a segment boundary, as it does after a backup, a main standby treats
// the WAL that it then receives as part of crash recovery. The standby replays all of that WAL and
// rejects logins until the stream breaks. After a restart, the partly filled segment tells the
// standby where the WAL ends.

// maxSilentPolls limits how many times to poll a main standby that is streaming WAL but does not
// answer queries.
const maxSilentPolls = 60

// awaitLogins waits until a server responds. It restarts all servers if a main standby is streaming
// but does not respond.
func (s sharedStorage) awaitLogins(ctx context.Context, m runMode) error {
	var since time.Time
	return s.until(ctx, func(ctx context.Context) (string, error) {
		silent := ""
		for _, v := range s.servers(ctx) {
			switch {
			case v.down:
			case v.err == nil:
				return "", nil
			default:
				if ok, err := s.streamsByFile(ctx, v.node); err != nil {
					return "", err
				} else if ok {
					silent = v.node.Name
				}
			}
		}
		switch {
		case silent == "":
			since = time.Time{}
			return "no server of " + s.c.Name + " responds", nil
		case since.IsZero():
			since = time.Now()
		case time.Since(since) > maxSilentPolls*s.poll():
			since = time.Time{}
			if err := s.stop(ctx, stopImmediate); err != nil {
				return "", err
			}
			if err := s.start(ctx, m); err != nil {
				return "", err
			}
		}
		return silent + " is streaming but rejects logins", nil
	})
}

// streamsByFile reports whether a server's state file shows that the server is connected to its
// upstream. The server reports itself as a standby until its cluster has agreed on a leader.
func (s sharedStorage) streamsByFile(ctx context.Context, n *Node) (bool, error) {
	const (
		roleAt, stateAt, least       = 0, 8, 12
		standby, mainStandby, normal = 3, 8, 1
	)
	b, _, err := s.read(ctx, n, path.Join(n.Dir, stateFile))
	if err != nil || len(b) < least { // the file is being replaced
		return false, err
	}
	role, state := binary.LittleEndian.Uint32(b[roleAt:]), binary.LittleEndian.Uint32(b[stateAt:])
	return (role == standby || role == mainStandby) && state == normal, nil
}

const stateFile = "gaussdb.state"
