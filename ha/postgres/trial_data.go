// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// dataFault returns why the server would reject settings because of the slots and prepared transactions
// in its data directory, or "". A trial start has neither. A prepared transaction has a file only after
// a checkpoint.
func (st *startTrial) dataFault(settings map[string]string) string {
	// The offsets are in ReplicationSlotOnDisk (slot.c). The server discards slots that are not persistent.
	const database, persistency = 80, 84
	data := os.DirFS(st.cfg.DataDir)
	states, _ := fs.Glob(data, "pg_replslot/*/state") // the patterns are valid
	prepared, _ := fs.Glob(data, "pg_twophase/*")
	slots := 0
	for _, name := range states {
		state, err := st.dir.ReadFile(st.dir.Path(name))
		if err != nil || len(state) < persistency+4 || binary.NativeEndian.Uint32(state[persistency:]) != 0 {
			continue
		}
		slots++
		isLogical := binary.NativeEndian.Uint32(state[database:]) != 0
		if level := settings["wal_level"]; isLogical && level != "" && !strings.EqualFold(level, "logical") {
			return fmt.Sprintf("the logical replication slot %s needs wal_level = logical", path.Base(path.Dir(name)))
		}
	}
	if limit, err := strconv.Atoi(settings["max_replication_slots"]); err == nil && slots > limit {
		return fmt.Sprintf("max_replication_slots is %d, but %d replication slots exist", limit, slots)
	}
	if _, err := fs.Stat(data, pgdata.StandbySignal); err == nil && settings[maxPrepared] == "" {
		return "" // a standby takes the primary's value; see limitArgs
	}
	return preparedFault(settings, len(prepared))
}

const maxPrepared = "max_prepared_transactions"

// preparedFault returns why the server could not recover a number of prepared transactions, or "".
func preparedFault(settings map[string]string, prepared int) string {
	if limit, err := strconv.Atoi(cmp.Or(settings[maxPrepared], "0")); err == nil && prepared > limit {
		return fmt.Sprintf("%s is %d, but the number of prepared transactions is %d", maxPrepared, limit, prepared)
	}
	return ""
}

// checkPrepared asks the running server for its prepared transactions, including those that have no file
// yet, and reports a problem if the parameters leave no room for them.
func (st *startTrial) checkPrepared(ctx context.Context, v *problems, parameters map[string]string) error {
	var prepared int
	if err := st.local.withSession(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT count(*) FROM pg_catalog.pg_prepared_xacts").Scan(&prepared)
	}); err != nil {
		return fmt.Errorf("cannot count the prepared transactions: %w", err)
	}
	managed, err := st.managed.settingsWith(parameters, pgconf.RoleSettings{})
	if fault := preparedFault(st.conf.Effective(managed), prepared); err == nil && fault != "" {
		v.add("Parameters", "the server would not start: %s", fault)
	}
	return err
}
