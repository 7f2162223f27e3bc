// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed_test

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/testbed"
)

// echo starts an echo server.
func echo(t *testing.T) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	group.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			group.Go(func() {
				defer c.Close()
				_, _ = io.Copy(c, c) // until the peer disconnects
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		group.Wait()
	})
	return l.Addr().String()
}

// says sends a byte and reports the result: an echo, no reply, or a closed connection. The timeout
// depends on the expected result.
func says(t *testing.T, c net.Conn, want string) string {
	t.Helper()
	patience := 20 * time.Second
	if want == "silence" {
		patience = 100 * time.Millisecond
	}
	_, err := c.Write([]byte{1})
	if err == nil {
		if err := c.SetReadDeadline(time.Now().Add(patience)); err != nil {
			t.Fatal(err)
		}
		_, err = c.Read(make([]byte, 1))
	}
	switch {
	case err == nil:
		return "answer"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "silence"
	}
	return "end"
}

func TestNetworkBreaksBetweenTwoParties(t *testing.T) {
	n := &testbed.Network{}
	t.Cleanup(n.Close)
	addr := echo(t)
	for _, way := range [][2]testbed.Party{{"m1", "m2"}, {"m2", "m1"}, {"m1", "m3"}, {"app", "m1"}} {
		if err := n.Add(way[0], way[1], addr); err != nil {
			t.Fatal(err)
		}
	}
	dial := func(from, to testbed.Party) net.Conn {
		c, err := net.Dial("tcp", n.Way(from, to))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		if got := says(t, c, "answer"); got != "answer" {
			t.Fatalf("%s to %s: %s; want the answer", from, to, got)
		}
		return c
	}
	there, back, beside := dial("m1", "m2"), dial("m2", "m1"), dial("m1", "m3")
	check := func(what, wantThere, wantBack, wantBeside string) {
		t.Helper()
		if a, b, c := says(t, there, wantThere), says(t, back, wantBack), says(t, beside, wantBeside); a != wantThere || b != wantBack || c != wantBeside {
			t.Errorf("%s: %s, %s, %s; want %s, %s, %s", what, a, b, c, wantThere, wantBack, wantBeside)
		}
	}
	n.Impair("m2", "m1", testbed.TroubleSilent)
	check("silent", "silence", "silence", "answer")
	n.Heal("m1", "m2")
	there, back = dial("m1", "m2"), dial("m2", "m1")
	heal := n.Isolate("m1")
	check("isolated", "silence", "silence", "silence")
	heal()
	there, back, beside = dial("m1", "m2"), dial("m2", "m1"), dial("m1", "m3")
	n.Impair("m1", "m2", testbed.TroubleCut)
	check("cut", "end", "end", "answer")
	if n.Way("m3", "m1") != "" {
		t.Error("Way(m3, m1) returns an address, although that route was not created")
	}
	if got := n.Others("m1"); !slices.Equal(got, []testbed.Party{"m2", "m3", "app"}) {
		t.Errorf("others of m1: %v", got)
	}
	if a, b := testbed.LinkName("m1", "m2"), testbed.LinkName("m2", "m1"); a != b || a != "m1-m2" {
		t.Errorf("one link has two names: %s and %s", a, b)
	}
}
