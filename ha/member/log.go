// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// Logger is a logger whose level and file can be changed.
type Logger struct {
	*zap.Logger
	level zap.AtomicLevel
	out   *output
}

// NewLogger creates the logger for a configuration. Close it when done.
func NewLogger(l Log) (*Logger, error) {
	text := zap.NewProductionEncoderConfig()
	text.EncodeTime = zapcore.ISO8601TimeEncoder
	text.EncodeDuration = zapcore.StringDurationEncoder
	encoder := zapcore.NewConsoleEncoder(text)
	if strings.EqualFold(l.Format, "json") {
		encoder = zapcore.NewJSONEncoder(text)
	}
	out := &Logger{level: zap.NewAtomicLevel(), out: &output{}}
	if err := out.Set(l); err != nil {
		return nil, err
	}
	out.Logger = zap.New(zapcore.NewCore(encoder, out.out, out.level))
	return out, nil
}

// Set changes the level and reopens the file, which may have been rotated.
func (l *Logger) Set(to Log) error {
	level, err := zapcore.ParseLevel(cmp.Or(to.Level, "info"))
	if err != nil {
		return fmt.Errorf("log.level: %w", err)
	}
	if err := l.out.open(to.File); err != nil {
		return fmt.Errorf("log.file: %w", err)
	}
	l.level.SetLevel(level)
	return nil
}

// Close closes the file. Later log lines are discarded.
func (l *Logger) Close() error { return l.out.open(os.DevNull) }

// output is the log's destination: standard error or a file.
type output struct {
	mu   sync.Mutex
	file *os.File // nil for standard error
}

func (o *output) open(path string) error {
	var next *os.File
	if path != "" {
		const mode = 0o640
		var err error
		// Without O_NONBLOCK, opening a pipe that has no reader blocks.
		if next, err = os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY|syscall.O_NONBLOCK, mode); err != nil {
			return err
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	old := o.file
	o.file = next
	if old == nil {
		return nil
	}
	return old.Close()
}

// Write writes a line.
func (o *output) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.file == nil {
		return os.Stderr.Write(line)
	}
	return o.file.Write(line)
}

// Sync does nothing, because lines are not buffered.
func (o *output) Sync() error { return nil }

var _ zapcore.WriteSyncer = (*output)(nil)

// logProblems logs each joined error on its own line.
func logProblems(log *zap.Logger, level zapcore.Level, what string, err error) {
	for _, e := range parts(err) {
		log.Log(level, what, zap.Error(e))
	}
}

func parts(err error) []error {
	var many interface{ Unwrap() []error }
	if errors.As(err, &many) {
		return many.Unwrap()
	}
	return []error{err}
}
