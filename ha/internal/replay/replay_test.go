// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replay_test

import (
	"encoding/base64"
	"encoding/json"
	"testing"

	"github.com/gausskit/gausskit/ha/internal/replay"
)

func TestOnlyWordingAndNewFieldsAreIgnored(t *testing.T) {
	type decision struct {
		Machine json.RawMessage `json:"machine"`
	}
	written := func(record string) string {
		return `{"then":[{"value":"` + base64.StdEncoding.EncodeToString([]byte(record)) + `"}]}`
	}
	for _, c := range []struct {
		name, replayed, recorded string
		differs                  bool
	}{
		{"reworded problem", `{"problem":"a"}`, `{"problem":"b"}`, false},
		{"reworded explanation", `{"failWhy":"a"}`, `{"failWhy":"b"}`, false},
		{"problem that was absent", `{"problem":"a"}`, `{}`, true},
		{"problem that is absent", `{}`, `{"problem":"a"}`, true},
		{"problem that was empty", `{"problem":"a"}`, `{"problem":""}`, true},
		{"other name", `{"holder":"a"}`, `{"holder":"b"}`, true},
		{"other reason for a parent", `{"cascade":{"why":"a"}}`, `{"cascade":{"why":"b"}}`, true},
		{"one nanosecond", `{"wall":1700000000000000001}`, `{"wall":1700000000000000000}`, true},
		{"longer list", `{"a":[1,2]}`, `{"a":[1]}`, true},
		{"other type", `{"a":1}`, `{"a":{}}`, true},
		{"code that was absent", `{"problemCode":"veto"}`, `{}`, false},
		{"other code", `{"problemCode":"veto"}`, `{"problemCode":"other"}`, true},
		{"reworded store record", written(`{"term":1,"why":"a"}`), written(`{"term":1,"why":"b"}`), false},
		{"other store record", written(`{"term":1,"why":"a"}`), written(`{"term":2,"why":"a"}`), true},
	} {
		got, err := replay.Differences(decision{[]byte(c.replayed)}, decision{[]byte(c.recorded)})
		if err != nil || (got != nil) != c.differs {
			t.Errorf("%s: Differences = %q, %v; want a difference: %v", c.name, got, err, c.differs)
		}
	}
}
