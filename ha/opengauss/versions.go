// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/excerpt"
)

// Versions returns the version of the running server, and the version that a restart would run. Both
// look like "openGauss 6.0.1 build 84c20a90".
func (e *Engine) Versions(ctx context.Context) (running, installed string, err error) {
	const op = "read the versions of"
	row, err := e.client.one(ctx, "SELECT version()")
	if err != nil {
		return "", "", e.failed(op, err)
	}
	out, err := e.in.Run(ctx, Program{Name: "gaussdb", Args: []string{"--version"}})
	if err == nil && out.Exit != 0 {
		err = fmt.Errorf("gaussdb --version: exit code %d: %s", out.Exit, excerpt.LastLine(out.Stdout+out.Stderr))
	}
	return buildOf(row.Field("version")), buildOf(out.Stdout), e.failed(op, err)
}

// Versions is like [Engine.Versions]. It describes the database server, not dssserver.
func (e *SharedEngine) Versions(ctx context.Context) (running, installed string, err error) {
	return e.db.Versions(ctx)
}

// buildOf returns the text in the first parentheses of a version banner.
func buildOf(banner string) string {
	_, rest, _ := strings.Cut(banner, "(")
	build, _, _ := strings.Cut(rest, ")")
	return build
}
