// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file sets and checks the fields of a situation; see testdata/cases/common.txt.

func (s *situation) set(word string) error {
	if name, ok := strings.CutPrefix(word, "-"); ok {
		s.Members = slices.DeleteFunc(s.Members, func(m Member) bool { return string(m.Name) == name })
		return nil
	}
	if strings.Contains(word, "all.") {
		for i := range s.Members {
			if err := s.set(strings.Replace(word, "all", string(s.Members[i].Name), 1)); err != nil {
				return err
			}
		}
		return nil
	}
	field, text, err := s.field(word)
	if err != nil {
		return err
	}
	return parseCaseValue(field, text)
}

func (s *situation) check(word string) error {
	field, text, err := s.field(word)
	if err != nil {
		return err
	}
	want := reflect.New(field.Type()).Elem()
	if err := parseCaseValue(want, text); err != nil {
		return err
	}
	if !reflect.DeepEqual(field.Interface(), want.Interface()) {
		return fmt.Errorf("got %+v", field)
	}
	return nil
}

// field returns the field that a word names, and the text of the word's value.
func (s *situation) field(word string) (v reflect.Value, text string, err error) {
	path, text, hasValue := strings.Cut(word, "=")
	path, cleared := strings.CutPrefix(path, "!")
	if !hasValue && !cleared {
		text = "true"
	}
	v = reflect.ValueOf(s)
	for name := range strings.SplitSeq(path, ".") {
		v = allocated(v)
		index, err := strconv.Atoi(name)
		switch m := s.Member(MemberID(name)); {
		case m != nil:
			v = reflect.ValueOf(m)
		case err == nil:
			if index == v.Len() {
				v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			}
			v = v.Index(index)
		case v.Type() == reflect.TypeFor[Member]() && !v.FieldByName(name).IsValid():
			v = v.FieldByName("Status").FieldByName(name)
		default:
			v = v.FieldByName(name)
		}
		if !v.IsValid() {
			return v, "", fmt.Errorf("no field %s", name)
		}
	}
	return v, text, nil
}

// allocated follows a pointer, and creates its target if necessary.
func allocated(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Pointer && v.IsNil() {
		v.Set(reflect.New(v.Type().Elem()))
	}
	return reflect.Indirect(v)
}

func parseCaseValue(v reflect.Value, text string) error {
	if v.SetZero(); text == "" {
		return nil
	}
	switch v = allocated(v); {
	case v.Type() == reflect.TypeFor[Warnings]():
		v.Set(reflect.ValueOf(Warnings{}.With(AlarmCode(text), "raised")))
	case v.Kind() == reflect.String:
		v.SetString(strings.ReplaceAll(text, "+", " "))
	case v.Kind() == reflect.Struct:
		return parseCaseValues(strings.Split(text, ":"), v.Field)
	case v.Kind() == reflect.Slice:
		parts := strings.Split(text, ",")
		if v.Type().Elem().Kind() == reflect.Struct {
			parts = strings.Split(text, ";")
		}
		v.Set(reflect.MakeSlice(v.Type(), len(parts), len(parts)))
		return parseCaseValues(parts, v.Index)
	case v.Kind() == reflect.Uint8:
		for n := range uint64(256) {
			if v.SetUint(n); caseWord(v.Interface()) == text {
				return nil
			}
		}
		return fmt.Errorf("no %s is named %s", v.Type(), text)
	case v.Kind() == reflect.Bool:
		b, err := strconv.ParseBool(text)
		v.SetBool(b)
		return err
	default:
		n, err := time.ParseDuration(text)
		if err != nil {
			n, err = time.ParseDuration(text + "ns") // a plain number
		}
		v.Set(reflect.ValueOf(n).Convert(v.Type()))
		return err
	}
	return nil
}

func parseCaseValues(texts []string, element func(int) reflect.Value) error {
	for i, text := range texts {
		if err := parseCaseValue(element(i), text); err != nil {
			return err
		}
	}
	return nil
}

// caseNames has short names for the values whose String is a sentence or a number.
var caseNames = map[any]string{ // read-only
	ReasonEligible: "eligible", ReasonDead: "dead", ReasonNotFinal: "not-final", ReasonNoData: "no-data", ReasonForeign: "foreign",
	ReasonNeverPromote: "never-promote", ReasonLag: "lag", ReasonBehindSeen: "behind", ReasonReserved: "reserved", ReasonNotStreaming: "not-streaming",
	ReasonFailedBefore: "failed", ReasonLeaving: "leaving", ReasonCoolDown: "cool-down", ReasonUnfit: "unfit", ReasonObjected: "objected",
	ReasonCascade: "cascade", ReasonCascadeLast: "cascade-last", ReasonStrayed: "strayed", ReasonServerUnfit: "server-unfit",
	ReasonUnlisted: "unlisted", ReasonChecking: "checking", Reason(0): "none",

	HoldOldPrimary: "old-primary", HoldSettle: "settle", HoldSeen: "too-few", HoldNoCandidate: "no-candidate", HoldTurn: "turn",
	HoldOutdated: "outdated", HoldStarting: "starting", HoldDelayed: "delayed",

	toLead: "lead", toShare: "share", toDecide: "decide", toBeMain: "main", toRelieveMain: "relieve", JobBegun: "begun",
}

// caseWord formats a value as one word.
func caseWord(v any) string {
	switch v := v.(type) {
	case LSN:
		return fmt.Sprint(uint64(v))
	case position:
		return fmt.Sprintf("%d:%d", v.timeline, v.lsn)
	case SyncSet:
		return fmt.Sprintf("%d:%s", v.K, strings.Join(convert(v.Members, func(m MemberID) string { return string(m) }), ","))
	case Reached:
		return fmt.Sprintf("%d:%d:%d", v.Timeline, v.LSN, v.Received)
	}
	return cmp.Or(caseNames[v], strings.ReplaceAll(fmt.Sprint(v), " ", "-"), "none")
}
