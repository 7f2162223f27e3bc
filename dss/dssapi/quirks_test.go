// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/dssstub"
)

var update = flag.Bool("update", false, "write testdata anew, from the library that the test runs on")

// TestLibraryBehavesAsRecorded calls libdssapi directly and compares its behavior with recordings of real
// libraries: those of the June 2026 sources, 7.0.0-RC2 and 6.0.2. The stubs must behave like the first
// two, or tests that use them would prove nothing.
func TestLibraryBehavesAsRecorded(t *testing.T) {
	if shared.stub.Library == "" {
		server, cfg := newServer(t)
		testQuirks(t, server, cfg, "manners.txt", "manners-release.txt", "manners-6.0.2.txt")
		return
	}
	t.Run("newest", func(t *testing.T) {
		server, cfg := newServer(t)
		testQuirks(t, server, cfg, "manners.txt")
	})
	t.Run("release", func(t *testing.T) {
		server, cfg := newServer(t)
		cfg.Library = must[string](t)(dssstub.BuildOld(t.Context(), t.TempDir(), compilerFlags()...))
		testQuirks(t, server, cfg, "manners-release.txt")
	})
}

// testQuirks checks that the library's behavior matches one of the given files.
func testQuirks(t *testing.T, server *dssstub.Server, cfg dss.ClientConfig, files ...string) {
	program := must[string](t)(dssstub.BuildManners(t.Context(), t.TempDir()))
	run := func(manner string) *exec.Cmd {
		return exec.CommandContext(t.Context(), program, cfg.Library, cfg.Server, "+data/"+manner, manner)
	}
	out, err := run("data").CombinedOutput()
	if err != nil {
		t.Fatalf("the C test program failed: %v: %s", err, out)
	}
	got := string(out)

	// Each of these processes is connected when the server dies, and then makes one call.
	type process struct {
		manner string
		cmd    *exec.Cmd
		in     io.WriteCloser
		out    *bufio.Reader
	}
	var all []process
	for _, what := range strings.Fields("mkdir create remove rename truncate close write read open list stat readlink status getcfg setcfg") {
		p := process{manner: what, cmd: run("dead-" + what)}
		p.cmd.Stderr = os.Stderr
		p.in = must[io.WriteCloser](t)(p.cmd.StdinPipe())
		p.out = bufio.NewReader(must[io.ReadCloser](t)(p.cmd.StdoutPipe()))
		check(t, p.cmd.Start())
		if line, err := p.out.ReadString('\n'); line != "ready\n" {
			t.Fatalf("%s: the C test program printed %q, %v; want \"ready\"", what, line, err)
		}
		all = append(all, p)
	}
	server.Kill()
	for _, p := range all {
		must[int](t)(fmt.Fprintln(p.in, "go on"))
		rest := must[[]byte](t)(io.ReadAll(p.out))
		_ = p.cmd.Wait() // the exit status is checked below
		if len(rest) > 0 {
			rest = append(bytes.TrimSpace(rest), ", and the next call "...)
		}
		got += fmt.Sprintf("%s without a server: %sends the process with status %d\n", p.manner, rest, p.cmd.ProcessState.ExitCode())
	}

	if *update {
		check(t, os.WriteFile("testdata/"+files[0], []byte(got), 0o600))
	}
	var want []byte
	for _, name := range files {
		if want = must[[]byte](t)(os.ReadFile("testdata/" + name)); got == string(want) {
			return
		}
	}
	t.Errorf("the library's manners:\n%s\nrecorded from a real one:\n%s", got, want)
}
