// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
)

// envVictim is the environment variable that tells a child process which library, server and
// operation to use. The child is expected to exit when the server dies.
const envVictim = "GAUSSKIT_TEST_VICTIM"

// calls lists the operations that a child process attempts after its server dies. They use a
// prepared directory that contains the open file f.
var calls = map[string]func(ctx context.Context, c *dss.Client, dir string, f *dss.File) error{
	"mkdir": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error { return c.Mkdir(ctx, dir+"/d") },
	"mkfile": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return c.Mkfile(ctx, dir+"/g", false)
	},
	"rename": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return c.Rename(ctx, dir+"/f", dir+"/g")
	},
	"symlink": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return c.Symlink(ctx, dir+"/f", dir+"/l")
	},
	"setcfg": func(ctx context.Context, c *dss.Client, _ string, _ *dss.File) error {
		return c.SetConfig(ctx, "_LOG_LEVEL", "7", dss.ScopeMemory)
	},
	"set master": func(ctx context.Context, c *dss.Client, _ string, _ *dss.File) error { return c.SetMaster(ctx) },
	"truncate":   func(ctx context.Context, _ *dss.Client, _ string, f *dss.File) error { return f.Truncate(ctx, 0) },
	"write": func(_ context.Context, _ *dss.Client, _ string, f *dss.File) error {
		return second(f.WriteAt(random(512), 512))
	},
	"write behind the end": func(_ context.Context, _ *dss.Client, _ string, f *dss.File) error {
		return second(f.WriteAt(random(512), 9000))
	},
	"write into new room": func(_ context.Context, _ *dss.Client, _ string, f *dss.File) error {
		return second(f.WriteAt(random(3<<20), 512))
	},
	"read at the end": func(_ context.Context, _ *dss.Client, _ string, f *dss.File) error {
		return second(f.ReadAt(make([]byte, 512), 512))
	},
	"open": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return second(c.Open(ctx, dir+"/f"))
	},
	"readdir": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return second(c.ReadDir(ctx, dir))
	},
	"readlink": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return second(c.Readlink(ctx, dir+"/link"))
	},
	"stat": func(ctx context.Context, c *dss.Client, dir string, _ *dss.File) error {
		return second(c.Stat(ctx, dir+"/f"))
	},
}

func second(_ any, err error) error { return err }

// TestFirstCallAfterAServerCrash covers a process that loads the library itself. After a server
// crash, the library falsely reports success for most changes. The client must instead report an
// uncertain outcome for a change, and a lost connection for a read. The library then terminates the
// process on the next call, without any Go error. This behavior is the reason for the helper
// process.
func TestFirstCallAfterAServerCrash(t *testing.T) {
	server, cfg := newServer(t)
	type victim struct {
		cmd *exec.Cmd
		in  io.WriteCloser
		out *bufio.Reader
	}
	victims := map[string]victim{}
	for name := range calls {
		cmd := exec.CommandContext(t.Context(), os.Args[0])
		cmd.Env = append(os.Environ(), envVictim+"="+cfg.Library+"|"+cfg.Server+"|"+name)
		cmd.Stderr = os.Stderr
		v := victim{cmd, must[io.WriteCloser](t)(cmd.StdinPipe()), bufio.NewReader(must[io.ReadCloser](t)(cmd.StdoutPipe()))}
		check(t, cmd.Start())
		if line, err := v.out.ReadString('\n'); line != "ready\n" {
			t.Fatalf("the process for %s printed %q, %v; want \"ready\"", name, line, err)
		}
		victims[name] = v
	}
	server.Kill()
	for name, v := range victims {
		must[int](t)(fmt.Fprintln(v.in, "go on"))
		out := must[[]byte](t)(io.ReadAll(v.out))
		_ = v.cmd.Wait() // the exit status is checked below
		want := "lost, uncertain\n"
		switch name {
		case "read at the end", "open", "readdir", "readlink", "stat", "write behind the end": // a write past the end first queries the file size
			want = "lost\n"
		}
		if shared.real.Program != "" && len(out) == 0 {
			want = "" // libraries up to 7.0.0-RC2 exit the process immediately
		}
		if string(out) != want || v.cmd.ProcessState.ExitCode() != 1 {
			t.Errorf("%s: %q, status %d, want %q and 1", name, out, v.cmd.ProcessState.ExitCode(), want)
		}
	}
}

// runVictim is the main function of a child process of TestFirstCallAfterAServerCrash.
func runVictim(library, server, name string) int {
	ctx := context.Background()
	c, err := openInProcess(ctx, dss.ClientConfig{Library: library, Server: server, Threads: 1, Timeout: time.Minute, ConnectTimeout: time.Minute})
	if err != nil {
		fmt.Println(err)
		return 2
	}
	dir := "+data/" + strings.ReplaceAll(name, " ", "_")
	f, err := prepare(ctx, c, dir)
	if err != nil {
		fmt.Println(err)
		return 2
	}
	fmt.Println("ready")
	if _, err := bufio.NewReader(os.Stdin).ReadString('\n'); err != nil {
		return 2
	}
	switch err = calls[name](ctx, c, dir, f); {
	case errors.Is(err, dss.ErrConnectionLost) && errors.Is(err, dss.ErrUncertain):
		fmt.Println("lost, uncertain")
	case errors.Is(err, dss.ErrConnectionLost):
		fmt.Println("lost")
	default:
		fmt.Println(err)
	}
	_, err = c.Status(ctx)
	fmt.Println("still here:", err)
	return 3
}

func prepare(ctx context.Context, c *dss.Client, dir string) (*dss.File, error) {
	if err := errors.Join(c.Mkdir(ctx, dir), c.Mkfile(ctx, dir+"/f", false), c.Symlink(ctx, dir+"/f", dir+"/link")); err != nil {
		return nil, err
	}
	f, err := c.OpenFile(ctx, dir+"/f", os.O_RDWR)
	if err == nil {
		_, err = f.WriteAt(random(512), 0)
	}
	return f, err
}

// TestChangesApplyAfterARestart kills and restarts the server while its clients are idle. Every
// change that is reported as successful afterwards must have been applied.
func TestChangesApplyAfterARestart(t *testing.T) {
	server, cfg := newServer(t)
	cfg.Threads = 1
	c := withHelper(t, cfg)
	ctx := t.Context()
	f, err := prepare(ctx, c, "+data/d")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for round, change := range []struct {
		name string
		do   func() error
		want string // the expected state afterwards
	}{
		{"mkdir", func() error { return c.Mkdir(ctx, "+data/new") }, "+data/new"},
		{"mkfile", func() error { return c.Mkfile(ctx, "+data/d/file", false) }, "+data/d/file"},
		{"write", func() error { return second(f.WriteAt(random(512), 512)) }, ""},
	} {
		server.Kill()
		check(t, server.Restart())
		err := change.do()
		if err != nil && !errors.Is(err, dss.ErrUncertain) {
			t.Errorf("%s after a restart = %v, want success or ErrUncertain", change.name, err)
		}
		if _, missing := c.Stat(ctx, change.want); change.want != "" && err == nil && missing != nil {
			t.Errorf("round %d: %s was acknowledged: %v", round, change.name, missing)
		}
		if info := must[fs.FileInfo](t)(f.Stat()); change.want == "" && err == nil && info.Size() != 1024 {
			t.Errorf("a write was acknowledged: %v", info)
		}
	}
}

// TestWritesWithoutAServerDoNotHang covers a write that needs more space. Without a server, the
// library would request that space in an endless loop.
func TestWritesWithoutAServerDoNotHang(t *testing.T) {
	server, cfg := newServer(t)
	cfg.Threads = 1 // a second thread would have to connect before writing
	c := withHelper(t, cfg)
	f, err := prepare(t.Context(), c, "+data/d")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for soon := 300 * time.Millisecond; ; soon *= 2 {
		server.Freeze(t)
		ended := make(chan error, 1)
		go func() { ended <- second(f.WriteAt(random(3<<20), 512)) }() // in progress when the server dies
		killed := make(chan struct{})
		time.AfterFunc(soon, func() { server.Kill(); close(killed) })
		err := <-ended
		<-killed
		if errors.Is(err, dss.ErrConnectionLost) {
			break
		}
		if !errors.Is(err, dss.ErrUnreachable) || soon > 10*time.Second {
			t.Fatalf("a write that was under way: %v", err)
		}
		check(t, server.Restart())                   // on a busy machine, the write may not have started yet
		must[int](t)(f.ReadAt(make([]byte, 512), 0)) // reopens the file
	}
	begin := time.Now()
	if _, err := f.WriteAt(random(3<<20), 512); !errors.Is(err, dss.ErrConnectionLost) && !errors.Is(err, dss.ErrUnreachable) {
		t.Errorf("a write without a server: %v", err)
	}
	if d := time.Since(begin); d > cfg.Timeout/2 && cfg.Timeout > 0 {
		t.Errorf("it took %v", d)
	}
}
