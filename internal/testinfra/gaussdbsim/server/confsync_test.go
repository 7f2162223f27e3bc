// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

func TestMergeConf(t *testing.T) {
	for name, c := range map[string]struct{ theirs, own, want string }{
		"own lines take the place of theirs": {
			"work_mem = 1MB\n#port = 5432\n", "port = 6000\nwork_mem = 2MB\n", "work_mem = 1MB\nport = 6000\n"},
		"a line of their own that is none of ours goes": {
			"#archive_command = 'x'\n", "port = 6000\n", "#archive_command = 'x'\nport = 6000\n"},
		"the last own line counts": {
			"#port = 1\n", "port = 5\nport = 6\n", "port = 6\n"},
		"an own line that is commented out counts, too": {
			"port = 1\n", "#port = 5\n", "#port = 5\n"},
		"an earlier line of theirs is replaced": {
			"port = 1\n#port = 2\n", "port = 6\n", "port = 6\n#port = 2\n"},
		"a name in other letters is not seen": {
			"Port = 1\n", "PORT = 6\nlisten_addresses = 'a'\n", "Port = 1\nlisten_addresses = 'a'\n"},
		"nor one without =": {
			"work_mem = 1MB\n", "port 6\nlisten_addresses = 'a'\n", "work_mem = 1MB\nlisten_addresses = 'a'\n"},
		"a name that begins like another": {
			"ssl_ciphers = 'a'\n", "ssl = on\n", "ssl_ciphers = 'a'\nssl = on\n"},
		"no end of the last line": {"a = 1", "port = 6", "a = 1\nport = 6\n"},
	} {
		if got, err := mergeConf(c.theirs, c.own); err != nil || got != c.want {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
	if _, err := mergeConf("a = 1\n", "work_mem = 1MB\n"); err == nil {
		t.Error("a file without any own line was merged")
	}
	if _, err := mergeConf("a = 1\n", "archive_command = '"+strings.Repeat("x", maxOwnLine)+"'\n"); err == nil {
		t.Error("a line that is too long was merged")
	}
}

// TestMemberParametersMatchPackageConf verifies that the server and package conf agree on which
// parameters are member-specific.
func TestMemberParametersMatchPackageConf(t *testing.T) {
	own := map[string]bool{}
	for _, name := range memberOwn {
		own[name] = true
		if !conf.IsMemberOwn(name) {
			t.Errorf("%s: package conf does not know that it stays", name)
		}
	}
	for p := range conf.Params() {
		if conf.IsMemberOwn(p.Name) != own[p.Name] {
			t.Errorf("%s: package conf says that it stays: %v", p.Name, !own[p.Name])
		}
	}
}
