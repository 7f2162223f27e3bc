// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package proxy_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/proxy"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// countedReader counts the bytes that have been read.
type countedReader struct {
	io.Reader
	count atomic.Int64
}

func (r *countedReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.count.Add(int64(n))
	return n, err
}

func TestCopyThatWaitsForALockKeepsItsConnection(t *testing.T) {
	const rows = 60_000 // 60 MB, which is more than the sockets can buffer
	s := newSite(t)
	p := s.servers.Primary
	p.SQL("CREATE UNLOGGED TABLE loaded (id int PRIMARY KEY, body text)")
	_, address := s.serve(proxy.Config{Route: route.Config{TCPTimeout: time.Second}}, route.Write)
	holder, err := p.Connect(t.Context())
	testkit.Must(s, err)
	defer holder.Close(t.Context())
	_, err = holder.Exec(t.Context(), "BEGIN; INSERT INTO loaded VALUES (5)")
	testkit.Must(s, err)

	var text bytes.Buffer
	for id := range rows {
		fmt.Fprintf(&text, "%d\t%s\n", id, strings.Repeat("x", 1000))
	}
	size, source := int64(text.Len()), &countedReader{Reader: &text}
	conn, err := s.connect(address, "sslmode=disable", 0)
	testkit.Must(s, err)
	done := make(chan error, 1)
	go func() {
		defer conn.Close(t.Context())
		_, err := conn.CopyFrom(t.Context(), source, "COPY loaded FROM STDIN")
		done <- err
	}()
	p.Await("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'transactionid' AND now() - query_start > '6 s'", "1")
	if sent := source.count.Load(); sent == size {
		t.Errorf("the client has sent all %d bytes, want it to be blocked by the server", sent)
	}
	_, err = holder.Exec(t.Context(), "ROLLBACK")
	testkit.Must(s, err)
	testkit.Must(s, <-done)
	if got := p.SQL("SELECT count(*) FROM loaded"); got != fmt.Sprint(rows) {
		t.Errorf("the table has %s rows, want %d", got, rows)
	}
}
