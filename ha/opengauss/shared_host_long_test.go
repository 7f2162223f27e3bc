// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

func share(t *testing.T, members int) *sharers {
	t.Helper()
	c := newSharers(t, sharedDir(t))
	if realPrograms() {
		c.makePool(members)
	} else {
		c.simulate(members)
		c.makeVolume(c)
	}
	c.boots()
	return c
}

// asks executes an SQL statement on the host's server.
func (h *host) asks(statement string) error {
	ctx := h.c.t.Context()
	conn, err := gausspgx.Connect(ctx, h.ConnString("postgres")+" password=Gauss_123")
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, statement)
	return errors.Join(err, conn.Close(ctx))
}
