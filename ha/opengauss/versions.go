// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strings"
)

// Versions returns the version of the running server, and the version that a restart would run. Both
// look like "openGauss 6.0.1 build 84c20a90".
func (e *Engine) Versions(ctx context.Context) (running, installed string, err error) {
	const op = "read the versions of"
	row, err := e.client.one(ctx, "SELECT version()")
	if err != nil {
		return "", "", e.failed(op, err)
	}
	banner, err := readBanner(ctx, e.programs.current().Run)
	return buildOf(row.Field("version")), buildOf(banner), e.failed(op, err)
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
