// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// The recovery point of a standby cluster rests on answers alone. A stream that looks healthy proves nothing, because a
// receiver notices a broken link only after its timeout.

// sourceMark is an answer of the source's primary: every commit acknowledged before Wall ends at or before LSN.
type sourceMark struct {
	Wall     int64  `json:"wall"` // when the query was sent
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn"`
}

// noteAnswer records the position that the source's primary has returned for a query sent at the given instant. A standby
// that lags would never reach the latest answer, so an older one is kept until its WAL has arrived.
func (rc *remoteCluster) noteAnswer(sent Instant) {
	s := &rc.source
	mark := sourceMark{Wall: rc.in.View.Wall - int64(rc.now.Sub(sent)), Timeline: s.Told.Timeline, LSN: s.Told.LSN}
	rc.noteArrival()
	if s.Awaited.Wall == 0 || s.Awaited.Timeline != mark.Timeline || mark.LSN <= s.Awaited.LSN {
		s.Awaited = mark
	}
	rc.noteArrival()
}

// noteArrival advances the recovery point if the awaited WAL has arrived.
func (rc *remoteCluster) noteArrival() {
	s, o := &rc.source, &rc.in.View.Obs
	// A position on an older timeline may have diverged, unless the primary itself sends the WAL.
	sameHistory := o.SystemID == s.Told.SystemID && (o.Timeline >= s.Awaited.Timeline || (o.Streaming && rc.followed() == s.Told.Address))
	if sameHistory && rc.hasWALOf(s.Awaited) {
		s.Safe, s.Awaited = s.Awaited, sourceMark{}
	}
}

func (rc *remoteCluster) hasWALOf(mark sourceMark) bool {
	o := &rc.in.View.Obs
	return mark.LSN != 0 && o.Data == DataPresent && o.LSN >= mark.LSN
}

// safeWall returns the value of SourceStatus.Safe. The server may have lost WAL since, or its data may be being replaced.
func (rc *remoteCluster) safeWall() int64 {
	rc.noteArrival()
	if !rc.hasWALOf(rc.source.Safe) {
		return 0
	}
	return rc.source.Safe.Wall
}
