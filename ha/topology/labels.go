// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import "context"

// Labels holds what a server reports about itself through queries that the operator has configured.
// A field is empty if it has no query. After a failed query, it keeps its previous value.
type Labels struct {
	ClusterAlias  string `json:"cluster_alias,omitempty"`
	ClusterDomain string `json:"cluster_domain,omitempty"`
	Alias         string `json:"alias,omitempty"`
	Zone          string `json:"zone,omitempty"`
	Region        string `json:"region,omitempty"`
	Promotion     string `json:"promotion,omitempty"` // prefer, neutral, avoid or never
	Error         string `json:"error,omitempty"`     // the first query that failed, and why
}

// Suspender is an operator that can stop and start replication at an operator's request.
type Suspender interface {
	// Suspend stops a replica from receiving and from applying changes.
	Suspend(ctx context.Context, m Member) error
	// Resume undoes Suspend, and waits until the replica streams from its upstream.
	Resume(ctx context.Context, m, parent Member) error
}
