// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import "testing"

func TestEffectOfStatements(t *testing.T) {
	for want, texts := range map[effect][]string{
		continues: {
			"", ";", "SELECT 'commit'", "SELECT 1; -- ;commit", "/* /* */ ; commit */ SELECT 1", `SELECT ";commit"`, "SELECT ''';commit'",
			`SELECT E'\';commit'`, "DO $$ BEGIN NULL; COMMIT; END $$", "SELECT $a$ $$; commit $a$", "ROLLBACK TO a", "rollback work to savepoint a",
			"PREPARE transaction AS SELECT 1", "CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END; SELECT 1", "SELECT commit FROM t", "x; END IF;",
		},
		rollsBack: {"ROLLBACK", "SELECT 1; abort work;", "ROLLBACK AND CHAIN; -- done"},
		mayCommit: {
			"COMMIT", " \n/**/commit;", "--\rEND", "BEGIN; SELECT 1; END TRANSACTION", "end and chain", "COMMIT WORK AND NO CHAIN", "PREPARE TRANSACTION 'a'",
			"ROLLBACK; SELECT 1", `SELECT '\'; COMMIT`, "SELECT $1, a$b$; COMMIT", "CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END; END",
		},
	} {
		for _, sql := range texts {
			if got := effectOf(sql, false); got != want {
				t.Errorf("%q has effect %d, want %d", sql, got, want)
			}
		}
	}
	if got := effectOf(`SELECT '\''; COMMIT`, true); got != mayCommit {
		t.Errorf("with backslash escapes: effect %d, want %d", got, mayCommit)
	}
}

func FuzzEffectOf(f *testing.F) {
	f.Add(`SELECT E'\'', $a$;$a$, "x" /* /**/ */; END`, false)
	f.Add(`'\`, true)
	f.Fuzz(func(t *testing.T, sql string, backslashes bool) {
		if effectOf(sql, backslashes); effectOf("COMMIT;"+sql, backslashes) != mayCommit {
			t.Errorf("%q hides the COMMIT before it", sql)
		}
	})
}
