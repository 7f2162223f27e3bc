// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"math"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// startNode starts a stopped server as a node of its DCF group, unless the leader would overwrite commits in its WAL.
// The leader is the zero value if there is none.
func (st *starter) startNode(ctx context.Context, leader ha.Upstream) error {
	if err := st.checkNewNode(ctx); err != nil {
		return err
	}
	records := custody.NotCompared
	if leader.Address != "" && st.cfg.Password != "" {
		var err error
		if records, err = st.compareCommits(ctx, leader); err != nil {
			st.log.Info("cannot compare the WAL with the leader's", zap.String("leader", string(leader.Member)), zap.Error(err))
		}
	}
	if err := st.gate.CheckGroupStart(records); err != nil {
		return err
	}
	return st.launcher.launch(ctx, duty{}, ha.StartStandby)
}

// compareCommits finds out whether a leader has all commits of this member. The timeouts are short, because the leader
// may have failed, and the group may be waiting for this member.
func (st *starter) compareCommits(ctx context.Context, leader ha.Upstream) (custody.Records, error) {
	const answerTimeout, timeout = 2 * time.Second, 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	asked, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	if peer, _, err := st.peers.askSource(asked, leader.Address); err != nil || !peer.Writable {
		return custody.NotCompared, err
	}
	shared, err := st.peers.sharedEnd(ctx, leader, st.dir.WALPath())
	if err != nil || shared == 0 {
		return custody.NotCompared, err
	}
	dir, err := walfile.Open(st.dir.WALPath(), walfile.OpenGauss)
	if err != nil {
		return custody.NotCompared, err
	}
	last, err := dir.Log(1, nil).LastCommitHeader(ctx, shared, math.MaxUint64)
	switch {
	case err != nil:
		return custody.NotCompared, err
	case last.End > shared:
		return custody.Different, nil
	}
	return custody.Same, nil
}
