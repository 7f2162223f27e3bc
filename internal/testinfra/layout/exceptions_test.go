// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// This file lists exceptions for code that predates the readability rules in repository_test.go. These
// lists may only shrink: lower a number when you fix a finding, and never add an entry or raise a
// number.

package layout_test

// knownLongConditions is the number of conditions with more than four operands, by package.
func knownLongConditions() map[string]int {
	return map[string]int{
		"cmd/gausskit":                         4,
		"dcf":                                  3,
		"dcf/dcflog":                           1,
		"dss":                                  4,
		"dss/volume":                           2,
		"examples/failbench":                   1,
		"ha/dcs/etcd":                          1,
		"ha/hatest":                            88,
		"ha/member":                            1,
		"ha/opengauss":                         11,
		"ha/opengauss/conf":                    3,
		"ha/opengauss/gausspgx":                3,
		"ha/postgres":                          3,
		"ha/postgres/internal/pgconf":          2,
		"internal/clib/dsscall":                1,
		"internal/format/guc":                  1,
		"internal/testinfra/cmd/haexplore":     1,
		"internal/testinfra/cmd/hasim":         1,
		"internal/testinfra/gaussdbsim/server": 8,
		"internal/testinfra/gaussdbsim/sql":    8,
		"internal/testinfra/gaussdbsim/tools":  1,
		"plan":                                 2,
		"replconn":                             3,
		"respool":                              5,
		"sdr/gssdr":                            2,
		"sdr/omsite":                           1,
	}
}

// knownMixedConditions is the number of conditions that mix && and || without parentheses, by package.
func knownMixedConditions() map[string]int {
	return map[string]int{
		"cmd/gausskit":                         2,
		"dcf":                                  5,
		"dcf/dcflog":                           2,
		"dms":                                  5,
		"dss":                                  9,
		"dss/volume":                           4,
		"examples/dssls":                       1,
		"examples/failbench":                   1,
		"ha/dcs/etcd":                          2,
		"ha/dcs/memory":                        1,
		"ha/guard":                             2,
		"ha/member":                            3,
		"ha/opengauss":                         15,
		"ha/opengauss/conf":                    7,
		"ha/opengauss/gausspgx":                4,
		"ha/postgres":                          12,
		"ha/postgres/internal/pgconf":          2,
		"ha/postgres/internal/pgdata":          3,
		"internal/host/atomicfile":             1,
		"internal/clib/dsscall":                1,
		"internal/engine":                      1,
		"internal/network/httpkit":             1,
		"internal/engine/postmaster":           2,
		"internal/testinfra/cmd/haexplore":     2,
		"internal/testinfra/dssstub":           1,
		"test/testbed":                         1,
		"internal/testinfra/gaussdbsim/server": 23,
		"internal/testinfra/gaussdbsim/sql":    12,
		"internal/testinfra/gaussdbsim/tools":  3,
		"plan":                                 3,
		"replconn":                             4,
		"respool":                              6,
		"sdr":                                  4,
		"sdr/gssdr":                            2,
		"sdr/hasite":                           2,
		"sdr/omsite":                           9,
	}
}
