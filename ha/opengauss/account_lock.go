// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/ha"
)

// Any client that the access rules admit can lock an account with wrong passwords. Streaming needs no login, so the lock
// of the managers' account would otherwise show only when a member has to rejoin. The engine does not unlock the
// account, because that would allow unlimited guesses at an administrator's password.

const alarmAccountLocked ha.AlarmCode = "account-locked"

// lockedQuery lists the locked accounts. Status 1 expires, but the server resets it only at the next login (user.cpp:
// TryUnlockAccount). Status 2 is set by an administrator.
const lockedQuery = `SELECT pg_get_userbyid(roloid) AS name FROM pg_user_status
WHERE rolstatus = 2 OR (rolstatus = 1 AND locktime > now() - interval '1 day' *
(SELECT setting::float8 FROM pg_settings WHERE name = 'password_lock_time'))`

// lockedAccount returns the warning about a primary that has locked the account of the managers, or "".
func (in *instance) lockedAccount(ctx context.Context) string {
	for _, row := range in.watch.probeRows(ctx, lockedQuery) {
		if row.Field("name") == in.user() {
			return "the account " + in.user() + " is locked, so no member can be rewound or copied"
		}
	}
	return ""
}
