// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"reflect"
	"testing"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// newDecider returns the components of a decision, so that a test can call one of them.
func newDecider(in *Input) *decider {
	var mem decisionMemory
	mem.load(in)
	d := connect(&mem)
	return &d
}

// setNonZero makes v differ from its zero value, and reports whether it could.
func setNonZero(v reflect.Value) bool {
	switch {
	case !v.CanSet():
		return false
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case v.Kind() == reflect.Array:
		return setNonZero(v.Index(0))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if setNonZero(v.Field(i)) {
				return true
			}
		}
		return false
	default:
		return false
	}
	return true
}

// TestTransferKeepsEveryMachineField fails if a field of Machine has no place in the memory of a
// component, or shares its place with another field.
func TestTransferKeepsEveryMachineField(t *testing.T) {
	unused := map[string]bool{"SyncAt": true, "ToldDown": true}
	for field := range reflect.TypeFor[Machine]().Fields() {
		if unused[field.Name] {
			continue
		}
		var before, after Machine
		if !setNonZero(reflect.ValueOf(&before).Elem().FieldByIndex(field.Index)) {
			t.Fatalf("setNonZero cannot set Machine.%s of type %v", field.Name, field.Type)
		}
		var mem decisionMemory
		mem.transfer(&before, fromMachine)
		mem.transfer(&after, toMachine)
		if !reflect.DeepEqual(after, before) {
			t.Errorf("Machine.%s changes when it is loaded and stored; want exactly one line for it in decisionMemory.transfer", field.Name)
		}
	}
}

func TestProblemsFromEarlierReleasesGetTheirCodes(t *testing.T) {
	for text, want := range map[string]string{
		"":                               "",
		"no election: no candidate":      cause.Election,
		"its promotion was vetoed: busy": cause.Veto,
		"start: timeout":                 cause.UpstreamFailed,
		"rejoin: timeout":                cause.UpstreamFailed,
		"promote: timeout":               cause.ActionFailed,
		"start":                          cause.Other,
	} {
		in := &Input{Self: &Self{}, Machine: Machine{Problem: text, Veto: "its promotion was vetoed: busy"}}
		if got := newDecider(in).problemCode; got != want {
			t.Errorf("code of the stored problem %q = %q, want %q", text, got, want)
		}
	}
}

func TestProblemIsClearedByItsCodeNotItsText(t *testing.T) {
	for code, want := range map[string]string{cause.Election: "", cause.Other: "no election: reworded"} {
		d := newDecider(&Input{Self: &Self{}, Machine: Machine{Problem: "no election: reworded", ProblemCode: code}})
		if d.clearProblemOf(cause.Election); d.problem != want {
			t.Errorf("problem with code %q after an election = %q, want %q", code, d.problem, want)
		}
	}
}
