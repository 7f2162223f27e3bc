// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deploytest_test

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/deploy"
	"github.com/gausskit/gausskit/ha/deploy/deploytest"
)

func Example() {
	hosts := deploytest.NewHosts("10.0.0.11")
	apply := func() error {
		file := []byte("{cluster: orders, engine: opengauss, hosts: [{name: m1, address: 10.0.0.11}]}")
		r, err := deploy.Prepare(context.Background(), "cluster.yaml", file, deploy.Options{Program: "doc.go", Transport: hosts})
		if err != nil {
			return err
		}
		defer r.Close()
		return r.Run(context.Background(), nil)
	}
	hosts.CrashAfter(3)
	fmt.Println("first run failed:", apply() != nil)
	fmt.Println("second run:", apply())
	fmt.Println("primary:", hosts.Primary("orders"))
	// Output:
	// first run failed: true
	// second run: <nil>
	// primary: m1
}
