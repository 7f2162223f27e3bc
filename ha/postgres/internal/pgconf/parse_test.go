// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf_test

import (
	"encoding/base64"
	"reflect"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

func TestSyncNames(t *testing.T) {
	members := func(m ...ha.MemberID) []ha.MemberID { return m }
	for _, tt := range []struct {
		text string
		want ha.SyncSet
		err  string
	}{
		{"", ha.SyncSet{}, ""},
		{"  ", ha.SyncSet{}, ""},
		{`ANY 1 ("m2","m-3")`, ha.SyncSet{K: 1, Members: members("m-3", "m2")}, ""},
		{"any 2(m2 , m3,m1)", ha.SyncSet{K: 2, Members: members("m1", "m2", "m3")}, ""},
		{"FIRST 2 (a, b, c)", ha.SyncSet{K: 2, Members: members("a", "b", "c")}, ""},
		{"2 (a, b)", ha.SyncSet{K: 2, Members: members("a", "b")}, ""},
		{"B, a", ha.SyncSet{K: 1, Members: members("a", "b")}, ""},
		{"any", ha.SyncSet{K: 1, Members: members("any")}, ""},
		{pgconf.GuardNames, ha.SyncSet{K: 1}, ""},
		{`ANY 2 ("a","gausskit:guard")`, ha.SyncSet{K: 2, Members: members("a")}, ""},
		{`FIRST 1 ("gausskit:guard", a)`, ha.SyncSet{K: 1, Members: members("a", "gausskit:guard")}, ""},
		{"*", ha.SyncSet{}, "does not identify specific members"},
		{"ANY 0 (a)", ha.SyncSet{}, "positive"},
		{"ANY x (a)", ha.SyncSet{}, "positive"},
		{"SOME 1 (a)", ha.SyncSet{}, "ANY or FIRST"},
		{"ANY 1 a)", ha.SyncSet{}, "number before"},
		{"ANY 1 (a", ha.SyncSet{}, "comma"},
		{"ANY 1 ()", ha.SyncSet{}, "want a name"},
		{"a,", ha.SyncSet{}, "want a name"},
		{"a b", ha.SyncSet{}, "comma"},
		{`"a`, ha.SyncSet{}, "closing quote"},
		{`"a ""b"""`, ha.SyncSet{}, "want 1 to 63"},
	} {
		got, err := pgconf.ParseSync(tt.text)
		wantError(t, err, tt.err)
		if !got.Equal(tt.want) {
			t.Errorf("%q: got %+v, want %+v", tt.text, got, tt.want)
		}
	}
	for _, bad := range []ha.SyncSet{{K: -1}, {K: 1, Members: members("A")}, {K: 1, Members: members(`a","b`)}} {
		if text, err := pgconf.FormatSync(bad); err == nil {
			t.Errorf("%+v became %q; want an error", bad, text)
		}
	}
	// Commits must still wait if the synchronous set has fewer than K members.
	for _, few := range []ha.SyncSet{{K: 1}, {K: 2, Members: members("a")}, {K: 3, Members: members("a", "b")}} {
		text, err := pgconf.FormatSync(few)
		back, err2 := pgconf.ParseSync(text)
		if err != nil || err2 != nil || !back.Equal(few) || !strings.Contains(text, "gausskit:guard") {
			t.Errorf("%v became %q, %v, and that %v, %v", few, text, err, back, err2)
		}
	}
}

func TestParseConf(t *testing.T) {
	got, err := pgconf.Parse("# comment\nport = 5432 # default\nShared_Buffers 128MB\nlisten_addresses='*'\n" +
		"a.b = 'it''s \\'here\\' \\\\ \\101\\n'\nport = '5433'\r\n\ninclude_if_exists = 'x.conf'\nempty = ''\n")
	want := map[string]string{"port": "5433", "shared_buffers": "128MB", "listen_addresses": "*",
		"a.b": "it's 'here' \\ A\n", "include_if_exists": "x.conf", "empty": ""}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v; want %v and no error", got, err, want)
	}
	for text, part := range map[string]string{
		"port": "line 1: setting port has no value", "x = 'a": "closing quote", "x = a b": "after the value", "\n= 3": "line 2", "x = # c": "no value",
	} {
		_, err := pgconf.Parse(text)
		wantError(t, err, part)
	}
}

func TestConfEdits(t *testing.T) {
	for text, want := range map[string]string{
		"":        pgconf.IncludeLine + "\n",
		"a = 1\n": "a = 1\n" + pgconf.IncludeLine + "\n",
		"a = 1\n" + pgconf.IncludeLine + "\nb = 2": "a = 1\nb = 2\n" + pgconf.IncludeLine + "\n",
	} {
		got := pgconf.WithInclude(text)
		if got != want || pgconf.WithInclude(got) != got {
			t.Errorf("%q became %q, then %q", text, got, pgconf.WithInclude(got))
		}
	}
	once := pgconf.WithBlock("local all all trust\n", []string{"a", "b"})
	if !strings.HasPrefix(once, "# BEGIN gausskit") || !strings.HasSuffix(once, "# END gausskit\nlocal all all trust\n") || pgconf.WithBlock(once, []string{"a", "b"}) != once {
		t.Errorf("block: %q; want one block before the user's rule, which a second call does not change", once)
	}
	if twice := pgconf.WithBlock(once, []string{"c"}); strings.Contains(twice, "\na\n") || !strings.Contains(twice, "\nc\n") {
		t.Errorf("replaced block: %q", twice)
	}
	text, gone := pgconf.WithoutSettings("# auto\nwork_mem = '1MB'\nprimary_conninfo = 'host=x'\nPort = '1'\n", pgconf.IsManaged)
	if text != "# auto\nwork_mem = '1MB'\n" || !reflect.DeepEqual(gone, []string{"primary_conninfo", "port"}) {
		t.Errorf("without settings: %q, %q", text, gone)
	}
}

// TestScramVerifier uses the password and salt from the example in RFC 7677.
func TestScramVerifier(t *testing.T) {
	salt, err := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	if err != nil {
		t.Fatal(err)
	}
	const want = "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="
	if got, err := pgconf.ScramVerifier("pencil", salt, 4096); err != nil || got != want {
		t.Errorf("ScramVerifier = %q, %v; want %q", got, err, want)
	}
}

func TestPassFile(t *testing.T) {
	text := "# other\nhost:*:*:u:no\n*:*:*:u:old\n*:*:*:v\\:w:x\\\\y\n"
	if p, ok := pgconf.PassFileEntry(text, "u"); !ok || p != "old" {
		t.Errorf("PassFileEntry for u = %q, %v; want \"old\"", []byte(p), ok)
	}
	if p, ok := pgconf.PassFileEntry(text, "v:w"); !ok || p != `x\y` {
		t.Errorf("PassFileEntry for v:w = %q, %v; want the password without its escapes", []byte(p), ok)
	}
	if _, ok := pgconf.PassFileEntry(text, "w"); ok {
		t.Error("w has a password")
	}
	line := "*:*:*:u:" + pgconf.EscapePass(`a:b\`) + "\n"
	again := pgconf.WithPassLine(text, "u", line)
	if p, _ := pgconf.PassFileEntry(again, "u"); p != `a:b\` || strings.Contains(again, "old") || !strings.Contains(again, "host:*:*:u:no") {
		t.Errorf("rewritten: %q; want the new password with its escapes, and the other entry unchanged", again)
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	switch {
	case part == "" && err != nil:
		t.Errorf("unexpected error: %v", err)
	case part != "" && (err == nil || !strings.Contains(err.Error(), part)):
		t.Errorf("error %v, want one with %q", err, part)
	}
}
