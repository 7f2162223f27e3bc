// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package certificate_test

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/certificate"
)

func ExampleServer() {
	now := time.Now()
	authority, err := certificate.Authority(certificate.Pair{}, "orders", now)
	if err != nil {
		fmt.Println(err)
		return
	}
	server, err := certificate.Server(certificate.Pair{}, authority, []string{"db1.example.com"}, 90*24*time.Hour, now)
	fmt.Println(err, server.Validate(authority.Cert, now))
	// Output: <nil> <nil>
}
