// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestFalseStopConfirmationDiverges shows that the simulated database does not itself prevent split
// brain. If an operator wrongly confirms that a server is stopped, two members acknowledge writes,
// and one member's writes are lost.
func TestFalseStopConfirmationDiverges(t *testing.T) {
	o := hatest.ThemedOptions(1, 3, hatest.ThemeDCF)
	o.Trace, o.GroupPassive = true, 0
	c := hatest.NewCluster(o)
	if !c.Settle(20_000_000_000) {
		t.Fatalf("the group elected no leader within 20s")
	}
	lead := c.Primary()
	var cut ha.MemberID
	for _, m := range c.Members() {
		if m != lead {
			cut = m
		}
	}
	for _, do := range []string{
		fmt.Sprintf("partition %s %s,store,client", others(c, cut), cut), // the majority is cut off from the store, and keeps running
		"run 8s", fmt.Sprintf("minority %s all", cut), "run 4s",
	} {
		if err := c.Do(do); err != nil {
			t.Fatal(err)
		}
	}
	if c.Broken() != nil {
		t.Fatalf("the judge excuses what a wrong word does: %v", c.Broken())
	}
	writable := 0
	for _, m := range c.Members() {
		if c.Accepts(m) {
			writable++
		}
	}
	if writable != 2 {
		t.Errorf("%d servers accept writes; the model must let a wrong word do harm", writable)
	}
}

func others(c *hatest.Cluster, but ha.MemberID) string {
	list := ""
	for _, m := range c.Members() {
		if m != but {
			list += "," + string(m)
		}
	}
	return list[1:]
}
