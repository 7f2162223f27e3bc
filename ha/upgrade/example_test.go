// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade_test

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/plan"
)

func ExampleClient_Major() {
	ctx := context.Background()
	client := upgrade.Client{Store: memory.New(), Cluster: "orders", Actor: "deploy"} // use member.OpenStore for a real cluster
	p, err := client.Major(ctx, 18)
	if err == nil {
		err = upgrade.Run(ctx, p, func(e plan.Event) { fmt.Println(e.Step, e.Kind, e.Text) })
	}
	fmt.Println(err)
	// Output: the cluster has no primary
}
