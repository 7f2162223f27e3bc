// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcs

import (
	"context"
	"slices"
	"strings"
)

// Lister is an optional interface of a [Store] that can list names without transferring the entries
// under them. [Names] uses it.
type Lister interface {
	// Names returns the sorted names directly under prefix. For each key with that prefix, the name
	// is the part up to the next slash or the end. Keys that change concurrently may be missed.
	Names(ctx context.Context, prefix string) ([]string, error)
}

// Names returns the sorted names directly under prefix, as described for [Lister]. If the store is
// not a Lister, it loads all entries under the prefix.
func Names(ctx context.Context, s Store, prefix string) ([]string, error) {
	if l, ok := s.(Lister); ok {
		return l.Names(ctx, prefix)
	}
	snap, err := s.Load(ctx, prefix)
	if err != nil {
		return nil, err
	}
	var names []string
	for i := range snap.Entries {
		name, _, _ := strings.Cut(strings.TrimPrefix(snap.Entries[i].Key, prefix), "/")
		names = append(names, name)
	}
	// Names can sort differently from keys: the key "a/b" sorts after "a-b", but its name "a" sorts
	// before it.
	slices.Sort(names)
	return slices.Compact(names), nil
}
