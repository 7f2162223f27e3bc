// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"fmt"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// RunMode determines how many votes a decision needs: a majority, or a number that an operator sets
// so that the survivors can continue after the majority is lost. gs_ctl calls it run mode
// ("setrunmode -x minority -v votes"). The library and its reports call it work mode, 0 or 1.
//
// Minority mode applies only to the node on which it is set, and has no safety check. Setting it on
// one side of a partition while the other side still has a majority results in two leaders. Fence
// the other nodes first.
type RunMode uint8

// The run modes, with the library's numbers (dcf_work_mode_t).
const (
	RunNormal   RunMode = iota // a decision needs more than half of the votes
	RunMinority                // a decision needs the number of votes that the operator sets
)

// ElectionMode determines how a group chooses its leader (parameter dcf_run_mode).
type ElectionMode uint8

// The election modes, with the library's numbers. openGauss allows auto and
// disabled only.
const (
	ElectionAuto     ElectionMode = iota // the nodes elect a leader
	ElectionManual                       // the node configured as LEADER leads; no election is held if it fails
	ElectionDisabled                     // no node becomes leader
)

var (
	runModeNames      = [...]string{RunNormal: "normal", RunMinority: "minority"}
	electionModeNames = [...]string{ElectionAuto: "auto", ElectionManual: "manual", ElectionDisabled: "disabled"}
)

// ParseRunMode parses "normal" or "minority", as used by gs_ctl, or the library's number.
func ParseRunMode(s string) (RunMode, error) {
	i, ok := parseMode(s, runModeNames[:])
	if !ok {
		return 0, fmt.Errorf("dcf: parse run mode %q: want normal or minority", s)
	}
	return RunMode(i), nil
}

// ParseElectionMode parses "auto", "manual" or "disabled", or the numeric value of dcf_run_mode.
func ParseElectionMode(s string) (ElectionMode, error) {
	i, ok := parseMode(s, electionModeNames[:])
	if !ok {
		return 0, fmt.Errorf("dcf: parse election mode %q: want auto, manual, disabled or 0, 1, 2", s)
	}
	return ElectionMode(i), nil
}

// parseMode returns the index of s in names. s may also be the index itself.
func parseMode(s string, names []string) (int, bool) {
	for i, name := range names {
		if s == name || len(s) == 1 && s[0] == byte('0'+i) {
			return i, true
		}
	}
	return 0, false
}

// String returns "normal" or "minority".
func (m RunMode) String() string { return enum.Name(m, runModeNames[:]) }

// String returns "auto", "manual" or "disabled".
func (m ElectionMode) String() string { return enum.Name(m, electionModeNames[:]) }

// Setting returns the value of dcf_run_mode for this mode: "0", "1" or "2".
func (m ElectionMode) Setting() string { return fmt.Sprint(uint8(m)) }

// MarshalText implements [encoding.TextMarshaler] by returning the mode's name.
func (m RunMode) MarshalText() ([]byte, error) {
	if int(m) >= len(runModeNames) {
		return nil, fmt.Errorf("dcf: marshal run mode: %s is not a valid mode", m)
	}
	return []byte(m.String()), nil
}

// MarshalText implements [encoding.TextMarshaler] by returning the mode's name.
func (m ElectionMode) MarshalText() ([]byte, error) {
	if int(m) >= len(electionModeNames) {
		return nil, fmt.Errorf("dcf: marshal election mode: %s is not a valid mode", m)
	}
	return []byte(m.String()), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseRunMode].
func (m *RunMode) UnmarshalText(text []byte) error {
	got, err := ParseRunMode(string(text))
	if err != nil {
		return err
	}
	*m = got
	return nil
}

// UnmarshalText implements [encoding.TextUnmarshaler] with
// [ParseElectionMode].
func (m *ElectionMode) UnmarshalText(text []byte) error {
	got, err := ParseElectionMode(string(text))
	if err != nil {
		return err
	}
	*m = got
	return nil
}
