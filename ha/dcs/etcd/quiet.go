// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc/codes"
)

// quietCore filters the client library's messages before they reach the user's logger. Without the
// filter, the library logs several warnings per second while etcd is unreachable. It also warns
// about canceled requests during a clean shutdown.
type quietCore struct {
	zapcore.Core                 // logs each kind of message at most once per minute
	life         context.Context // the connection's lifetime
}

// quieted wraps a logger for the client library.
func quieted(life context.Context, log *zap.Logger) *zap.Logger {
	return log.WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core {
		return &quietCore{zapcore.NewSamplerWithOptions(core, time.Minute, 1, 0), life}
	}))
}

// With implements zapcore.Core.
func (q *quietCore) With(fields []zapcore.Field) zapcore.Core {
	return &quietCore{q.Core.With(fields), q.life}
}

// Check defers the decision to Write, which can see the fields.
func (q *quietCore) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if q.Enabled(e.Level) {
		return ce.AddCore(e, q)
	}
	return ce
}

// Write forwards the entries that are worth logging.
func (q *quietCore) Write(e zapcore.Entry, fields []zapcore.Field) error {
	if q.life.Err() != nil {
		return nil
	}
	for i := range fields {
		if err, ok := fields[i].Interface.(error); ok && fields[i].Type == zapcore.ErrorType && code(err) == codes.Canceled {
			return nil
		}
	}
	if ce := q.Core.Check(e, nil); ce != nil {
		ce.Write(fields...)
	}
	return nil
}
