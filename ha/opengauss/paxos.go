// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
)

// Paxos is the DCF section of "gs_ctl query". get_paxos_replication_info() has the same columns.
type Paxos struct {
	Write, Commit                       ha.LSN          // positions in the group's log
	LocalWrite, LocalFlush, LocalReplay ha.LSN          // positions on this server
	Info                                *dcf.StreamInfo // nil if DCF is not running in this server
	Extra                               Row
}

func paxosColumns() []column[Paxos] {
	return []column[Paxos]{
		lsnColumn("paxos_write_location", func(p *Paxos) *ha.LSN { return &p.Write }),
		lsnColumn("paxos_commit_location", func(p *Paxos) *ha.LSN { return &p.Commit }),
		lsnColumn("local_write_location", func(p *Paxos) *ha.LSN { return &p.LocalWrite }),
		lsnColumn("local_flush_location", func(p *Paxos) *ha.LSN { return &p.LocalFlush }),
		lsnColumn("local_replay_location", func(p *Paxos) *ha.LSN { return &p.LocalReplay }),
		{"dcf_replication_info", func(p *Paxos, s string) error {
			if s == "" {
				return nil
			}
			info, err := readInfo(s)
			p.Info = &info
			return err
		}, func(p *Paxos) string {
			if p.Info == nil {
				return ""
			}
			return p.Info.String()
		}},
	}
}

// ReadPaxos reads a row of get_paxos_replication_info().
func ReadPaxos(row Row) (p Paxos, err error) {
	err = readRow(string(SectionPaxos), paxosColumns(), row, &p, &p.Extra)
	return p, err
}

// readInfo reads dcf_replication_info.
func readInfo(text string) (dcf.StreamInfo, error) {
	info, err := dcf.ParseStreamInfo(text)
	if err != nil {
		return info, fmt.Errorf("%w: dcf_replication_info: %w", ErrFormat, err)
	}
	return info, nil
}

// Follower is a node of a DCF group as seen by the server that sends to it. It is the DCF
// equivalent of [Sender]. It holds one row of gs_paxos_stat_replication(), which was added in
// release 3.0. Positions refer to the database's WAL.
type Follower struct {
	LocalRole, PeerRole                          ha.Role
	LocalNode, PeerNode                          dcf.Role // the roles of the two nodes in the DCF group
	PeerState                                    DBState  // last reported; may be stale
	Write, Commit, Flush, Replay                 ha.LSN   // positions on this server
	PeerWrite, PeerCommit, PeerFlush, PeerReplay ha.LSN   // positions that the follower last reported; 0 if unknown
	SyncPercent                                  int
	Election                                     dcf.ElectionMode
	Channel                                      Channel // the two ends of the connection, with their DCF ports
	Extra                                        Row
}

func followerColumns() []column[Follower] {
	return []column[Follower]{
		roleColumn("local_role", func(f *Follower) *ha.Role { return &f.LocalRole }),
		roleColumn("peer_role", func(f *Follower) *ha.Role { return &f.PeerRole }),
		nodeColumn("local_dcf_role", func(f *Follower) *dcf.Role { return &f.LocalNode }),
		nodeColumn("peer_dcf_role", func(f *Follower) *dcf.Role { return &f.PeerNode }),
		textColumn("peer_state", func(f *Follower) *DBState { return &f.PeerState }),
		lsnColumn("sender_write_location", func(f *Follower) *ha.LSN { return &f.Write }),
		lsnColumn("sender_commit_location", func(f *Follower) *ha.LSN { return &f.Commit }),
		lsnColumn("sender_flush_location", func(f *Follower) *ha.LSN { return &f.Flush }),
		lsnColumn("sender_replay_location", func(f *Follower) *ha.LSN { return &f.Replay }),
		lsnColumn("receiver_write_location", func(f *Follower) *ha.LSN { return &f.PeerWrite }),
		lsnColumn("receiver_commit_location", func(f *Follower) *ha.LSN { return &f.PeerCommit }),
		lsnColumn("receiver_flush_location", func(f *Follower) *ha.LSN { return &f.PeerFlush }),
		lsnColumn("receiver_replay_location", func(f *Follower) *ha.LSN { return &f.PeerReplay }),
		percentColumn("sync_percent", func(f *Follower) *int { return &f.SyncPercent }),
		{"dcf_run_mode", func(f *Follower, s string) error {
			n, err := parseDecimal(s)
			if err != nil || n < 0 || n > int64(dcf.ElectionDisabled) {
				return errors.New("want an election mode from 0 to 2")
			}
			f.Election = dcf.ElectionMode(n)
			return nil
		}, func(f *Follower) string { return fmt.Sprint(uint8(f.Election)) }},
		channelColumn("channel", arrowSender, func(f *Follower) *Channel { return &f.Channel }),
	}
}

func nodeColumn[T any](name string, at func(*T) *dcf.Role) column[T] {
	return column[T]{name, func(v *T, s string) (err error) {
		*at(v), err = dcf.ParseRole(s)
		return err
	}, func(v *T) string { return at(v).String() }}
}

// ReadFollower reads a row of gs_paxos_stat_replication().
func ReadFollower(row Row) (f Follower, err error) {
	err = readRow("follower", followerColumns(), row, &f, &f.Extra)
	return f, err
}

// Row returns the row that [ReadFollower] reads.
func (f Follower) Row() Row { return rowOf(followerColumns(), &f, f.Extra) }

// Followers queries the leader of a DCF group for each follower's position. Without DCF the server
// returns an error.
func (c *Client) Followers(ctx context.Context) ([]Follower, error) {
	return readAll(ctx, c, "SELECT * FROM gs_paxos_stat_replication()", ReadFollower)
}

func bit(b bool) uint8 {
	if b {
		return 1
	}
	return 0
}
