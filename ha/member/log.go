// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/internal/host/logqueue"
)

// Logger is a logger whose level and file can be changed.
type Logger struct {
	*zap.Logger
	level zap.AtomicLevel
	out   *output
	queue *logqueue.Writer
}

// NewLogger creates the logger for a configuration. Close it when done. A destination that fails or hangs
// does not block the caller: up to 1 MiB of lines is queued, and further lines are dropped and counted.
func NewLogger(l Log) (*Logger, error) {
	text := zap.NewProductionEncoderConfig()
	text.EncodeTime = zapcore.ISO8601TimeEncoder
	text.EncodeDuration = zapcore.StringDurationEncoder
	encoder := zapcore.NewConsoleEncoder(text)
	if strings.EqualFold(l.Format, "json") {
		encoder = zapcore.NewJSONEncoder(text)
	}
	out := &Logger{level: zap.NewAtomicLevel(), out: &output{}}
	out.queue = &logqueue.Writer{Out: out.out, Notice: func(dropped int) []byte {
		entry := zapcore.Entry{Level: zap.WarnLevel, Time: time.Now(), Message: "dropped log lines, because the log's destination did not accept them"}
		line, err := encoder.EncodeEntry(entry, []zap.Field{zap.Int("lines", dropped)})
		if err != nil {
			return nil
		}
		return line.Bytes()
	}}
	if err := out.Set(l); err != nil {
		return nil, err
	}
	out.Logger = zap.New(zapcore.NewCore(encoder, out.queue, out.level))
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
func (l *Logger) Close() error { return errors.Join(l.queue.Sync(), l.out.open(os.DevNull)) }

// output is the log's destination: standard error or a file.
type output struct {
	file atomic.Pointer[os.File] // nil for standard error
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
	old := o.file.Swap(next)
	if old == nil {
		return nil
	}
	return old.Close()
}

// Write writes a line. It holds no lock, so that a destination that hangs can be replaced.
func (o *output) Write(line []byte) (int, error) {
	file := o.file.Load()
	n, err := cmp.Or(file, os.Stderr).Write(line)
	if errors.Is(err, os.ErrClosed) && o.file.Load() != file {
		return o.Write(line)
	}
	return n, err
}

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
