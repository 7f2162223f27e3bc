// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"fmt"
	"log"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/lint"
)

// Each file is valid alone, but m2 connects to the wrong port of m1.
func ExampleFiles() {
	report, err := lint.Files([]string{"testdata/m1.conf", "testdata/m2.conf"}, lint.Options{Release: release.V602})
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range report.Findings {
		fmt.Println(f.Summary())
		fmt.Println("fix:", f.Fix)
	}
	// Output:
	// testdata/m2.conf:2: replconninfo1: remoteport=5432 does not match the other members' channels
	// fix: set remoteport=5433
}

// Each value is valid alone, but the server does not start with both.
func ExampleFiles_values() {
	report, err := lint.Files(nil, lint.Options{Values: []string{"wal_level=archive", "hot_standby=on"}})
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range report.Findings {
		fmt.Printf("%s: %s\n", f.Key, f.Effect)
	}
	// Output:
	// wal_level: the server does not start
}
