// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dcf"
)

// samples returns recorded responses of the library, by file name.
func samples(t testing.TB, pattern string) map[string]string {
	t.Helper()
	paths, err := filepath.Glob("testdata/info/" + pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("no samples %s: %v", pattern, err)
	}
	texts := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		texts[filepath.Base(path)] = strings.TrimSpace(string(text))
	}
	return texts
}

// TestInfoIsReadToTheLastField parses each recorded report and formats it again. The output must
// match the original byte for byte.
func TestInfoIsReadToTheLastField(t *testing.T) {
	for name, text := range samples(t, "cluster-info*.json") {
		c, err := dcf.ParseClusterInfo(text)
		if err != nil || c.String() != text {
			t.Errorf("%s: %v: written back\n%s\nwant\n%s", name, err, c, text)
		}
		for _, s := range c.Streams {
			if self, ok := s.Node(s.LocalNodeID); len(s.Extra) > 0 || s.LocalNodeID != c.LocalNodeID || s.Term == 0 || !ok || self.Port == 0 {
				t.Errorf("%s: stream = %+v, want no unknown fields, a term, and local node %v with a port", name, s, c.LocalNodeID)
			}
		}
	}
	for name, text := range samples(t, "stream-info*.json") {
		if s, err := dcf.ParseStreamInfo(text); err != nil || s.String() != text || len(s.Extra) > 0 {
			t.Errorf("%s: %v: written back\n%s\nwant\n%s", name, err, s, text)
		}
	}
}

func TestStreamInfoErrors(t *testing.T) {
	good := samples(t, "stream-info.leader.json")["stream-info.leader.json"]
	for name, text := range map[string]string{
		"no JSON": "x", "an array": "[]", "no role": strings.Replace(good, `"role":"LEADER","term"`, `"term"`, 1),
		"unknown role": strings.Replace(good, `"role":"LEADER","term"`, `"role":"BOSS","term"`, 1),
		"negative":     strings.Replace(good, `"term":2`, `"term":-2`, 1), "work mode": strings.Replace(good, `"work_mode":0`, `"work_mode":7`, 1),
		"other letters": strings.Replace(good, `"group":0`, `"group":0,"ROLE":"LEADER"`, 1),
		"no nodes":      good[:strings.Index(good, `,"nodes"`)] + "}", "cut": good[:len(good)-1],
	} {
		if s, err := dcf.ParseStreamInfo(text); !errors.Is(err, dcf.ErrInvalid) {
			t.Errorf("%s: ParseStreamInfo = %v, %v; want ErrInvalid", name, s, err)
		}
	}
	s, err := dcf.ParseStreamInfo(strings.Replace(good, `"group":0`, `"group":0,"mood":"fine"`, 1))
	if err != nil || string(s.Extra["mood"]) != `"fine"` || !strings.HasSuffix(s.String(), `,"mood":"fine"}`) {
		t.Errorf("new member: %s, %v", s, err)
	}
	if _, ok := s.Node(9); ok {
		t.Error("a node that is not there")
	}
}

func TestClusterInfoErrors(t *testing.T) {
	for _, text := range []string{"", "[]", "{}", `{"local_node_id":1}`, `{"local_node_id":1,"stream_list":[{}]}`,
		`{"local_node_id":"1","stream_list":[]}`, `{"local_node_id":1,"stream_list":[],"more":2}`} {
		if c, err := dcf.ParseClusterInfo(text); !errors.Is(err, dcf.ErrInvalid) {
			t.Errorf("ParseClusterInfo(%q) = %+v, %v; want ErrInvalid", text, c, err)
		}
	}
}

func TestParseStatistics(t *testing.T) {
	list, err := dcf.ParseStatistics(samples(t, "statistics-info.json")["statistics-info.json"])
	if err != nil || len(list) != 18 || list[0].Name != "DCFWriteCount" || list[17].Name != "MecBuddyMem" || list[0].Known {
		t.Errorf("ParseStatistics of the sample = %+v, %v; want 18 entries from DCFWriteCount, without a value, to MecBuddyMem", list, err)
	}
	list, err = dcf.ParseStatistics(`{"statistics_info":[{"DCFWriteCount":{"value":7,"unit":"default"}},{"SendDelay":{"avg value":1.5,"unit":"ms"}}]}`)
	if err != nil || len(list) != 2 || !list[0].Known || *list[0].Value != 7 || *list[1].Avg != 1.5 || list[1].Unit != "ms" || list[1].Value != nil {
		t.Errorf("ParseStatistics = %+v, %v; want a value of 7 and an average of 1.5 ms", list, err)
	}
	for _, text := range []string{"", "{}", `{"statistics_info":[{}]}`, `{"statistics_info":[{"a":1}]}`, `{"statistics_info":[{"a":null,"b":null}]}`} {
		if list, err := dcf.ParseStatistics(text); !errors.Is(err, dcf.ErrInvalid) {
			t.Errorf("ParseStatistics(%q) = %+v, %v; want ErrInvalid", text, list, err)
		}
	}
}

func FuzzParseClusterInfo(f *testing.F) {
	for _, text := range samples(f, "cluster-info*.json") {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := dcf.ParseClusterInfo(text)
		if err != nil {
			return
		}
		if back, err := dcf.ParseClusterInfo(c.String()); err != nil || back.String() != c.String() {
			t.Fatalf("%s read back as %s, %v", c, back, err)
		}
	})
}
