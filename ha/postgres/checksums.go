// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// Data checksums are a property of each data directory, and replication works between servers that
// differ in it. A rewind and a major upgrade, however, combine a member's own table files with the
// upstream's control file.

var errNoChecksums = errors.New("the upstream has data checksums but this member has none, so its pages would fail verification")

// checkRewindChecksums returns errNoChecksums if pg_rewind would leave this member unreadable.
// pg_rewind does not check that itself.
func (rj *rejoiner) checkRewindChecksums(ctx context.Context, up ha.Upstream) error {
	c, err := rj.control.Read(ctx)
	if err != nil || c.Checksums {
		return err
	}
	theirs, err := rj.peers.traits(ctx, up)
	switch {
	case err != nil:
		return fmt.Errorf("%w: upstream %s at %s: %w", errRewindRejected, up.Member, up.Address, err)
	case theirs.checksums:
		return errNoChecksums
	}
	return nil
}

func checksumWarning(member, upstream ha.MemberID, ours, theirs bool) string {
	if ours == theirs {
		return ""
	}
	with, without := member, upstream
	if theirs {
		with, without = upstream, member
	}
	return fmt.Sprintf("%s has data checksums, but %s has none: a rewind or major upgrade needs a full copy on %[2]s, or turns checksums off on %[1]s",
		with, without)
}
