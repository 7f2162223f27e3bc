// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
)

func FuzzConninfo(f *testing.F) {
	f.Add("host=a port='1'")
	f.Add(`a='it\'s' b=\\`)
	f.Fuzz(func(t *testing.T, text string) {
		params, err := postgres.ParseConninfo(text)
		if err != nil {
			return
		}
		var list []postgres.Param
		for k, v := range params {
			p, err := postgres.ParseConninfo(postgres.FormatConninfo(append(list, postgres.ParamOf(k, v))))
			if err != nil || len(p) != 1 || p[k] != v {
				t.Errorf("%q=%q reads back as %q, %v", k, v, p, err)
			}
		}
	})
}
