// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"encoding/binary"
	"os"
	"strings"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// logReader receives the library's log lines from a socket, whether the library runs in this
// process or in a helper. The library's end of the socket stays open for future helpers.
type logReader struct {
	ours, theirs *os.File
	done         chan struct{}
}

// newLogReader starts passing log lines to f.
func newLogReader(f func(LogLine)) (*logReader, error) {
	ours, theirs, err := dsscall.LogPair()
	if err != nil {
		return nil, err
	}
	l := &logReader{ours, theirs, make(chan struct{})}
	go func() {
		defer close(l.done)
		buf := make([]byte, 4096)
		for {
			n, err := l.ours.Read(buf)
			if err != nil {
				return // all writing ends are closed
			}
			if line, ok := parseLogLine(buf[:n]); ok {
				f(line)
			}
		}
	}()
	return l, nil
}

// end returns the library's end of the socket, or nil if there is no log callback.
func (l *logReader) end() *os.File {
	if l == nil {
		return nil
	}
	return l.theirs
}

// close delivers the remaining lines and stops the reader. The library must already have stopped.
func (l *logReader) close() {
	if l == nil {
		return
	}
	l.theirs.Close()
	<-l.done
	l.ours.Close()
}

// parseLogLine parses a message from log_line in libdss.c. The message starts with three 32-bit
// numbers (log type, level and line number), followed by three NUL-terminated strings (file, module
// and text).
func parseLogLine(b []byte) (LogLine, bool) {
	if len(b) < 12 {
		return LogLine{}, false
	}
	number := func(at int) uint32 { return binary.NativeEndian.Uint32(b[at:]) }
	texts := strings.SplitN(string(b[12:]), "\x00", 4)
	if len(texts) < 4 {
		return LogLine{}, false
	}
	file := texts[0][strings.LastIndexByte(texts[0], '/')+1:]
	return LogLine{
		Debug: number(0) == 1, Level: LogLevel(min(number(4), 255)), File: file, Line: int(int32(number(8))),
		Module: texts[1], Text: strings.TrimSpace(texts[2]),
	}, true
}
