// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command dcfminority takes a DCF group through the loss of its majority, minority mode, the rebuild
// of the lost members and the return to normal mode. The managers run the real state machine of
// package ha; the servers, the store and the clock are simulated. On a real cluster, pass the same
// request to ha.Admin.SetRunMode.
package main

import (
	"errors"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	c := hatest.NewCluster(hatest.Options{Members: 3, Seed: 1, Group: true, Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}})
	if !c.Settle(time.Minute) {
		return errors.New("the group elected no leader")
	}
	// The simulation has a client that writes all the time.
	show := func(event string) {
		before := c.Acked()
		c.Run(5 * time.Second)
		fmt.Printf("%s; commits succeed: %t\n", event, c.Acked() > before)
	}
	show("three members run")

	// The leader survives here. Another survivor could lack the last commits.
	survivor := c.Primary()
	lost := slices.DeleteFunc(slices.Clone(c.Members()), func(m ha.MemberID) bool { return m == survivor })
	for _, m := range lost {
		c.Crash(m)
	}
	c.Run(time.Minute)
	show("two machines are lost")

	// An unreachable server may still be running, so the operator must declare it stopped.
	request := ha.RunModeSpec{Mode: ha.RunMinority, Reason: "rack 4 is lost"}
	fmt.Println("minority mode is refused until they are declared stopped:", c.Order(request.Order()) != "")
	request.Stopped = lost
	if refusal := c.Order(request.Order()); refusal != "" {
		return fmt.Errorf("minority mode was refused: %s", refusal)
	}
	if err := await(c, "the survivor to accept writes", func() bool { return c.Primary() == survivor }); err != nil {
		return err
	}
	show("the survivor is in state " + c.State(survivor).String())

	// The managers copy the survivor's data and restore normal mode without another request.
	c.Restart(lost[0])
	if err := await(c, "a rebuild", func() bool { return slices.Contains(c.Records().Minority.Rebuilt, lost[0]) }); err != nil {
		return err
	}
	fmt.Println("one machine is back, and was rebuilt from the survivor")
	if err := await(c, "normal mode", func() bool { return c.Records().Minority.Step == ha.MinorityDone }); err != nil {
		return err
	}
	show("two members are a majority, in normal mode")

	c.Restart(lost[1])
	if !c.Settle(5 * time.Minute) {
		return errors.New("the last member did not rejoin")
	}
	show("three members run")
	fmt.Println("acknowledged commits lost:", c.Lost())
	return c.Broken() // the simulator checks the safety rules throughout
}

// await advances the simulated time until a condition holds.
func await(c *hatest.Cluster, what string, done func() bool) error {
	for deadline := c.Now() + 5*time.Minute; !done(); c.Run(100 * time.Millisecond) {
		if err := c.Broken(); err != nil {
			return err
		}
		if c.Now() > deadline {
			return fmt.Errorf("timed out waiting for %s", what)
		}
	}
	return nil
}
