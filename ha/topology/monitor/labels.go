// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// AliasRule gives an alias to a cluster that has no other.
type AliasRule struct {
	// Match selects the cluster whose name or primary's address contains a match of this regular
	// expression. Required.
	Match string `json:"match"`
	// Alias is the cluster's alias. Required.
	Alias string `json:"alias"`
}

func (k *checker) aliases(rules []AliasRule) {
	for i, rule := range rules {
		key := fmt.Sprintf("aliases[%d]", i)
		_, err := regexp.Compile(rule.Match)
		k.add(err != nil, key+".match", "%v", err)
		k.add(rule.Match == "" || rule.Alias == "", key, "want match and alias")
	}
}

// derivedAlias returns the alias that the primary reports, or else the one from Settings.Aliases.
// The caller must hold c.mu.
func (c *cluster) derivedAlias() string {
	primary := c.rec.State.Primary
	if m := c.rec.Snapshot.Member(primary); m != nil && m.Labels.ClusterAlias != "" {
		return m.Labels.ClusterAlias
	}
	for i, pattern := range c.m.aliases {
		if pattern.MatchString(c.name) || (primary != "" && pattern.MatchString(primary)) {
			return c.m.cfg.Aliases[i].Alias
		}
	}
	return ""
}

// withLabels returns the configured traits, overridden by what the server reports. A server cannot
// lift a configured ban on its promotion.
func withLabels(configured recovery.Traits, l topology.Labels) recovery.Traits {
	reported := recovery.Traits{Zone: l.Zone, Region: l.Region}
	if configured.Promotion != recovery.Never {
		reported.Promotion = recovery.Promotion(l.Promotion)
	}
	return overlay(configured, reported)
}

// keepLabels fills the labels that failed queries have left empty with those of the previous poll,
// which may come from the store.
func keepLabels(before, now topology.Snapshot) {
	for i := range now.Members {
		l := &now.Members[i].Labels
		was := before.Member(now.Members[i].Address)
		if l.Error == "" || was == nil {
			continue
		}
		old := was.Labels
		l.ClusterAlias = cmp.Or(l.ClusterAlias, old.ClusterAlias)
		l.ClusterDomain = cmp.Or(l.ClusterDomain, old.ClusterDomain)
		l.Alias = cmp.Or(l.Alias, old.Alias)
		l.Zone = cmp.Or(l.Zone, old.Zone)
		l.Region = cmp.Or(l.Region, old.Region)
		l.Promotion = cmp.Or(l.Promotion, old.Promotion)
	}
}

// matches reports whether one of the patterns matches the cluster's name or alias. The caller must
// hold c.mu.
func (c *cluster) matches(patterns []*regexp.Regexp) bool {
	alias := c.alias()
	return slices.ContainsFunc(patterns, func(pattern *regexp.Regexp) bool {
		return pattern.MatchString(c.name) || (alias != "" && pattern.MatchString(alias))
	})
}

// recoversIntermediates reports whether the replicas of a dead intermediate replica are moved
// automatically. The caller must hold c.mu.
func (c *cluster) recoversIntermediates() bool {
	if len(c.m.intermediates) == 0 || c.rec.Recover != nil || c.settings.Recover {
		return c.recovers()
	}
	return c.matches(c.m.intermediates)
}
