// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// TestManualListsEachRecord checks that the list of records in docs/internals/records.md matches the records that
// a cluster keeps in the store.
func TestManualListsEachRecord(t *testing.T) {
	page, err := os.ReadFile("../docs/internals/records.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "# Records in the store\n")
	text, _, _ = strings.Cut(text, "\n## ")
	keys := ha.KeysOf("orders")
	var all dcs.Snapshot
	for _, row := range regexp.MustCompile(`(?m)^\| (.*?) \|`).FindAllStringSubmatch(text, -1) {
		for _, name := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[1], -1) {
			key := keys.State() + strings.ReplaceAll(name[1], "<name>", "m1")
			c, err := keys.Decode(dcs.Snapshot{Entries: []dcs.Entry{{Key: key, Value: []byte("no record"), Modified: 1}}})
			if err == nil && c.AcceptedRev == 0 { // unreadable acceptances are no error
				t.Errorf("%s: no record is called so", name[1])
			}
			all.Entries = append(all.Entries, dcs.Entry{Key: key, Value: []byte("null"), Modified: 1})
		}
	}
	c, err := keys.Decode(all)
	if err != nil || len(c.Members) != 1 {
		t.Fatalf("decoded records = %+v, %v; want one member", c, err)
	}
	for _, v := range []reflect.Value{reflect.ValueOf(*c), reflect.ValueOf(c.Members[0])} {
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; strings.HasSuffix(name, "Rev") && v.Field(i).IsZero() {
				t.Errorf("the page has no record for %s.%s", v.Type(), name)
			}
		}
	}
}
