// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package freeport_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/host/freeport"
)

// variable names the environment variable that tells the test binary how many ports to reserve. The
// binary prints the ports and holds them until standard input is closed.
const variable = "GAUSSKIT_TEST_PORTS"

func TestMain(m *testing.M) {
	text := os.Getenv(variable)
	if text == "" {
		os.Exit(m.Run())
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		n = 0
	}
	ports, err := freeport.Take(n)
	fmt.Println(strings.Trim(fmt.Sprint(ports), "[]"), err)
	_, _ = os.Stdin.Read(make([]byte, 1)) // wait for EOF
}

// TestEachPortIsReturnedOnce verifies that no port is reserved twice, either within one process or
// across two. The check includes the additional ports reserved at an offset.
func TestEachPortIsReturnedOnce(t *testing.T) {
	const n = 1500 // random selection would produce hundreds of duplicates
	seen := map[int]string{}
	take := func(who string, port int) {
		if other := seen[port]; other != "" {
			t.Errorf("port %d is given to %s and to %s", port, other, who)
		}
		seen[port] = who
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), variable+"="+strconv.Itoa(n))
	hold, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = hold.Close() // makes the child exit
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	for range n {
		var port int
		if _, err := fmt.Fscan(out, &port); err != nil {
			t.Fatal(err)
		}
		take("another process", port)
	}
	for range 2 {
		ports, err := freeport.Take(n/2, 1, 4)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range ports {
			for _, above := range []int{0, 1, 4} {
				take("this process", p+above)
			}
		}
	}
}

// TestPortsAreFree verifies that a server can listen on a returned port, and that a port out of
// range is never returned.
func TestPortsAreFree(t *testing.T) {
	ports, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", fmt.Sprintf(":%d", ports[0]))
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	if _, err := freeport.Take(1, 100_000); err == nil {
		t.Error("a port above the last one is free")
	}
}
