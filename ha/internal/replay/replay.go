// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package replay compares a replayed decision with a recorded one, which another release may have
// made.
package replay

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Differences describes each field in which two structs differ as JSON. A message must be present in
// both or in neither, but its wording is not compared.
func Differences[T any](replayed, recorded T) ([]string, error) {
	now, then := reflect.ValueOf(replayed), reflect.ValueOf(recorded)
	var differ []string
	for i := range now.NumField() {
		a, err := json.Marshal(now.Field(i).Interface())
		if err != nil {
			return nil, err
		}
		b, err := json.Marshal(then.Field(i).Interface())
		if err != nil {
			return nil, err
		}
		field := now.Type().Field(i)
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if !sameJSON(place{key: key}, a, b) {
			differ = append(differ, fmt.Sprintf("%s is %s, was %s", field.Name, a, b))
		}
	}
	return differ, nil
}

// place is the key of a JSON value, and the key of the object that contains it.
type place struct{ parent, key string }

// isMessage reports whether the value at p is a sentence for operators.
func (p place) isMessage() bool {
	namesParentReason := p.key == "parentWhy" || p.parent == "cascade" || p.parent == "parent"
	explains := p.key == "why" || strings.HasSuffix(p.key, "Why")
	return (explains && !namesParentReason) || slices.Contains([]string{"problem", "unfit", "text"}, p.key)
}

// isNew reports whether the records of earlier releases lack the value at p.
func (p place) isNew() bool {
	return slices.Contains([]string{"problemCode", "transient", "recoveredSince"}, p.key) ||
		slices.Contains([]place{{"reached", "received"}, {"machine", "able"}, {"machine", "ableSince"}}, p)
}

// isStoreRecord reports whether the value at p is a record that a transaction writes: JSON in base64.
func (p place) isStoreRecord() bool { return p.parent == "then" && p.key == "value" }

func sameJSON(at place, replayed, recorded []byte) bool {
	if bytes.Equal(replayed, recorded) {
		return true
	}
	a, aErr := decode(replayed)
	b, bErr := decode(recorded)
	return aErr == nil && bErr == nil && same(at, a, b)
}

// decode keeps numbers as text, because a float64 cannot hold a time in nanoseconds.
func decode(text []byte) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err = d.Decode(&v)
	return v, err
}

func same(at place, replayed, recorded any) bool {
	switch a := replayed.(type) {
	case map[string]any:
		b, ok := recorded.(map[string]any)
		return ok && sameObject(at, a, b)
	case []any:
		b, ok := recorded.([]any)
		return ok && slices.EqualFunc(a, b, func(x, y any) bool { return same(at, x, y) })
	case string:
		b, ok := recorded.(string)
		return ok && sameString(at, a, b)
	}
	return replayed == recorded
}

func sameObject(at place, replayed, recorded map[string]any) bool {
	for key := range recorded {
		if _, ok := replayed[key]; !ok {
			return false
		}
	}
	for key, a := range replayed {
		inner := place{at.key, key}
		b, ok := recorded[key]
		if !ok && inner.isNew() {
			continue
		}
		if !ok || !same(inner, a, b) {
			return false
		}
	}
	return true
}

func sameString(at place, replayed, recorded string) bool {
	switch {
	case replayed == recorded:
		return true
	case at.isStoreRecord():
		a, aErr := base64.StdEncoding.DecodeString(replayed)
		b, bErr := base64.StdEncoding.DecodeString(recorded)
		return aErr == nil && bErr == nil && sameJSON(at, a, b)
	}
	return at.isMessage() && replayed != "" && recorded != ""
}
