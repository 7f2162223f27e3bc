// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command siteswitch sets up disaster recovery between two sites and switches over. The managers
// and the plans are real; the servers and the stores are in memory. With openGauss's own tools in
// place of gausskit's managers, create the sites with package sdr/omsite.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	servers := hatest.NewServers()
	sites, admins := map[string]sdr.Site{}, map[string]*ha.Admin{}
	for _, site := range []string{"north", "south"} {
		store := memory.New() // each site has its own store
		for _, name := range []ha.MemberID{ha.MemberID(site + "1"), ha.MemberID(site + "2")} {
			server := servers.Server(name)
			node, err := ha.Start(ctx, ha.Config{Cluster: site, Name: name, Address: server.Address(), Engine: server, Store: store})
			if err != nil {
				return err
			}
			defer node.Close(ctx)
		}
		sites[site], admins[site] = hasite.New(store, site, "siteswitch"), ha.NewAdmin(store, site, "siteswitch")
		if _, err := admins[site].AwaitPrimary(ctx); err != nil {
			return err
		}
	}

	// Each task is followed by a write at the site that is then the primary.
	north, south := sites["north"], sites["south"]
	for _, build := range []func(a, b sdr.Site) (sdr.Task, error){sdr.Start, sdr.Switchover} {
		task, err := build(north, south)
		if err != nil {
			return err
		}
		if err := execute(ctx, task); err != nil {
			return err
		}
		site := sdr.Query(ctx, north, south).Primary
		if site == "" {
			return errors.New("no site accepts writes")
		}
		status, err := admins[site].AwaitPrimary(ctx)
		if err != nil {
			return err
		}
		primary := servers.Server(status.Primary)
		if err := primary.Write(ctx, "written at "+site); err != nil {
			return err
		}
		fmt.Printf("%s is the primary site, with the rows %q\n", site, primary.Rows())
	}
	return nil
}

// execute prints the steps of a task and runs them. After an interruption, sdr.Unfinished returns
// the task, and running it again resumes it.
func execute(ctx context.Context, task sdr.Task) error {
	fmt.Println(task.Plan.Name)
	for i, step := range task.Plan.Steps {
		fmt.Printf("  %d. %s\n", i+1, step.Name)
	}
	runner := task.Runner()
	runner.Poll = 50 * time.Millisecond
	// A real program would show the question: the start task replaces the standby site's data.
	runner.Confirm = func(context.Context, string) (bool, error) { return true, nil }
	return runner.Run(ctx)
}
