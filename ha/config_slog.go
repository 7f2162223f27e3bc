// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"log/slog"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/internal/slogcore"
)

// SlogLogger returns a logger that writes to a logger of package log/slog; nil selects [slog.Default]. Use
// it for [Config].Logger, and for the Logger fields of the engines, the stores and the other packages.
func SlogLogger(to *slog.Logger) *zap.Logger {
	if to == nil {
		to = slog.Default()
	}
	return zap.New(slogcore.New(to.Handler()))
}
