// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"fmt"
	"reflect"
	"sync/atomic"
	"weak"

	"github.com/jackc/pgx/v5"
)

// copySources maps each source of CopyFrom to the attempt that read it. A source has no way to
// rewind, so a later attempt would silently copy only the remaining rows. The pointers are weak, so
// that a transaction that copies many batches does not keep them all in memory.
type copySources map[weak.Pointer[byte]]int

// identify returns the identity of a source. Only a pointer to a value with a size has one.
func identify(source pgx.CopyFromSource) (id weak.Pointer[byte], ok bool) {
	v := reflect.ValueOf(source)
	if v.Kind() != reflect.Pointer || v.IsNil() || v.Type().Elem().Size() == 0 {
		return id, false
	}
	return weak.Make((*byte)(v.UnsafePointer())), true
}

func (s *copySources) add(source pgx.CopyFromSource, attempt int) {
	if id, ok := identify(source); ok {
		if *s == nil {
			*s = copySources{}
		}
		(*s)[id] = attempt
	}
}

// check fails if an earlier attempt has read from the source.
func (s copySources) check(source pgx.CopyFromSource, attempt int, table pgx.Identifier) error {
	if id, ok := identify(source); ok && s[id] != 0 && s[id] < attempt {
		return fmt.Errorf("client: cannot repeat the copy into %s: attempt %d has already read its source; create the source inside the transaction's function",
			table.Sanitize(), s[id])
	}
	return nil
}

// watchedSource records whether a source has been read.
type watchedSource struct {
	pgx.CopyFromSource
	read atomic.Bool
}

// Next implements [pgx.CopyFromSource].
func (s *watchedSource) Next() bool {
	s.read.Store(true)
	return s.CopyFromSource.Next()
}
