// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsstest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/dsstest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The tests of package dssapi compare the server with the real library. These cover what only a double has.

func Example() {
	ctx := context.Background()
	server := dsstest.NewServer("data")
	client, err := server.Open(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	fmt.Println(client.Mkdir(ctx, "+data/base"))

	server.Kill()
	_, err = client.Stat(ctx, "+data/base")
	fmt.Println(errors.Is(err, dss.ErrUnreachable))

	server.Restart()
	fmt.Println(fs.ReadDir(client.FS(), "data"))
	// Output:
	// <nil>
	// true
	// [d .recycle/ d base/] <nil>
}

func open(t *testing.T, server *dsstest.Server) *dss.Client {
	t.Helper()
	c, err := server.Open(t.Context())
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, c.Close()) })
	return c
}

func create(t *testing.T, c *dss.Client, path, content string) *dss.File {
	t.Helper()
	f, err := c.Create(t.Context(), path)
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, f.Close()) })
	_, err = f.Write([]byte(content))
	testkit.Must(t, err)
	return f
}

func TestOpenFilesSurviveARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := dsstest.NewServer("data")
		c := open(t, server)
		kept, removed := create(t, c, "+data/kept", "abc"), create(t, c, "+data/removed", "abc")
		testkit.Must(t, open(t, server).Remove(t.Context(), "+data/removed"))
		server.Kill()
		p := make([]byte, 3)
		if _, err := kept.ReadAt(p, 0); !errors.Is(err, dss.ErrUnreachable) || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("ReadAt without a server = %v, want ErrUnreachable", err)
		}
		if _, err := server.Open(t.Context()); !errors.Is(err, dss.ErrUnreachable) {
			t.Errorf("Open without a server = %v, want ErrUnreachable", err)
		}
		server.Restart()
		if _, err := kept.ReadAt(p, 0); err != nil || string(p) != "abc" {
			t.Errorf("ReadAt after the restart = %q, %v; want abc", p, err)
		}
		if _, err := removed.ReadAt(p, 0); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("ReadAt of a removed file after the restart = %v, want ErrNotExist", err)
		}
	})
}

func TestFullGroupRefusesWrites(t *testing.T) {
	server := dsstest.NewServer("data", "log")
	server.SetCapacity(4 << 20)
	c := open(t, server)
	create(t, c, "+data/first", "abc")
	create(t, c, "+log/other", "abc")
	f := create(t, c, "+data/second", "abc")
	if _, err := f.WriteAt([]byte("d"), 1<<40); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("WriteAt beyond the capacity = %v, want ENOSPC", err)
	}
	if err := f.Truncate(t.Context(), 3<<20); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Truncate into a third allocation unit = %v, want ENOSPC", err)
	}
	testkit.Must(t, c.Remove(t.Context(), "+data/first"))
	testkit.Must(t, f.Truncate(t.Context(), 3<<20))
}

func TestRawGapsAreNotZeros(t *testing.T) {
	f := create(t, open(t, dsstest.NewServer("data")), "+data/f", "")
	f.SetRawGaps(true)
	testkit.Must(t, f.Truncate(t.Context(), 512))
	p := make([]byte, 512)
	if _, err := f.ReadAt(p, 0); err != nil || bytes.Contains(p, []byte{0}) {
		t.Errorf("ReadAt of a raw gap = %x, %v; want old content", p, err)
	}
}

func TestMistakesAreReported(t *testing.T) {
	if _, err := dsstest.NewServer("+data").Open(t.Context()); err == nil {
		t.Error("Open with the group +data succeeded, want an error about the name")
	}
	c := open(t, dsstest.NewServer("data"))
	testkit.Must(t, c.Symlink(t.Context(), "+data/loop", "+data/loop"))
	if _, err := c.Stat(t.Context(), "+data/loop"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Stat of a link to itself = %v, want ErrNotExist", err)
	}
}
