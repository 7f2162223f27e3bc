// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// An observation has dozens of fields, so a failure names only those that violate the contract.

// mismatch describes a field that has a wrong value. It is empty if the value is right.
type mismatch string

func mismatchUnless(ok bool, field string, got any, want string) mismatch {
	if ok {
		return ""
	}
	return mismatch(fmt.Sprintf("%s = %s, want %s", field, formatField(got), want))
}

func formatField(value any) string {
	if reflect.ValueOf(value).Kind() == reflect.String {
		return fmt.Sprintf("%q", value)
	}
	return fmt.Sprintf("%+v", value)
}

func fieldIs[T any](field string, got, want T) mismatch {
	return mismatchUnless(reflect.DeepEqual(got, want), field, got, formatField(want))
}

func fieldIsNot[T comparable](field string, got, other T) mismatch {
	return mismatchUnless(got != other, field, got, "a value other than "+formatField(other))
}

func fieldAbove[T cmp.Ordered](field string, got, bound T) mismatch {
	return mismatchUnless(got > bound, field, got, "more than "+formatField(bound))
}

func fieldAtLeast[T cmp.Ordered](field string, got, bound T) mismatch {
	return mismatchUnless(got >= bound, field, got, "at least "+formatField(bound))
}

func syncIs(got, want ha.SyncSet) mismatch {
	return mismatchUnless(got.Equal(want), "Sync", got, want.String())
}

// differences compares all fields of two observations.
func differences(got, want ha.Observation) (all []mismatch) {
	g, w := reflect.ValueOf(got), reflect.ValueOf(want)
	for i := range g.NumField() {
		all = append(all, fieldIs(g.Type().Field(i).Name, g.Field(i).Interface(), w.Field(i).Interface()))
	}
	return all
}

// receiversAre checks that exactly the given members stream from the server.
func receiversAre(o ha.Observation, members ...ha.MemberID) []mismatch {
	all := []mismatch{fieldIs("len(Receivers)", len(o.Receivers), len(members))}
	for _, r := range o.Receivers {
		all = append(all,
			mismatchUnless(slices.Contains(members, r.Member), "Receiver.Member", r.Member, fmt.Sprintf("one of %q", members)),
			fieldIs("Receiver.Streaming", r.Streaming, true))
	}
	return all
}

func joinMismatches(all []mismatch) string {
	var texts []string
	for _, m := range all {
		if m != "" {
			texts = append(texts, string(m))
		}
	}
	return strings.Join(texts, "; ")
}

// expect fails the test if a field of the subject is wrong.
func (l *lab) expect(subject string, all ...mismatch) {
	l.Helper()
	if wrong := joinMismatches(all); wrong != "" {
		l.Errorf("%s: %s", subject, wrong)
	}
}

// await waits until no field of the subject is wrong.
func (l *lab) await(subject string, check func() []mismatch) {
	l.Helper()
	wrong := ""
	defer func() {
		if wrong != "" {
			l.Logf("the last observation of %s: %s", subject, wrong)
		}
	}()
	l.eventually(subject, func() bool {
		wrong = joinMismatches(check())
		return wrong == ""
	})
}
