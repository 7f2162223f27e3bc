// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func TestOnlySomeEnumsTakeLists(t *testing.T) {
	for line, valid := range map[string]bool{
		`sql_beta_feature = 'sel_semi_poisson, page_est_opt'`: true,
		`rewrite_rule = ' MagicSet ,"uniquecheck",none'`:      true,
		`rewrite_rule = ''`:                     true,
		`rewrite_rule = 'magicset,'`:            false,
		`rewrite_rule = 'magicset uniquecheck'`: false,
		`rewrite_rule = '"magicset'`:            false,
		`rewrite_rule = 'magicset,other'`:       false,
		`log_statement = 'ddl,mod'`:             false,
	} {
		c, err := conf.LoadFunc("postgresql.conf", func(string) ([]byte, error) { return []byte(line + "\n"), nil })
		if err != nil {
			t.Fatal(err)
		}
		if found := conf.Lint(c, release.V602); (len(found) == 0) != valid {
			t.Errorf("Lint(%s) = %v, want valid: %t", line, found, valid)
		}
	}
}

func FuzzEnumList(f *testing.F) {
	f.Add(`b, "A",none`)
	p := conf.Param{Name: "rewrite_rule", Kind: conf.KindEnum, Values: "a|b|none"}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := p.Parse(text)
		if err != nil {
			return
		}
		if again, err := p.Parse(v.String()); err != nil || again != v {
			t.Errorf("Parse(%q) = %v, %v; want %v", v.String(), again, err, v)
		}
	})
}
