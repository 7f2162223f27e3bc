// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"strconv"
	"sync"
)

// Socket connects to a server's Unix socket. On Linux it keeps a descriptor of the socket's file, through which the
// server stays reachable after the file was deleted. Only a restart of the server would create the file again. The
// zero value is ready to use.
type Socket struct {
	mu   sync.Mutex
	file *os.File
}

// Dial is like [net.Dialer.DialContext].
func (s *Socket) Dial(ctx context.Context, network, path string) (net.Conn, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, network, path)
	if err == nil {
		if file, err := openPath(path); err == nil {
			s.keep(file)
		}
		return conn, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, fs.ErrNotExist) && s.file != nil && s.file.Name() == path {
		if conn, err := d.DialContext(ctx, network, "/proc/self/fd/"+strconv.Itoa(int(s.file.Fd()))); err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// Release closes the descriptor, which would keep the volume of a stopped server from being unmounted.
func (s *Socket) Release() { s.keep(nil) }

func (s *Socket) keep(file *os.File) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.Close() // nothing was written
	}
	s.file = file
}
