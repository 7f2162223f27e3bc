// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const minimal = `cluster: orders
name: m1
address: 10.0.0.1:5432
dataDir: /data
store: {endpoints: "10.0.0.1:2379"}
replication: {password: {env: P}}
`

// merges returns a list of n mappings, each of which merges the previous one several times.
func merges(n, times int) string {
	text := "x:\n  - &a0 {}\n"
	for i := 1; i < n; i++ {
		text += fmt.Sprintf("  - &a%d {<<: [%s]}\n", i, strings.Repeat(fmt.Sprintf("*a%d,", i-1), times))
	}
	return text
}

func numbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

// costly returns files that would take unbounded time or memory without limits.
func costly() map[string]struct{ text, want string } {
	return map[string]struct{ text, want string }{
		"merges itself":             {"server: &a {<<: *a}", "m:1:9: server: the mapping merges itself"},
		"merges itself in a list":   {"server: &a {<<: [{<<: *a}]}", "merges itself"},
		"contains itself":           {"server: &a {parameters: *a}", "want a single value"},
		"merges multiply":           {merges(12, 9) + "server: *a11", "too many values"},
		"a long chain of merges":    {merges(200, 1) + "server: *a199", "nested more than 32 deep"},
		"merges in a secret":        {merges(12, 9) + "store: {password: *a11}", "store.password: is too large"},
		"a secret merges itself":    {"store: {password: &a {<<: *a}}", "contains itself"},
		"a huge value, many times":  {"x: &a " + strings.Repeat("x", 100_000) + "\nhttp: {hosts: [" + strings.Repeat("*a,", 10_000) + "]}", "too many values"},
		"a huge name":               {strings.Replace(minimal, "m1", strings.Repeat("m", 100_000), 1), "want 1 to 63"},
		"many unknown keys":         {"{" + numbered("k%d: 1,", 5000) + "}", "further problems are not shown"},
		"many invalid access rules": {minimal + "server: {access: [" + numbered("r%d,", 5000) + "]}", "further problems are not shown"},
		"deep nesting":              {"server: " + strings.Repeat("[", 20_000), "depth"},
	}
}

func TestCostlyFilesAreRefused(t *testing.T) {
	for name, c := range costly() {
		_, err := member.Parse("m", []byte(c.text))
		if !errors.Is(err, member.ErrConfig) || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 50_000 {
			t.Errorf("%s: got %.300v, want %s", name, err, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, file := range []string{sample, "testdata/complete.yaml"} {
		text, err := os.ReadFile(file)
		testkit.Must(f, err)
		f.Add(text)
	}
	for _, c := range costly() {
		if len(c.text) < 2000 {
			f.Add([]byte(c.text))
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := member.Parse("m", text)
		switch {
		case err == nil:
			testkit.Must(t, c.Validate())
		case !errors.Is(err, member.ErrConfig):
			t.Errorf("not a configuration error: %v", err)
		case strings.Count(err.Error(), "\nm:") > 1000 || len(err.Error()) > 1<<20:
			t.Errorf("an error of %d bytes", len(err.Error()))
		}
	})
}

// readers returns one function for each way in which the member reads a configured file.
func readers(path string) map[string]func() error {
	store := func(tls member.TLS) func() error {
		return func() error {
			_, err := (&member.Config{Store: member.Store{Endpoints: []string{"127.0.0.1:1"}, TLS: tls}}).StoreConfig()
			return err
		}
	}
	return map[string]func() error{
		"configuration": func() error { _, err := member.Load(path); return err },
		"secret":        func() error { _, err := member.Secret{File: path}.Read(); return err },
		"authority":     store(member.TLS{CA: path}),
		"certificate":   store(member.TLS{Cert: path, Key: path}),
	}
}

func TestEndlessFilesAreRefused(t *testing.T) {
	huge := filepath.Join(t.TempDir(), "huge")
	testkit.Must(t, errors.Join(os.WriteFile(huge, nil, 0o600), os.Truncate(huge, 64<<20)))
	for path, want := range map[string]string{huge: "too large", "/dev/zero": "is a device", t.TempDir(): "is a directory"} {
		for name, read := range readers(path) {
			if err := read(); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s as %s: %v, want %s", path, name, err, want)
			}
		}
	}
}

func fifo(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "pipe")
	testkit.Must(t, syscall.Mkfifo(path, 0o600))
	return path
}

func TestPipesWithAWriterAreRead(t *testing.T) {
	path, written := fifo(t), make(chan error)
	go func() { written <- os.WriteFile(path, []byte(minimal), 0) }()
	c, err := member.Load(path)
	testkit.Must(t, errors.Join(err, <-written))
	if c.Name != "m1" {
		t.Errorf("read %+v; want c.Name = \"m1\"", c)
	}
}

// TestCrashIsNotAConfigurationError checks that a crashing manager does not exit with status 2,
// because the systemd unit would then not restart it.
func TestCrashIsNotAConfigurationError(t *testing.T) {
	if os.Getenv("GAUSSKIT_TEST_CRASH") != "" {
		testkit.Must(t, syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}))
		_ = member.RunFile(t.Context(), "testdata/none", guard.Command{})
		go func() { (*member.Member)(nil).Config().Name = "" }()
		select {}
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "GAUSSKIT_TEST_CRASH=1")
	out, _ := cmd.CombinedOutput() // the exit status is checked below
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGABRT || !strings.Contains(string(out), "panic: ") {
		t.Errorf("the crashing process ended with %v, want SIGABRT and a panic message:\n%.500s", cmd.ProcessState, out)
	}
}
