// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

func TestDCFReportsUnconfirmedCommits(t *testing.T) {
	c := newGroup(t, 3)
	m := c[c.elected(t, 0, 1, 2)]
	m.awaitObservation(t, "a safe leader", func(o ha.Observation) bool { return o.Writable && !o.Unconfirmed })
	m.setByHand(t, "synchronous_commit", "off")
	m.awaitObservation(t, "the alarm", func(o ha.Observation) bool { return o.Unconfirmed && raises(ha.AlarmUnconfirmedCommits)(o) })
	noError(t, m.Write(t.Context(), "alone"))
	m.setByHand(t, "synchronous_commit", "on")
	m.awaitObservation(t, "the end of the alarm", func(o ha.Observation) bool { return o.Writable && !o.Unconfirmed && raises(ha.AlarmSyncRestored)(o) })
}

// TestSubscriptionThatDoesNotWait raises the alarm, and ends it with the statement that it shows.
func TestSubscriptionThatDoesNotWait(t *testing.T) {
	c, ctx := realMembers(t, 2, map[string]string{"wal_level": "logical"}), t.Context()
	m := c[0]
	c.pair(t)
	noError(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}))
	// ALTER SUBSCRIPTION ENABLE needs a publisher, so the initial user enables the subscription in the catalog.
	m.executeAsInitialUser(t,
		fmt.Sprintf(`CREATE SUBSCRIPTION "Feed" CONNECTION 'host=127.0.0.1 port=%d dbname=postgres' PUBLICATION p WITH (connect = false)`, m.cfg.Port+1),
		"UPDATE pg_subscription SET subenabled = true")
	o := m.awaitObservation(t, "the alarm", raises(ha.AlarmUnsafeSetting))
	w, _ := o.Warnings.Get(ha.AlarmUnsafeSetting)
	_, named, _ := strings.Cut(w.Text, "standbys: ")
	// The server changes an enabled subscription only if it reaches the publisher. One transaction hides the interruption.
	m.executeAsInitialUser(t, "BEGIN", "UPDATE pg_subscription SET subenabled = false",
		"ALTER SUBSCRIPTION "+strings.TrimSuffix(named, " in database postgres")+" SET (synchronous_commit = on)",
		"UPDATE pg_subscription SET subenabled = true", "COMMIT")
	m.awaitObservation(t, "the end of the alarm", func(o ha.Observation) bool { return o.Writable && !raises(ha.AlarmUnsafeSetting)(o) })
}

// executeAsInitialUser logs in as the engine does, on the socket of the replication port.
func (m *member) executeAsInitialUser(t *testing.T, statements ...string) {
	t.Helper()
	ctx := t.Context()
	data, err := os.Stat(m.cfg.DataDir)
	noError(t, err)
	initial, err := user.LookupId(strconv.Itoa(ownerOf(data).UID)) // the engine's own account may be locked
	noError(t, err)
	conn, err := gausspgx.Connect(ctx, fmt.Sprintf("host=%s.run port=%d user=%s dbname=postgres password=Gauss_123", m.cfg.DataDir, m.cfg.Port+1, initial.Username))
	noError(t, err)
	defer conn.Close(ctx)
	for _, statement := range statements {
		_, err := conn.Exec(ctx, statement)
		noError(t, err)
	}
}
