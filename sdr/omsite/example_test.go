// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite_test

import (
	"fmt"
	"log"
	"os"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
)

// This example lists the steps of a switchover between two openGauss clusters. Building a task
// contacts no machine; task.Runner().Run executes it.
func Example() {
	site := func(name, address string) *omsite.Site {
		s, err := omsite.New(omsite.Config{
			Name:  name,
			Exec:  plan.SSH{},
			Env:   []string{"GAUSSHOME=/opt/app", "PATH=/opt/app/bin:/usr/bin:/bin", "LD_LIBRARY_PATH=/opt/app/lib", "PGHOST=/opt/tmp"},
			Port:  26000,
			Nodes: []omsite.Node{{Name: "dn_6001", Host: address, Address: address, Dir: "/data/dn"}},
		})
		if err != nil {
			log.Fatal(err)
		}
		return s
	}
	task, err := sdr.Switchover(site("north", "10.1.0.1"), site("south", "10.2.0.1"))
	if err != nil {
		log.Fatal(err)
	}
	for _, step := range task.Plan.Steps {
		fmt.Println(step.Name)
	}
	// Output:
	// ready
	// north: ready
	// north: read-only
	// north: barrier
	// north: stop
	// south: take
	// south: promote
	// south: standbys
	// south: run mode cluster_primary
	// north: follow
	// north: run mode cluster_standby
	// north: standbys
	// south: settle
	// north: settle
}

// This example builds a site from the XML file with which OM installed the cluster.
func ExampleConfigOf() {
	text, err := os.ReadFile("../gssdr/testdata/installation.xml")
	if err != nil {
		log.Fatal(err)
	}
	installation, err := gssdr.ParseInstallation("installation.xml", text)
	if err != nil {
		log.Fatal(err)
	}
	config := omsite.ConfigOf(installation, omsite.InstallationOptions{User: "omm"})
	config.Partner = "south"
	site, err := omsite.New(config)
	if err != nil {
		log.Fatal(err)
	}
	for _, n := range config.Nodes {
		fmt.Println(site.Name(), n.Name, n.Host, n.Address, n.Dir)
	}
	// Output:
	// north dn_6001 192.168.0.1 10.9.0.1 /data/dn
	// north dn_6002 192.168.0.2 192.168.0.2 /data/dn
}
