// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"
	"strings"
	"time"
)

// Transaction is an open transaction of a client.
type Transaction struct {
	PID                         string
	User, Database, Application string
	Began                       int64 // Unix seconds
}

// DescribeTransactions names the first few transactions. The text does not change while they stay open.
func DescribeTransactions(all []Transaction) string {
	const maxNamed = 5
	var names []string
	for _, t := range all[:min(len(all), maxNamed)] {
		names = append(names, fmt.Sprintf("process %s (user %q, database %q, application %q, since %s)",
			t.PID, t.User, t.Database, t.Application, time.Unix(t.Began, 0).UTC().Format(time.RFC3339)))
	}
	if len(all) > maxNamed {
		names = append(names, fmt.Sprintf("and %d more", len(all)-maxNamed))
	}
	return strings.Join(names, ", ")
}
