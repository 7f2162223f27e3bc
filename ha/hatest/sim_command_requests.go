// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Script commands for operator requests and changes of the settings.

func doFailover(c *Cluster, args []string) error {
	force := args[0] == "force" || args[1] == "force"
	to := args[0]
	if to == "force" {
		to = args[1]
	}
	c.Failover(ha.MemberID(to), force)
	return nil
}

func doMemberOrder(kind ha.OrderKind) func(*Cluster, []string) error {
	return func(c *Cluster, args []string) error {
		o := ha.Order{Kind: kind, Member: ha.MemberID(args[0]), Limit: 20 * time.Second}
		for _, word := range args[1:] {
			switch word {
			case "force":
				o.Force = true
			case "in-place":
				o.Primary = true
			case "":
			default:
				return fmt.Errorf("want force or in-place, not %q", word)
			}
		}
		c.Order(o)
		return nil
	}
}

func doSync(c *Cluster, args []string) error {
	k, err := strconv.Atoi(args[0])
	if err != nil {
		return err
	}
	next := ha.Durability{K: k, Quorum: c.set.Durability.Quorum && k > 0}
	if k > 0 {
		next.Degrade = c.set.Durability.Degrade
	}
	c.set.Durability = next
	if c.Configure(c.set) == "" {
		c.writer.nothing = false
		if k == 0 {
			c.writer.waiveCopies()
		}
	}
	return nil
}

func doMode(c *Cluster, args []string) error {
	if args[0] != "lease" && args[0] != "quorum" {
		return errors.New("want lease or quorum")
	}
	next := c.set
	next.Durability.Quorum = args[0] == "quorum"
	if c.Configure(next) == "" {
		c.set = next
		c.judge.quorum = c.judge.quorum || next.Durability.Quorum
	}
	return nil
}

func doDegrade(c *Cluster, args []string) error {
	d, err := time.ParseDuration(args[0])
	if err == nil {
		c.set.Durability.Degrade = d
		c.Configure(c.set)
	}
	return err
}

func doTTL(c *Cluster, args []string) error {
	ttl, err := time.ParseDuration(args[0])
	if err != nil {
		return err
	}
	next := ha.Settings{
		TTL: ttl, Durability: c.set.Durability, MaxLag: c.set.MaxLag, Fencing: c.set.Fencing,
		FailoverLimit: c.set.FailoverLimit, FailoverWindow: c.set.FailoverWindow, Approve: c.set.Approve, AskPrimary: c.set.AskPrimary, FailSafe: c.set.FailSafe,
	}
	if c.Configure(next) == "" {
		c.set = longer(c.set, next.WithDefaults())
	}
	return nil
}

// longer returns the settings with the longer TTL. They are used during a settings change, when
// either TTL may be in effect.
func longer(a, b ha.Settings) ha.Settings {
	if a.TTL > b.TTL {
		return a
	}
	return b
}
