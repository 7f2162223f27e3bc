// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgformat

import (
	"fmt"
	"maps"
	"testing"
)

func FuzzConninfo(f *testing.F) {
	for text, want := range map[string]string{
		`host = db1 port=1 password='a \'b\\' host=db2`:    `host='db2' password='a \'b\\' port='1' [db2:1]`,
		`host=a,b port=1,2 user=x\ y options=`:             `host='a,b' options='' port='1,2' user='x y' [a:1 b:2]`,
		`host=db1 hostaddr=::1`:                            `host='db1' hostaddr='::1' [[::1]:5432]`,
		`host=/run/postgresql port=7`:                      `host='/run/postgresql' port='7' [localhost:7]`,
		`postgresql://u:p%40+@[::1]:7,b/d?sslmode=require`: `dbname='d' host='::1,b' password='p@+' port='7,' sslmode='require' user='u' [[::1]:7 b:5432]`,
		`user='it\'s \\' passfile='' `:                     `passfile='' user='it\'s \\' [localhost:5432]`,
		``:                                                 ` [localhost:5432]`,
		`host`:                                             "invalid connection string",
		`=a`:                                               "invalid connection string",
		`a b=c`:                                            "invalid connection string",
		`password='secret`:                                 "invalid connection string",
		`postgres://u:secret%zz@h`:                         "invalid connection string",
	} {
		c, err := ParseConninfo(text)
		got := fmt.Sprint(c, c.Addresses())
		if err != nil {
			got = err.Error()
		}
		if got != want {
			f.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := ParseConninfo(text); err == nil {
			if again, err := ParseConninfo(c.String()); err != nil || !maps.Equal(c, again) {
				t.Errorf("%q gives %v, then %v (%v)", text, c, again, err)
			}
		}
	})
}
