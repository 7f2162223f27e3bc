// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deploy_test

import (
	"context"
	"fmt"
	"log"

	"github.com/gausskit/gausskit/ha/deploy"
	"github.com/gausskit/gausskit/ha/deploy/deploytest"
)

func Example() {
	const file = `
cluster: orders
engine: opengauss
hosts:
  - {name: m1, address: 10.0.0.11}
  - {name: m2, address: 10.0.0.12}
  - {name: m3, address: 10.0.0.13}
`
	// For real hosts, omit Transport, and name the gausskit command in Program.
	options := deploy.Options{Program: "doc.go", Transport: deploytest.NewHosts("10.0.0.11", "10.0.0.12", "10.0.0.13")}
	r, err := deploy.Prepare(context.Background(), "cluster.yaml", []byte(file), options)
	if err != nil {
		log.Fatal(err)
	}
	defer r.Close()
	for _, step := range r.Plan().Steps {
		fmt.Println(step.Name)
	}
	fmt.Println(r.Run(context.Background(), nil))
	// Output:
	// prepare m1
	// prepare m2
	// prepare m3
	// start m1
	// start m2
	// start m3
	// wait for orders
	// check orders
	// <nil>
}
