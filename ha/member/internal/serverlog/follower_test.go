// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package serverlog_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member/internal/serverlog"
)

func TestFollowerCopiesEachLineOnce(t *testing.T) {
	dir := t.TempDir()
	for _, step := range []struct {
		what    string
		files   map[string]string
		current string
		want    string
	}{
		{"the first run", map[string]string{"a": "old\n"}, "a", ""},
		{"a partial line", map[string]string{"a": "old\none\ntw"}, "a", "one"},
		{"the rest of the line", map[string]string{"a": "old\none\ntwo\n"}, "a", "two"},
		{"no change", nil, "a", ""},
		{"copy and truncate", map[string]string{"a.1": "old\none\ntwo\nthree\n", "a": "four, which is longer than before\n"}, "a", "three|four, which is longer than before"},
		{"truncate", map[string]string{"a": "five\n"}, "a", "five"},
		{"a new file", map[string]string{"a": "five\nsix\n", "b": "seven\n"}, "b", "six|seven"},
		{"the old file again", map[string]string{"a": "five\nsix\neight\n"}, "a", "eight"},
	} {
		for name, text := range step.files {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		var lines []string
		f := serverlog.Follower{State: filepath.Join(dir, "state")} // as after a restart
		err := f.Copy([]string{filepath.Join(dir, step.current)}, func(line string) { lines = append(lines, line) })
		if got := strings.Join(lines, "|"); got != step.want || err != nil {
			t.Errorf("after %s, Copy gave %q, %v; want %q", step.what, got, err, step.want)
		}
	}
}
