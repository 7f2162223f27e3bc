// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// readKept parses every field of each slot and recovery row, and formats the row again.
func readKept(t *testing.T, name, text string) {
	for _, row := range readCSV(t, text) {
		var back, extra opengauss.Row
		var err error
		switch {
		case strings.Contains(name, "slots"):
			var s opengauss.Slot
			s, err = opengauss.ReadSlot(row)
			back, extra = s.Row(), s.Extra
		case strings.Contains(name, "redo_stat"):
			var r opengauss.Redo
			r, err = opengauss.ReadRedo(row)
			back, extra = r.Row(), r.Extra
		default:
			var r opengauss.Recovery
			r, err = opengauss.ReadRecovery(row)
			back, extra = r.Row(), r.Extra
		}
		// pg_replication_slots has columns that the related views lack.
		back = slices.DeleteFunc(back, func(b opengauss.Field) bool {
			return b.Value == "" && !slices.Contains(row, b)
		})
		if err != nil || len(extra) > 0 || !reflect.DeepEqual(back, row) {
			t.Errorf("%v, extra %v\nrow %v\nback %v", err, extra, row, back)
		}
	}
}

func TestRedoOfAStandby(t *testing.T) {
	r, err := opengauss.ReadRedo(readCSV(t, read(t, "redo/local_redo_stat.standby.csv"))[0])
	if err != nil || r.Applied.String() != "0/70198C0" || r.Left() != 0 || r.ReadData != (opengauss.RedoWait{Count: 35, Total: 3086 * time.Microsecond}) ||
		r.CaughtAt.Format(time.DateTime) != "2026-11-21 11:33:55" {
		t.Errorf("ReadRedo = %+v, %v; want all applied up to 0/70198C0 at 11:33:55, and 35 data reads in 3.086ms", r, err)
	}
	r.Received += 100
	if r.Left() != 100 {
		t.Errorf("left %d, want 100", r.Left())
	}
	row := r.Row()
	row[5].Value = "0/70198C0"
	if _, err := opengauss.ReadRedo(row); !errors.Is(err, opengauss.ErrFormat) || !strings.Contains(err.Error(), "min_recovery_point") {
		t.Errorf("a position that is no number: %v", err)
	}
	if _, err := opengauss.ReadSlot(row); !errors.Is(err, opengauss.ErrFormat) {
		t.Errorf("a row of another view: %v", err)
	}
}

// TestReadFollower parses a row in the format of gs_paxos_stat_replication in walsender.cpp.
func TestReadFollower(t *testing.T) {
	row := readCSV(t, "local_role,peer_role,local_dcf_role,peer_dcf_role,peer_state,sender_write_location,sender_commit_location,"+
		"sender_flush_location,sender_replay_location,receiver_write_location,receiver_commit_location,receiver_flush_location,"+
		"receiver_replay_location,sync_percent,dcf_run_mode,channel\n"+
		"Primary,Standby,LEADER,FOLLOWER,Normal,0/7000,0/6000,0/5000,0/5000,0/4000,0/4000,0/3000,0/2000,100%,0,10.0.0.1:16683-->10.0.0.2:16683\n")[0]
	f, err := opengauss.ReadFollower(row)
	if err != nil || f.PeerNode != dcf.RoleFollower || f.PeerFlush != 0x3000 || f.PeerReplay != 0x2000 || f.Channel.Remote.Port != 16683 {
		t.Errorf("ReadFollower = %+v, %v; want a follower on port 16683 that flushed 0/3000 and replayed 0/2000", f, err)
	}
	if !reflect.DeepEqual(f.Row(), row) {
		t.Errorf("written back %v\nwant %v", f.Row(), row)
	}
	for field, bad := range map[int]string{3: "BOSS", 14: "7"} {
		wrong := slices.Clone(row)
		wrong[field].Value = bad
		if _, err := opengauss.ReadFollower(wrong); !errors.Is(err, opengauss.ErrFormat) || !strings.Contains(err.Error(), wrong[field].Name) {
			t.Errorf("ReadFollower with value %q = %v, want ErrFormat that names %s", bad, err, wrong[field].Name)
		}
	}
}

// FuzzReadRow verifies that every row that parses successfully survives a round trip.
func FuzzReadRow(f *testing.F) {
	templates := []opengauss.Row{opengauss.Slot{}.Row(), opengauss.Redo{}.Row(), opengauss.Recovery{}.Row(), opengauss.Follower{}.Row()}
	for i, row := range templates {
		var values []string
		for _, field := range row {
			values = append(values, field.Value)
		}
		f.Add(uint8(i), strings.Join(values, "|"))
	}
	f.Add(uint8(1), "dn2|39917008|848576035464288|848576035722982|1|117545152|117545080|117545152|50331736|32|2841|35|3086|0|0|0|0|0|0|1041226|117545152|0|none")
	f.Fuzz(func(t *testing.T, kind uint8, text string) {
		row := slices.Clone(templates[int(kind)%len(templates)])
		for i, v := range strings.SplitN(text, "|", len(row)) {
			row[i].Value = v
		}
		var once, twice any
		var err, again error
		switch int(kind) % len(templates) {
		case 0:
			var v, w opengauss.Slot
			v, err = opengauss.ReadSlot(row)
			w, again = opengauss.ReadSlot(v.Row())
			once, twice = v, w
		case 1:
			var v, w opengauss.Redo
			v, err = opengauss.ReadRedo(row)
			w, again = opengauss.ReadRedo(v.Row())
			once, twice = v, w
		case 2:
			var v, w opengauss.Recovery
			v, err = opengauss.ReadRecovery(row)
			w, again = opengauss.ReadRecovery(v.Row())
			once, twice = v, w
		case 3:
			var v, w opengauss.Follower
			v, err = opengauss.ReadFollower(row)
			w, again = opengauss.ReadFollower(v.Row())
			once, twice = v, w
		}
		if err == nil && (again != nil || !reflect.DeepEqual(once, twice)) {
			t.Errorf("%v is %+v, read back as %+v, %v", row, once, twice, again)
		}
		if err != nil && !errors.Is(err, opengauss.ErrFormat) {
			t.Errorf("reading row %v = %v, want success or ErrFormat", row, err)
		}
	})
}
