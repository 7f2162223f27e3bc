// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sqlstate

import (
	"errors"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
)

// Is reports whether err is a server's error with one of the SQLSTATE codes.
func Is(err error, codes ...string) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains(codes, answer.Code)
}
