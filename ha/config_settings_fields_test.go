// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// settingPaths returns the index path of each field of Settings, including nested fields.
func settingPaths(t reflect.Type, name string) map[string][]int {
	all := map[string][]int{}
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Type.Kind() != reflect.Struct {
			all[name+f.Name] = []int{i}
			continue
		}
		for inner, path := range settingPaths(f.Type, name+f.Name+".") {
			all[inner] = append([]int{i}, path...)
		}
	}
	return all
}

// TestEachSettingIsWrittenReadAndCompared checks that every field of Settings has an entry in the table, is written and
// read, and is reported when it changes.
func TestEachSettingIsWrittenReadAndCompared(t *testing.T) {
	typ := reflect.TypeFor[Settings]()
	var names []string
	for i := range settingFields {
		names = append(names, settingFields[i].Name)
	}
	for i := range typ.NumField() {
		if name := typ.Field(i).Name; !slices.Contains(names, name) {
			t.Errorf("%s has no line in settingFields", name)
		}
	}
	if len(names) != typ.NumField() {
		t.Errorf("settingFields has %d entries, want one for each of %d fields: %q", len(names), typ.NumField(), names)
	}

	for name, path := range settingPaths(typ, "") {
		var set Settings
		switch f := reflect.ValueOf(&set).Elem().FieldByIndex(path); f.Kind() {
		case reflect.Bool:
			f.SetBool(true)
		case reflect.Int64:
			f.SetInt(int64(3 * time.Minute))
		case reflect.Int:
			f.SetInt(2)
		case reflect.Uint8, reflect.Uint64:
			f.SetUint(1)
		default:
			t.Fatalf("the test has no value for %s, which is of kind %v", name, f.Kind())
		}
		text, err := json.Marshal(set)
		back := Settings{TTL: 1}
		if err == nil {
			err = json.Unmarshal(text, &back)
		}
		if err != nil || back != set {
			t.Errorf("%s: %s, %v, decoded as %+v; want %+v", name, text, err, back, set)
		}
		top, _, _ := strings.Cut(name, ".")
		if told := (Settings{}).differences(set); len(told) != 1 || !strings.HasPrefix(strings.ToLower(told[0]), strings.ToLower(top)) {
			t.Errorf("%s: differences = %q, want one that names the field", name, told)
		}
		p := Plan{Order: Order{Kind: OrderConfig, Settings: &set}}
		if set.Validate() != nil {
			continue // this field is valid only in combination with other settings
		}
		if p.planConfig(&Cluster{}); len(p.Steps) == 0 || p.Refused != "" {
			t.Errorf("%s: the plan has no step: %+v", name, p)
		}
	}
	if told := (Settings{}).differences(Settings{}); told != nil {
		t.Errorf("differences of equal settings = %q, want none", told)
	}
}

// TestDurationsAreChecked checks that no duration setting may be negative or above the maximum.
func TestDurationsAreChecked(t *testing.T) {
	for name, path := range settingPaths(reflect.TypeFor[Settings](), "") {
		set := Settings{Durability: Durability{K: 1}, FailBack: FailBack{Mode: FailBackPreferred}}
		f := reflect.ValueOf(&set).Elem().FieldByIndex(path)
		if f.Type() != reflect.TypeFor[time.Duration]() {
			continue
		}
		for _, d := range []time.Duration{-2, MaxLimit + time.Minute} {
			f.SetInt(int64(d))
			if set.Validate() == nil {
				t.Errorf("Validate accepts %s = %v, want an error", name, d)
			}
		}
	}
}
