// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/dssapi"
	"github.com/gausskit/gausskit/internal/testinfra/dssstub"
)

func openInProcess(ctx context.Context, cfg dss.ClientConfig) (*dss.Client, error) {
	return dss.OpenInProcess(ctx, dssapi.Load, cfg)
}

// TestConcurrentCallsGetTheirOwnErrors verifies that each of many concurrent threads receives its
// own error.
func TestConcurrentCallsGetTheirOwnErrors(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		var workers sync.WaitGroup
		for i := range 64 {
			workers.Go(func() {
				ctx := t.Context()
				path := fmt.Sprintf("%s/%d", dir, i)
				f, err := c.Create(ctx, path)
				if err != nil {
					t.Error(err)
					return
				}
				defer f.Close()
				content := bytes.Repeat([]byte{byte(i)}, 1000+i)
				for n := range 10 {
					if _, err := f.WriteAt(content, int64(n*len(content))); err != nil {
						t.Error(err)
					}
					p := make([]byte, len(content))
					if _, err := f.ReadAt(p, int64(n*len(content))); err != nil || !bytes.Equal(p, content) {
						t.Errorf("ReadAt of %s failed or returned other bytes than were written (error %v)", path, err)
					}
					missing := fmt.Sprintf("missing_%d_%d", i, n)
					if _, err := c.Stat(ctx, dir+"/"+missing); err == nil || !strings.Contains(err.Error(), missing+" ") {
						t.Errorf("error of %s: %v", missing, err)
					}
				}
			})
		}
		workers.Wait()
	})
}

func TestPinnedThreadReadsFiles(t *testing.T) {
	everyWay(t, func(t *testing.T, c *dss.Client, dir string) {
		ctx := t.Context()
		create(t, c, dir+"/f", random(9000))
		f := must[*dss.File](t)(c.OpenFile(ctx, dir+"/f", os.O_RDWR))
		defer f.Close()
		want := errors.New("result of the function")
		err := c.Pin(ctx, func(p *dss.Client) error {
			for _, buf := range [][]byte{make([]byte, 4097)[1:], dss.AlignedBuffer(4096)} {
				for _, offset := range []int64{0, 512, 777} {
					if _, err := f.On(p).ReadAt(buf, offset); err != nil || !bytes.Equal(buf, random(9000)[offset:offset+4096]) {
						t.Errorf("read at %d: %v", offset, err)
					}
					if _, err := f.On(p).WriteAt(buf, offset); err != nil {
						t.Error(err)
					}
				}
			}
			g, err := p.Open(ctx, dir+"/f")
			if err != nil {
				return err
			}
			if err := p.Close(); err != nil { // p does not own the underlying client
				t.Error(err)
			}
			return errors.Join(g.Close(), want)
		})
		if !errors.Is(err, want) {
			t.Error(err)
		}
		got := make([]byte, 9000)
		if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, random(9000)) {
			t.Errorf("ReadAt failed or returned other bytes than were written (error %v)", err)
		}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			err := c.Pin(ctx, func(*dss.Client) error { runtime.Goexit(); return nil })
			t.Log(err)
		}()
		<-ended
		if _, err := c.Status(ctx); err != nil {
			t.Error(err)
		}
	})
}

func TestOlderLibraryLacksOneCall(t *testing.T) {
	cfg := config(t)
	if shared.stub.Library == "" {
		t.Skip("needs the stub library, from which a function can be omitted")
	}
	cfg.Library = must[string](t)(dssstub.BuildOld(t.Context(), t.TempDir(), compilerFlags()...))
	c := withHelper(t, cfg)
	dir := newDir(t, c)
	f := must[*dss.File](t)(c.Create(t.Context(), dir+"/f"))
	defer f.Close()
	if err := f.Allocate(t.Context(), 0, 1<<20); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(err.Error(), "dss_fallocate") {
		t.Errorf("Allocate = %v, want ErrUnsupported for dss_fallocate", err)
	}
	check(t, f.Truncate(t.Context(), 1<<20))
}

func TestOpenReportsTheCause(t *testing.T) {
	good := config(t)
	for _, test := range []struct {
		want string
		edit func(*dss.ClientConfig)
	}{
		{"ClientConfig.Helper: missing", func(c *dss.ClientConfig) { c.Helper = dss.HelperCommand{} }},
		{"ClientConfig.Server: missing", func(c *dss.ClientConfig) { c.Server = "" }},
		{"ClientConfig.Server: want UDS:", func(c *dss.ClientConfig) { c.Server = "/no/prefix" }},
		{"the maximum is 107", func(c *dss.ClientConfig) { c.Server = "UDS:/" + strings.Repeat("a", 107) }},
		{"ClientConfig.Threads: -1", func(c *dss.ClientConfig) { c.Threads = -1 }},
		{"ClientConfig.Timeout: 1ns", func(c *dss.ClientConfig) { c.Timeout = 1 }},
		{"ClientConfig.VolumeGroups", func(c *dss.ClientConfig) { c.VolumeGroups = []string{"+data"} }},
		{"dss_inst.ini", func(c *dss.ClientConfig) { c.Home, c.Server = t.TempDir(), "" }},
		{"libnone.so", func(c *dss.ClientConfig) { c.Library = "/nowhere/libnone.so" }},
		{"start the helper /nowhere", func(c *dss.ClientConfig) { c.Helper.Path = "/nowhere" }},
		{"does not answer: dsscall: the helper process exited: exit status 1", func(c *dss.ClientConfig) { c.Helper.Path = "/bin/false" }},
		{"cannot be reached", func(c *dss.ClientConfig) { c.Server = "UDS:" + filepath.Join(t.TempDir(), "none") }},
	} {
		cfg := good
		test.edit(&cfg)
		c, err := dss.Open(t.Context(), cfg)
		if c != nil || err == nil || !strings.Contains(err.Error(), test.want) && !errors.Is(err, dss.ErrUnreachable) {
			t.Errorf("want %q: %v", test.want, err)
		}
	}
	c := inProcess(t, good)
	if _, err := openInProcess(t.Context(), good); err == nil || !strings.Contains(err.Error(), "already in use") {
		t.Errorf("a second client in this process: %v", err)
	}
	check(t, c.Close())
}

// TestMissingLibraryIsUnsupported also runs without cgo.
func TestMissingLibraryIsUnsupported(t *testing.T) {
	dir := t.TempDir()
	cfg := dss.ClientConfig{Server: "UDS:" + filepath.Join(dir, "s"), Library: filepath.Join(dir, "libdssapi.so"), Helper: shared.helper}
	for name, open := range map[string]func(context.Context, dss.ClientConfig) (*dss.Client, error){"Open": dss.Open, "OpenInProcess": openInProcess} {
		if _, err := open(t.Context(), cfg); !errors.Is(err, errors.ErrUnsupported) || errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s = %v, want ErrUnsupported, and not ErrNotExist", name, err)
		}
	}
}

func TestLibraryLogReachesTheCallback(t *testing.T) {
	server, cfg := newServer(t)
	lines := make(chan dss.LogLine, 100)
	cfg.Log = func(l dss.LogLine) { lines <- l }
	c := withHelper(t, cfg)
	connected := <-lines
	if connected.Text == "" || connected.Level != dss.LogInfo || !strings.HasSuffix(connected.File, ".c") || connected.Line == 0 {
		t.Errorf("log line = %+v, want a text at level info, with a C file and a line", connected)
	}
	server.Kill()
	for range 2 {
		if _, err := c.Stat(t.Context(), "+data"); err == nil {
			t.Error("no error")
		}
	}
}
