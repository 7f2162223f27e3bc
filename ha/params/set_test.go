// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha/params"
)

func TestParseAndRestrict(t *testing.T) {
	for _, tt := range []struct{ parameters, rule, problem, restricted string }{
		{parameters: "Work_Mem: 1MB, search_path: a, password_encryption: md5, archive_command: '', shared_preload_libraries: [a, $libdir/b]"},
		{parameters: "archive_command: cp, log_directory: x", restricted: "archive_command log_directory"},
		{parameters: "session_preload_libraries: $libdir/../x, log_filename: ../x", restricted: "log_filename session_preload_libraries"},
		{parameters: "alarm_component: x, pljava_vmoptions: -x, explain_dna_file: /x.csv", restricted: "alarm_component explain_dna_file pljava_vmoptions"},
		{rule: `'host all all all "trust"#x'`, restricted: "trust"},
		{rule: "host all all all @method", problem: "cannot include a file"},
		{rule: "host all all all ldap ldapbindpasswd=hunter2", problem: "access[0]: appears to contain a secret"},
		{parameters: "archive_command: 'put ftp://u:hunter2@h'", problem: "secret"},
		{parameters: "app.jwt_secret: hunter2", problem: "secret"},
		{parameters: "recovery_min_apply_delay: 1h", problem: "member's file"},
		{parameters: `a: "x\ny"`, problem: "line break"},
		{parameters: "a: &a [*a]", problem: "want a single value"},
		{parameters: "a: " + strings.Repeat("x", 40_000), problem: "limit"},
	} {
		s, err := params.Parse("f", fmt.Appendf(nil, "parameters: {%s}\naccess: [%s]", tt.parameters, tt.rule))
		text := fmt.Sprint(err)
		if (err == nil) != (tt.problem == "") || !strings.Contains(text, tt.problem) || strings.Contains(text, "hunter2") {
			t.Errorf("%.80v: error %v; want an error with %q, or nil for none, and no password", tt, err, tt.problem)
		}
		if got := strings.Join(s.Restricted(), " "); err == nil && got != tt.restricted {
			t.Errorf("%v: restricted %q; want %q", tt, got, tt.restricted)
		}
	}
	for _, truncated := range []string{"", "parameters: {a: b}"} {
		if _, err := params.Parse("f", []byte(truncated)); err == nil {
			t.Errorf("%q was accepted; want an error", truncated)
		}
	}
}

// TestEditingPreservesValues checks that a set survives the round trip through an editor, and that
// Diff is empty only for equal sets.
func TestEditingPreservesValues(t *testing.T) {
	r := rand.New(rand.NewPCG(31, 1))
	values := []string{"", "on", "0600", "1e3", "null", "%m [%p] ", `"$user", public`, "it's", "a: #b", `\`, "é", strings.Repeat("long text ", 30)}
	var last params.Set
	for range 500 {
		s := params.Set{Parameters: map[string]string{}}
		for range r.IntN(3) {
			s.Parameters[fmt.Sprint("p", r.IntN(2))] = values[r.IntN(len(values))]
		}
		for range r.IntN(4) {
			s.Access = append(s.Access, fmt.Sprintf("host all u%d ::1/128 md5", r.IntN(2)))
		}
		text, _ := yaml.Marshal(s)
		if got, err := params.Parse("f", text); err != nil || !got.Equal(s) {
			t.Fatalf("%s was read as %q: %v", text, got, err)
		}
		if diff := params.Diff(last, s); (len(diff) == 0) != s.Equal(last) {
			t.Fatalf("%q to %q: %q; want differences exactly if the two are unequal", last, s, diff)
		}
		last = s
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("parameters: {a: [b, c]}\naccess: [host all all all md5]"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if s, err := params.Parse("f", text); err == nil && s.Validate() != nil {
			t.Errorf("accepted the invalid set %q", s)
		}
	})
}
