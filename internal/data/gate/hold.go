// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate

import (
	"cmp"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// hold is a refusal that only an operator or new evidence ends. Its text becomes the member's alarm.
type hold struct{ code, text string }

func (h *hold) Error() string { return h.text }

func (h *hold) ProblemCode() string { return h.code }

func (h *hold) Unwrap() error { return ha.ErrDataAtRisk }

// details has what the message of a refusal needs.
type details struct {
	member, upstream ha.MemberID
	marks            custody.Marks
	fork             ha.LSN
	firstPrimary     ha.MemberID
	outsideStart     time.Time
	unreadableNote   error
	review, source   error // the manager's refusals
}

// refusal returns the error for a verdict that does not allow its act.
func (d details) refusal(v custody.Verdict) error {
	if v.Ruling == custody.Retry {
		return v.Err()
	}
	if v.Cause == custody.Overwritten && d.marks.Overwritten == 0 {
		v.Cause = custody.UnreadableMarker
	}
	switch v.Cause {
	case custody.Commits:
		return d.review
	case custody.SourceDamaged:
		return d.source
	case custody.Overwritten:
		return &hold{cause.HeldOverwritten, fmt.Sprintf("%[1]s keeps its data, because its WAL at %[2]v was overwritten with different WAL of the same timeline, as when restored data is started by hand. "+
			"Its tables may have rows that the primary lacks, and its server cannot be started again",
			d.member, d.marks.Overwritten)}
	case custody.UnreadableMarker, custody.UnreadableNote:
		return &hold{cause.HeldUnreadable, fmt.Sprintf("%[1]s keeps its data, because a file that describes its WAL cannot be read: %[2]v",
			d.member, cmp.Or(d.marks.Unreadable, d.unreadableNote))}
	case custody.Forked:
		return &hold{cause.HeldFork,
			fmt.Sprintf("%[1]s keeps its data, because %[2]s has different WAL on the same timeline after %[3]v, as when restored data is started by hand",
				d.member, d.upstream, d.fork)}
	case custody.SourceReset:
		return &hold{cause.HeldSourceReset, fmt.Sprintf("%[1]s keeps its data, because pg_resetwal was run on %[2]s, which can lose and corrupt data",
			d.member, d.upstream)}
	case custody.EarlierCluster:
		return &hold{cause.HeldEarlierCluster, fmt.Sprintf("%[1]s keeps its data, because it has commits from before %[2]s became the first primary, on a timeline whose number %[2]s has used again",
			d.member, d.firstPrimary)}
	case custody.OutsideStart:
		return &hold{cause.HeldOutsideStart, fmt.Sprintf("%[1]s keeps its data, because %[2]s was started outside gausskit at %[3]s, and has removed the WAL that would show whether it has all commits of %[1]s",
			d.member, d.upstream, d.outsideStart.UTC().Format(time.RFC3339))}
	}
	return fmt.Errorf("%w: %w", ha.ErrNeedsRejoin, v.Err()) // another act can still succeed
}

// earlierHold returns the alarm about a hold that no rejoin of this manager has begun.
func earlierHold(m custody.Marks) ha.Warning {
	w := ha.Warning{
		Code: ha.AlarmRejoinHeld, ProblemCode: cause.HeldEarlier,
		Text: "its rejoin was held before its manager restarted, so it may have acknowledged commits that the primary lacks",
	}
	switch {
	case m.Overwritten != 0:
		w.ProblemCode, w.Text = cause.HeldOverwritten, custody.Overwritten.String()
	case m.Fork != 0:
		w.ProblemCode = cause.HeldFork
	}
	return w
}
