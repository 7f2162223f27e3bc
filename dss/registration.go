// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// RegState indicates whether an instance's key is registered on none, some or all of the volumes.
type RegState uint8

// The registration states, numbered as in "dsscmd inq_reg".
const (
	RegNone   RegState = iota // not registered on any entry volume
	RegPartly                 // either registered on only some volumes, or registered on all but no reservation exists
	RegFull                   // registered on all volumes
	numRegStates
)

var regStateNames = [numRegStates]string{"not registered", "partly registered", "registered"}

// String describes the state.
func (s RegState) String() string { return enum.Name(s, regStateNames[:]) }

// Registration is the result of "dsscmd inq_reg".
type Registration struct {
	Instance int
	State    RegState
	// NoHolder indicates that the instance is registered but no reservation is held, so
	// unregistered instances are not blocked.
	NoHolder bool
	// Keys lists the instances whose keys were seen, in order, or is nil if the output omits them.
	// An empty non-nil list means that there are no keys at all, not even that of the querying
	// host.
	Keys []int
}

// ParseRegistration parses the output of "dsscmd inq_reg". The exit status alone is ambiguous,
// because an unknown command also exits with 1.
func ParseRegistration(text string) (Registration, error) {
	const verb = "inq_reg"
	var reg Registration
	found := false
	for _, line := range outputLines(text) {
		if keys, ok := strings.CutPrefix(line.text, "iofence_key="); ok {
			var err error
			if reg.Keys, err = instanceKeys(keys); err != nil {
				return Registration{}, line.bad(verb, err.Error())
			}
			continue
		}
		id, state, noHolder, ok := regLine(line.text)
		switch {
		case !ok:
		case id < 0:
			return Registration{}, line.bad(verb, "invalid state, result number or instance")
		case found && (reg.Instance != id || reg.State != state):
			return Registration{}, line.bad(verb, "contradicts an earlier line")
		default: // the line is printed twice if a volume failed
			found = true
			reg.Instance = id
			reg.State = state
			reg.NoHolder = reg.NoHolder || noHolder
		}
	}
	if !found {
		return Registration{}, &OutputError{Verb: verb, Reason: "want \"The node ... is ..., inq_result = ...\""}
	}
	return reg, nil
}

// regLine parses "The node 1 is not registered, inq_result = 0.". ok reports whether the line has
// this form. The ID is -1 if the line's content is invalid.
func regLine(line string) (id int, state RegState, noHolder, ok bool) {
	rest, ok := strings.CutPrefix(line, "The node ")
	node, rest, ok2 := strings.Cut(rest, " is ")
	words, result, ok3 := strings.Cut(rest, ", inq_result = ")
	if !ok || !ok2 || !ok3 {
		return 0, 0, false, false
	}
	id, err := instanceID(node)
	switch words {
	case "not registered":
		state = RegNone
	case "registered partially":
		state = RegPartly
	case "registered but no reservation holder":
		state, noHolder = RegPartly, true
	case "registered":
		state = RegFull
	default:
		id = -1
	}
	if err != nil || result != itoa(int(state))+"." {
		id = -1
	}
	return id, state, noHolder, true
}

// instanceKeys parses a list of keys such as "0,1,". The text "-1" means that there are none.
func instanceKeys(text string) ([]int, error) {
	keys := []int{}
	if text == "-1" {
		return keys, nil
	}
	for word := range strings.SplitSeq(strings.TrimSuffix(text, ","), ",") {
		id, err := instanceID(word)
		if err != nil {
			return nil, err
		}
		keys = append(keys, id)
	}
	return keys, nil
}

// Reservation is one volume in the output of "dsscmd inq -t reg".
type Reservation struct {
	Device     string
	Generation uint32
	Holder     int64   // the instance that holds the reservation; -1 if none
	Keys       []int64 // instances that are registered, in the order of the output
}

// ParseReservations parses the output of "dsscmd inq -t reg". Keys that DSS did not create appear
// as numbers that are not instance IDs.
func ParseReservations(text string) ([]Reservation, error) {
	const verb = "inq"
	lines := outputLines(text)
	i := slices.IndexFunc(lines, func(l outputLine) bool { return strings.HasPrefix(l.text, "Dev ") })
	if i < 0 || !slices.Equal(firstFields(lines[i].text, 4), []string{"Dev", "Generation", "RESKEY", "REGKEY"}) {
		return nil, &OutputError{Verb: verb, Reason: "want columns Dev, Generation, RESKEY, REGKEY"}
	}
	all := []Reservation{}
	for _, line := range lines[i+1:] {
		if isSummary(line.text) {
			return all, nil
		}
		fields := strings.Fields(line.text)
		if len(fields) < 4 {
			return nil, line.bad(verb, "want 4 columns")
		}
		r := fieldReader{}
		v := Reservation{Device: fields[0], Generation: uint32(r.uint(fields[1], 32)), Holder: -1}
		if fields[2] != "-" {
			v.Holder = int64(r.uint(fields[2], 63))
		}
		if fields[3] != "-" {
			for word := range strings.SplitSeq(fields[3], ",") {
				key, err := strconv.ParseInt(word, 10, 64)
				r.bad = r.bad || err != nil
				v.Keys = append(v.Keys, key)
			}
		}
		if r.bad {
			return nil, line.bad(verb, "want numbers")
		}
		all = append(all, v)
	}
	return nil, &OutputError{Verb: verb, Reason: "the output is truncated"}
}

func firstFields(text string, n int) []string {
	fields := strings.Fields(text)
	return fields[:min(n, len(fields))]
}

// LUN is one volume in the output of "dsscmd inq -t lun".
type LUN struct {
	Device, Vendor, Model, Array string
	ID                           int
	WWN                          string
}

// ParseLUNs parses the output of "dsscmd inq -t lun". The columns may contain spaces, so they are
// split at the widths to which dsscmd pads them.
func ParseLUNs(text string) ([]LUN, error) {
	const verb = "inq"
	lines := outputLines(text)
	i := slices.IndexFunc(lines, func(l outputLine) bool { return strings.HasPrefix(l.text, "Dev ") })
	if i < 0 || !slices.Equal(firstFields(lines[i].text, 6), []string{"Dev", "Vendor", "Model", "ArraySN", "LUNID", "LUNWWN"}) {
		return nil, &OutputError{Verb: verb, Reason: "want columns Dev, Vendor, Model, ArraySN, LUNID, LUNWWN"}
	}
	all := []LUN{}
	for _, line := range lines[i+1:] {
		if isSummary(line.text) {
			return all, nil
		}
		rest := line.text
		device, _, _ := strings.Cut(rest, " ")
		lun := LUN{Device: column(&rest, max(20, len(device))), Vendor: column(&rest, 20), Model: column(&rest, 20), Array: column(&rest, 20)}
		id := column(&rest, 15)
		lun.WWN = strings.TrimSpace(rest)
		var err error
		if lun.ID, err = strconv.Atoi(id); err != nil || lun.Device == "" {
			return nil, line.bad(verb, "want 6 columns")
		}
		all = append(all, lun)
	}
	return nil, &OutputError{Verb: verb, Reason: "the output is truncated"}
}

// column consumes a padded column of the given width and the space after it.
func column(rest *string, width int) string {
	text := *rest
	if len(text) <= width {
		*rest = ""
		return strings.TrimSpace(text)
	}
	*rest = text[width+1:]
	return strings.TrimSpace(text[:width])
}

// Latches is the result of "dsscmd query_latch_remain": the locks that an instance did not release.
type Latches struct {
	Instance int
	Disk     bool   // whether an on-disk lock is still held
	VG       string // the volume group that is still locked; "" if none
}

// ParseLatches parses the output of "dsscmd query_latch_remain".
func ParseLatches(text string) (Latches, error) {
	const verb = "query_latch_remain"
	l := Latches{Instance: -1}
	for _, line := range outputLines(text) {
		if m := match("Disk latch remain in inst *, latch status is *.", line.text); m != nil {
			l.Disk = true
		} else if m := match("Vg * lock remain in inst *, latch status is *.", line.text); m != nil {
			l.VG = m[0]
		} else if m := match("Succeed to query inst * latch type *.", line.text); m != nil {
			id, err := instanceID(m[0])
			if err != nil {
				return Latches{}, line.bad(verb, err.Error())
			}
			l.Instance = id
		}
	}
	if l.Instance < 0 {
		return Latches{}, &OutputError{Verb: verb, Reason: "want \"Succeed to query inst ...\""}
	}
	return l, nil
}
