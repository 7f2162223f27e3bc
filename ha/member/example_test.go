// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/member"
)

// This example is a complete manager, configured by a member file.
func Example() {
	helper := guard.Helper() // call this first in main: in the guard's process it does not return
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := member.RunFile(ctx, member.DefaultFile, helper); err != nil {
		log.Print(err)
	}
}

// Parse reports each mistake with its position.
func ExampleParse() {
	_, err := member.Parse("member.yaml", []byte(`cluster: orders
name: m1
address: 10.0.0.11:5432
dataDir: /var/lib/gausskit/m1
store: {endpoints: ["10.0.0.1:2379"]}
replication: {password: {env: REPLICATION_PASSWORD}}
engin: postgresql
`))
	fmt.Println(err)
	// Output:
	// member.yaml:7:1: engin: no such key; did you mean engine?
}
