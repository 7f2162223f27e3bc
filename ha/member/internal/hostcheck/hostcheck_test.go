// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hostcheck_test

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gausskit/gausskit/ha/member/internal/hostcheck"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

type files = map[string]string

func tree(sets ...files) fstest.MapFS {
	root := fstest.MapFS{}
	for _, set := range sets {
		for name, text := range set {
			root[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return root
}

// want checks that there is one finding with a text, or none if that is empty.
func want(t *testing.T, name string, got []string, text string) {
	t.Helper()
	if len(got) != min(len(text), 1) || !strings.Contains(strings.Join(got, ""), text) {
		t.Errorf("%s: the findings are %q, want %q", name, got, text)
	}
}

func TestHugePages(t *testing.T) {
	const small, large = "sys/kernel/mm/hugepages/hugepages-2048kB/", "sys/kernel/mm/hugepages/hugepages-1048576kB/"
	none := files{"proc/meminfo": "MemTotal: 16777216 kB\nHugepagesize:       2048 kB\n", small + "nr_hugepages": "0\n", large + "nr_hugepages": "0\n"}
	enough := files{small + "nr_hugepages": "1000\n", small + "free_hugepages": "1000\n"}
	used := files{small + "nr_hugepages": "1000\n", small + "free_hugepages": "900\n", small + "resv_hugepages": "800\n"}
	on := files{"enable_huge_pages": "on", "shared_buffers": "1GB"}
	for name, tt := range map[string]struct {
		files, parameters files
		postgres, started bool
		want              string
	}{
		"not requested":     {},
		"no pages":          {parameters: on, want: "enable_huge_pages is on, but only 0 MiB"},
		"enough pages":      {files: enough, parameters: on},
		"used by others":    {files: used, parameters: on, want: "only 200 MiB"},
		"used by itself":    {files: used, parameters: on, started: true},
		"created on demand": {files: files{small + "nr_overcommit_hugepages": "1000\n"}, parameters: on},
		"another size":      {files: enough, parameters: files{"enable_huge_pages": "on", "huge_page_size": "1GB"}, want: large},
		"no support":        {files: files{"proc/meminfo": "MemTotal: 1 kB\n"}, parameters: on, want: "does not support"},
		"PostgreSQL":        {parameters: files{"huge_pages": "on"}, postgres: true, want: "raise vm.nr_hugepages, or"},
		"PostgreSQL tries":  {parameters: files{"huge_pages": "try"}, postgres: true},
	} {
		server := hostcheck.ServerOf(!tt.postgres, t.TempDir(), tt.parameters)
		server.Started = tt.started
		want(t, name, hostcheck.HugePages(tree(none, tt.files), server), tt.want)
	}
}

func TestKernelLimits(t *testing.T) {
	const sem, used = "proc/sys/kernel/sem", "proc/sysvipc/sem"
	centOS7 := files{sem: "250\t32000\t32\t128\n", "proc/meminfo": "MemTotal:       16777216 kB\n", "proc/sys/kernel/shmmax": "18446744073692774399\n"}
	busy := files{used: "key semid perms nsems\n" + strings.Repeat("1 2 600 17\n", 120)}
	for name, tt := range map[string]struct {
		files, parameters files
		postgres, started bool
		want              string
	}{
		"defaults":                 {},
		"many connections":         {parameters: files{"max_connections": "5000"}, want: "kernel.sem = 250 6400000 1000 25600"},
		"the same with PostgreSQL": {parameters: files{"max_connections": "5000"}, postgres: true},
		"sets in use":              {files: busy, want: "at least 18 sets"},
		"its own sets":             {files: busy, started: true},
		"unreadable":               {files: files{sem: "", "proc/meminfo": ""}, parameters: files{"max_connections": "5000", "shared_buffers": "1TB"}},
		"small segment":            {files: files{"proc/sys/kernel/shmmax": "33554432"}, parameters: files{"shared_buffers": "1GB"}, want: "shmmax = 17179869184"},
		"few pages":                {files: files{"proc/sys/kernel/shmall": "100"}, parameters: files{"shared_buffers": "131072"}, want: "kernel.shmall"},
		"little memory":            {parameters: files{"shared_buffers": "32 GB"}, postgres: true, want: "32768 MiB, but the host has 16384 MiB"},
	} {
		server := hostcheck.ServerOf(!tt.postgres, t.TempDir(), tt.parameters)
		server.Started = tt.started
		want(t, name, hostcheck.ReadKernel(tree(centOS7, tt.files)).Shortages(server), tt.want)
	}
}

func TestOpenFiles(t *testing.T) {
	dir, limit := t.TempDir(), hostcheck.FileLimit{Files: 4096, Source: "this session"}
	testkit.Must(t, os.WriteFile(filepath.Join(dir, "postgresql.conf"), []byte("max_connections = 5000\n"), 0o600))
	want(t, "from the data directory", limit.Shortages(hostcheck.ServerOf(true, dir, nil)), "needs about 51000")
	want(t, "overridden", limit.Shortages(hostcheck.ServerOf(true, dir, files{"max_connections": "200"})), "")
	want(t, "PostgreSQL", limit.Shortages(hostcheck.ServerOf(false, dir, files{"max_connections": "5000"})), "")
	if got := hostcheck.ReadFileLimit(t.Context(), dir); got.Files == 0 {
		t.Errorf("ReadFileLimit() = %+v, want a limit", got)
	}
}

func TestRemoveIPC(t *testing.T) {
	const main, finding = "etc/systemd/logind.conf", "RemoveIPC=no"
	logind := files{"run/systemd/system/a": "", "run/systemd/seats/seat0": "", main: "[Login]\n#RemoveIPC=yes\n"}
	for name, tt := range map[string]struct {
		files files
		want  string
	}{
		"default":         {nil, finding},
		"another default": {files{main: "#RemoveIPC=no\n"}, ""},
		"turned off":      {files{main: "RemoveIPC = No\n#RemoveIPC=yes\n"}, ""},
		"drop-in":         {files{"usr/lib/systemd/logind.conf.d/a.conf": "RemoveIPC=no"}, ""},
		"later drop-in":   {files{"etc/systemd/logind.conf.d/a.conf": "RemoveIPC=no", "run/systemd/logind.conf.d/b.conf": "RemoveIPC=yes"}, finding},
		"lingering user":  {files{"var/lib/systemd/linger/omm": ""}, ""},
	} {
		want(t, name, hostcheck.RemoveIPC(tree(logind, tt.files), "omm", 1001), tt.want)
	}
	want(t, "system user", hostcheck.RemoveIPC(tree(logind), "omm", 998), "")
	want(t, "container", hostcheck.RemoveIPC(tree(files{"run/systemd/seats/seat0": ""}), "omm", 1001), "")
}

func TestOnlyOtherProgramsOccupyAPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	defer l.Close()
	dir, port := t.TempDir(), l.Addr().(*net.TCPAddr).Port
	for host, occupied := range map[string]bool{"127.0.0.1": true, "": true, "0.0.0.0": true, "127.0.0.2": false} {
		if got := hostcheck.ReadListeners(os.Getuid(), dir).Occupant(host, port); (got != "") != occupied {
			t.Errorf("Occupant(%q) = %q, want one: %t", host, got, occupied)
		}
	}
	lock, err := os.Create(filepath.Join(dir, "lock"))
	testkit.Must(t, err)
	defer lock.Close()
	if got := hostcheck.ReadListeners(os.Getuid(), dir).Occupant("", port); got != "" {
		t.Errorf("Occupant() = %q for the member's own process, want none", got)
	}
}

func TestPrograms(t *testing.T) {
	t.Chdir(t.TempDir())
	build := func(name, source string, flags ...string) {
		testkit.Must(t, os.WriteFile("source.c", []byte(source), 0o600))
		err := cc.Compile(t.Context(), append([]string{"-o", name, "source.c", "-Wl,--no-as-needed", "-L."}, flags...)...)
		if errors.Is(err, cc.ErrMissing) {
			longtest.Missing(t, "%v", err)
		}
		testkit.Must(t, err)
	}
	build("libone.so", "int one;", "-shared")
	build("libtwo.so", "int two;", "-shared")
	build("linked", "int main(void) { return 0; }", "-lone", "-ltwo")
	build("illegal", "#include <signal.h>\nint main(void) { return raise(SIGILL); }")
	build("failing", "int main(void) { return 1; }")
	testkit.Must(t, os.WriteFile("foreign", []byte("\x7fELF\x02\x01\x01"), 0o700))
	for name, text := range (files{"linked": "needs libone.so, libtwo.so;", "illegal": "instructions", "foreign": "not a program for", "failing": ""}) {
		path, err := filepath.Abs(name)
		testkit.Must(t, err)
		want(t, name, hostcheck.Program(t.Context(), command.Cmd{Path: path}), text)
	}
}

func TestGaussProcessor(t *testing.T) {
	for info, text := range map[string]string{
		"flags\t\t: fpu rdtscp avx avx2\n":                 "",
		"flags\t\t: fpu avx2\nvmx flags\t: rdtscp avx\n":   "lacks rdtscp and avx,",
		"processor\t: 0\nflags\t\t: fpu avx\n":             "lacks rdtscp,",
		"processor\t: 0\nFeatures\t: fp asimd crc32 lse\n": "",
	} {
		want(t, info, hostcheck.GaussProcessor(tree(files{"proc/cpuinfo": info})), text)
	}
}
