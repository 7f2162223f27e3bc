// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gausskit/gausskit/ha/topology"
)

// Queries are SQL queries with which each server describes itself. Each returns at most one row
// with one column. The results are in [topology.Labels].
type Queries struct {
	// ClusterAlias returns the cluster's alias. The primary's result is used.
	ClusterAlias string `json:"clusterAlias,omitempty"`
	// ClusterDomain returns the name or address at which clients reach the primary, for hooks.
	ClusterDomain string `json:"clusterDomain,omitempty"`
	// Alias returns a second name of the server, for hooks.
	Alias string `json:"alias,omitempty"`
	// Zone returns the server's data center or availability zone.
	Zone string `json:"zone,omitempty"`
	// Region returns the server's region.
	Region string `json:"region,omitempty"`
	// Promotion returns prefer, neutral, avoid (or prefer_not) or never (or must_not).
	Promotion string `json:"promotion,omitempty"`
}

const (
	// labelsTimeout bounds all queries together, so that a slow one cannot make a probe fail.
	labelsTimeout = 300 * time.Millisecond
	maxLabel      = 100 // bytes
)

// labels returns the results of the configured queries, which run again when they are old. They use
// a session of their own, because a timeout closes the session.
func (d *Driver) labels(ctx context.Context, address string) topology.Labels {
	q := d.config.Queries
	if q == (Queries{}) {
		return topology.Labels{}
	}
	var l topology.Labels
	var read time.Time
	d.withServer(address, func(srv *server) { l, read = srv.labels, srv.labelsRead })
	if time.Since(read) < slowFactsTTL {
		return l
	}
	ctx, cancel := context.WithTimeoutCause(ctx, labelsTimeout, fmt.Errorf("no result within %v", labelsTimeout))
	defer cancel()
	l.Error = ""
	ask := func(key, query string, value *string, convert func(string) (string, error)) {
		if query == "" {
			return
		}
		text, err := d.label(ctx, address, query)
		if err == nil && convert != nil {
			text, err = convert(text)
		}
		if err != nil {
			l.Error = cmp.Or(l.Error, fmt.Sprintf("the %s query failed: %v", key, cmp.Or(context.Cause(ctx), err)))
			return
		}
		*value = text
	}
	ask("promotion", q.Promotion, &l.Promotion, promotionRule)
	ask("zone", q.Zone, &l.Zone, nil)
	ask("region", q.Region, &l.Region, nil)
	ask("clusterAlias", q.ClusterAlias, &l.ClusterAlias, nil)
	ask("clusterDomain", q.ClusterDomain, &l.ClusterDomain, nil)
	ask("alias", q.Alias, &l.Alias, nil)
	d.withServer(address, func(srv *server) { srv.labels, srv.labelsRead = l, time.Now() })
	return l
}

func (d *Driver) label(ctx context.Context, address, query string) (text string, err error) {
	var rows []row
	err = d.use(ctx, address, func(s *session) (err error) {
		rows, err = s.query(ctx, query)
		return err
	})
	if err != nil || len(rows) == 0 {
		return "", err
	} else if len(rows[0]) > 1 {
		return "", errors.New("it returns more than one column")
	}
	for _, value := range rows[0] {
		text = strings.TrimSpace(value)
	}
	if len(text) > maxLabel || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
		return "", fmt.Errorf("its result is not one line of at most %d bytes", maxLabel)
	}
	return text, nil
}

func promotionRule(text string) (string, error) {
	switch text = strings.ToLower(text); text {
	case "", "prefer", "neutral", "avoid", "never":
		return text, nil
	case "prefer_not":
		return "avoid", nil
	case "must_not":
		return "never", nil
	}
	return "", fmt.Errorf("it returns %q instead of prefer, neutral, avoid or never", text)
}
