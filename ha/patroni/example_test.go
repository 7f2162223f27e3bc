// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni_test

import (
	"fmt"
	"log"

	"github.com/gausskit/gausskit/ha/patroni"
)

func ExampleConvert() {
	source, err := patroni.Load("testdata/patroni.yml", "testdata/dynamic.json", nil)
	if err != nil {
		log.Fatal(err)
	}
	result, err := patroni.Convert(source, patroni.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Config.Name, result.Config.Address, result.Config.Settings.Durability.K)
	// Output: pg1.example.com 10.0.0.11:5433 1
}
