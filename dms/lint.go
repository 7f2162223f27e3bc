// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"strconv"
	"strings"
)

// Length limits, in bytes, of the tools that write and copy configuration files.
const (
	gsGucMaxValue = 1024 // gs_guc: MAX_VALUE_LEN, quotes included
	syncMaxLine   = 1023 // configuration sync fails on longer lines ("is out of 1024")
	initdbMaxLine = 354  // gs_initdb's line buffer has TZ_STRLEN_MAX + 100 bytes, including the NUL (ss_addnodeparmater in ss_initdb.cpp)
)

// confLine is the setting's line in postgresql.conf without its value.
const confLine = ParamURL + " = ''"

// Lint checks an interconnect URL. It reports text that [Parse] rejects, and explains how the server
// of the given release treats that text. It also reports valid text that the server reads
// differently, and problems that the URL would cause in gs_initdb and in configuration files. A
// canonical URL with IDs below 10 has no findings.
//
// If there are no findings, Parse and [ParseServer] accept the text and agree on every instance.
// Use [URL.Check] for the rules that span entries.
func Lint(text string, r Release) Problems {
	u, err := Parse(text)
	reading := ParseServer(text, r)
	var found Problems
	if problems, ok := err.(Problems); ok {
		found = explain(problems, reading)
	} else {
		found = append(compare(text, u, reading), spaces(text)...)
	}
	return append(found, transport(text)...)
}

// explain adds to each problem a description of how the server treats the invalid text.
func explain(problems Problems, reading Reading) Problems {
	found := make(Problems, len(problems))
	for i, p := range problems {
		switch {
		case reading.Outcome == OutcomeRefused:
			p.Detail = "the server refuses the value"
		case reading.Outcome == OutcomeFatal:
			p.Detail = "the server does not start"
		case p.Index >= 0 && p.Index < len(reading.Instances):
			p.Detail = "the server uses " + reading.Instances[p.Index].part(p.Key)
		}
		found[i] = p
	}
	return found
}

// part formats one field of the instance (its ID, address or port, depending on key) for use in a
// message. For any other key, it formats the whole instance.
func (i ServerInstance) part(key string) string {
	switch key {
	case keyID:
		return fmt.Sprintf("instance %d", i.ID)
	case keyIP:
		return fmt.Sprintf("%s as the address", quoteShort(i.IP))
	case keyPort:
		return fmt.Sprintf("port %d", i.Port)
	}
	return quoteShort(i.String())
}

// refersTo returns the ServerInstance that the server should store for i.
func (i Instance) refersTo() ServerInstance {
	return ServerInstance{ID: uint32(i.ID), IP: i.Addr.Addr().String(), Port: i.Addr.Port()}
}

// compare reports where the server and Parse read a valid URL differently.
func compare(text string, u URL, reading Reading) Problems {
	if reading.Outcome != OutcomeInstances || len(reading.Instances) != len(u.Instances) {
		return Problems{{
			Reason: ReasonServerDiffers,
			Index:  reading.Index,
			Key:    reading.Key,
			Offset: reading.Offset,
			Detail: "the outcome is " + reading.Outcome.String(),
		}}
	}
	var found Problems
	next := 0
	for i, x := range u.Instances {
		got := reading.Instances[i]
		at := next + len(text[next:]) - len(strings.TrimLeft(text[next:], blanks))
		if comma := strings.IndexByte(text[next:], ','); comma >= 0 {
			next += comma + 1
		}
		if got == x.refersTo() {
			continue
		}
		reason := ReasonServerDiffers
		key := keyID
		detail := fmt.Sprintf("the server uses instance %d", got.ID)
		switch {
		case x.ID > 9 && got.ID == uint32(strconv.Itoa(x.ID)[0]-'0'):
			reason = ReasonFirstDigit
		case got.ID != uint32(x.ID):
			detail = fmt.Sprintf("the server numbers entries by position and uses instance %d", got.ID)
		default: // Parse is strict enough that only the ID can differ
			key, detail = "", "the server uses "+quoteShort(got.String())
		}
		found = append(found, Problem{Reason: reason, Index: i, Key: key, Text: strconv.Itoa(x.ID), Offset: at, Detail: detail})
	}
	return found
}

// spaces reports the first space in the URL, although the server accepts spaces around an entry.
func spaces(text string) Problems {
	i := strings.IndexAny(text, blanks)
	if i < 0 {
		return nil
	}
	return Problems{{Reason: ReasonBlanks, Index: -1, Text: text[i : i+1], Offset: i}}
}

// transport finds values that gs_initdb, gs_guc or configuration sync cannot handle.
func transport(text string) Problems {
	var found Problems
	add := func(r Reason, length, limit int) {
		if length > limit {
			found = append(found, Problem{Reason: r, Index: -1, Text: strconv.Itoa(length) + " bytes", Offset: -1})
		}
	}
	if i := strings.IndexAny(text, "'\\\n\r"); i >= 0 {
		found = append(found, Problem{Reason: ReasonNeedsEscape, Index: -1, Text: text[i : i+1], Offset: i})
	}
	add(ReasonInitdbTooLong, len(text), initdbMaxLine-len(confLine))
	add(ReasonLineTooLong, len(text)+len(confLine), syncMaxLine)
	add(ReasonValueTooLong, len(text)+len("''"), gsGucMaxValue)
	return found
}
