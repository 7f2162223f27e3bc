// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package slogcore sends the entries of a zap logger to a handler of log/slog.
package slogcore

import (
	"context"
	"log/slog"
	"maps"
	"slices"

	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/panics"
)

// New returns a core that writes to a handler.
func New(handler slog.Handler) zapcore.Core { return core{handler: handler} }

type core struct {
	handler slog.Handler
	fields  []zapcore.Field // of With
}

func levelOf(level zapcore.Level) slog.Level {
	switch {
	case level <= zapcore.DebugLevel:
		return slog.LevelDebug
	case level == zapcore.InfoLevel:
		return slog.LevelInfo
	case level == zapcore.WarnLevel:
		return slog.LevelWarn
	}
	return slog.LevelError
}

// call keeps a handler's panic from ending the goroutine that logs. zap prints the errors of Write to standard error.
func call(f func() error) error { return panics.Reporter(nil).Call("the log handler", f) }

// Enabled implements [zapcore.Core].
func (c core) Enabled(level zapcore.Level) (enabled bool) {
	err := call(func() error {
		enabled = c.handler.Enabled(context.Background(), levelOf(level))
		return nil
	})
	return enabled || err != nil
}

// With implements [zapcore.Core].
func (c core) With(fields []zapcore.Field) zapcore.Core {
	return core{c.handler, slices.Concat(c.fields, fields)}
}

// Check implements [zapcore.Core].
func (c core) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if c.Enabled(entry.Level) {
		return checked.AddCore(entry, c)
	}
	return checked
}

// Write implements [zapcore.Core].
func (c core) Write(entry zapcore.Entry, fields []zapcore.Field) error {
	record := slog.NewRecord(entry.Time, levelOf(entry.Level), entry.Message, 0)
	if entry.LoggerName != "" {
		record.AddAttrs(slog.String("logger", entry.LoggerName))
	}
	record.AddAttrs(attrsOf(slices.Concat(c.fields, fields))...)
	return call(func() error { return c.handler.Handle(context.Background(), record) })
}

// Sync does nothing, because a handler cannot be flushed.
func (core) Sync() error { return nil }

// attrsOf converts fields in their order. A namespace becomes a group of the fields after it.
func attrsOf(fields []zapcore.Field) (attrs []slog.Attr) {
	for i, field := range fields {
		if field.Type == zapcore.NamespaceType {
			return append(attrs, slog.GroupAttrs(field.Key, attrsOf(fields[i+1:])...))
		}
		encoded := zapcore.NewMapObjectEncoder()
		field.AddTo(encoded)
		for _, key := range slices.Sorted(maps.Keys(encoded.Fields)) {
			attrs = append(attrs, slog.Any(key, encoded.Fields[key]))
		}
	}
	return attrs
}
