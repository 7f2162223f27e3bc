// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcheck

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// Server describes what a server needs from the kernel.
type Server struct {
	Gauss       bool
	Connections uint64
	Buffers     uint64 // shared_buffers in bytes; 0 if unknown
	// HugePages means that it does not start without huge pages. HugePageSize is in bytes, or 0 for the kernel's default.
	HugePages    bool
	HugePageSize uint64
	// Started means that it may be running, so that some of the resources in use are its own.
	Started bool
}

// ServerOf derives the needs from the given parameters, and from the others in the data directory.
func ServerOf(gauss bool, dataDir string, given map[string]string) Server {
	parameters := map[string]string{}
	if file, _ := conf.Load(filepath.Join(dataDir, "postgresql.conf")); gauss && file != nil { // absent in a new member
		maps.Copy(parameters, file.Effective())
	}
	maps.Copy(parameters, given)
	const gaussConnections = "200" // the default
	s := Server{Gauss: gauss, Connections: number(cmp.Or(parameters["max_connections"], gaussConnections)), Buffers: bufferSize(parameters["shared_buffers"])}
	s.HugePages, s.HugePageSize = hugePagesOf(gauss, parameters)
	return s
}

func number(text string) uint64 {
	n, _ := strconv.ParseUint(strings.TrimSpace(text), 10, 64) // 0 stands for unknown
	return n
}

func bufferSize(text string) uint64 {
	for i, unit := range []string{"kB", "MB", "GB", "TB"} {
		if digits, ok := strings.CutSuffix(text, unit); ok {
			return number(digits) << (10 * (i + 1))
		}
	}
	const block = 8192
	return number(text) * block
}

// Kernel holds the kernel's limits. Zero means unknown.
type Kernel struct {
	Memory                   uint64 // bytes
	SegmentSize, SharedPages uint64 // kernel.shmmax and kernel.shmall
	PageSize                 uint64
	SetSize, Semaphores      uint64 // the fields of kernel.sem
	Operations, Sets         uint64
	UsedSemaphores, UsedSets uint64
}

// ReadKernel reads the limits below the root directory.
func ReadKernel(root fs.FS) Kernel {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, "proc/"+name)
		return string(text)
	}
	k := Kernel{SegmentSize: number(read("sys/kernel/shmmax")), SharedPages: number(read("sys/kernel/shmall")), PageSize: uint64(os.Getpagesize())}
	_, _ = fmt.Sscan(read("sys/kernel/sem"), &k.SetSize, &k.Semaphores, &k.Operations, &k.Sets) // the rest stays unknown
	_, _ = fmt.Sscanf(read("meminfo"), "MemTotal: %d", &k.Memory)                               // the same
	k.Memory <<= 10
	for line := range strings.Lines(read("sysvipc/sem")) {
		if fields := strings.Fields(line); len(fields) > 3 && number(fields[3]) > 0 {
			k.UsedSets++
			k.UsedSemaphores += number(fields[3])
		}
	}
	return k
}

const sysctlRemedy = "set %s in a file in /etc/sysctl.d, and run sysctl --system"

// Shortages returns the limits that the server certainly exceeds. Only openGauss depends on System V limits.
func (k Kernel) Shortages(s Server) (found []string) {
	add := func(short bool, format string, args ...any) {
		if short {
			found = append(found, fmt.Sprintf(format, args...))
		}
	}
	add(k.Memory != 0 && s.Buffers > k.Memory, "shared_buffers is %d MiB, but the host has %d MiB of memory; lower it", s.Buffers>>20, k.Memory>>20)
	if !s.Gauss {
		return found
	}
	ample := max(k.Memory, 2*s.Buffers)
	add(k.SegmentSize != 0 && k.SegmentSize <= s.Buffers, "kernel.shmmax allows %d MiB of shared memory, but shared_buffers alone needs %d MiB; "+sysctlRemedy,
		k.SegmentSize>>20, s.Buffers>>20, fmt.Sprint("kernel.shmmax = ", ample))
	add(k.SharedPages != 0 && k.SharedPages <= s.Buffers/k.PageSize, "kernel.shmall allows %d pages of shared memory, but shared_buffers alone needs %d; "+sysctlRemedy,
		k.SharedPages, s.Buffers/k.PageSize, fmt.Sprint("kernel.shmall = ", ample/k.PageSize))

	// The server takes a semaphore for each connection and background thread, in sets of 16 and a marker (sysv_sema.cpp).
	const setSize, backgroundThreads = 17, 100
	sets := (s.Connections + backgroundThreads) / (setSize - 1)
	if s.Started {
		k.UsedSets, k.UsedSemaphores = 0, 0
	}
	short := k.SetSize < setSize || k.Sets < k.UsedSets+sets || k.Semaphores < k.UsedSemaphores+sets*setSize
	enough := fmt.Sprintf("kernel.sem = %d %d %d %d", max(k.SetSize, 250), max(k.Semaphores, 6_400_000), max(k.Operations, 1000), max(k.Sets, 25_600))
	add(k.Sets != 0 && short, "kernel.sem leaves too few semaphores: %d connections need at least %d sets of %d; "+sysctlRemedy, s.Connections, sets, setSize, enough)
	return found
}

// FileLimit is the number of files that the server can open.
type FileLimit struct {
	Files  uint64 // 0 if unknown
	Source string // where it applies
}

// ReadFileLimit returns the limit of the running server. Without one, it is that of the packaged unit or else of this process.
func ReadFileLimit(ctx context.Context, dataDir string) FileLimit {
	text, _ := os.ReadFile(filepath.Join(dataDir, "postmaster.pid")) // absent unless the server runs
	pid, _, _ := strings.Cut(string(text), "\n")
	if server, err := procfs.NewProc(int(number(pid))); err == nil && uses(server, []string{dataDir}) {
		limits, _ := server.Limits() // the limit is then unknown
		return FileLimit{limits.OpenFiles, "the running server"}
	}
	unit, _ := exec.CommandContext(ctx, "systemctl", "show", "-p", "LoadState", "-p", "LimitNOFILE", "gausskit-member").Output() // the host may lack systemd
	if _, rest, _ := strings.Cut(string(unit), "LimitNOFILE="); strings.Contains(string(unit), "LoadState=loaded") {
		limit, _, _ := strings.Cut(rest, "\n")
		return FileLimit{number(limit), "the unit gausskit-member"}
	}
	self, err := procfs.Self()
	if err != nil {
		return FileLimit{}
	}
	limits, _ := self.Limits() // Go has raised the soft limit to the hard one, as the manager does for its server
	return FileLimit{limits.OpenFiles, "this session"}
}

// Shortages reports a limit that a busy server can reach. All connections of openGauss share one process.
func (l FileLimit) Shortages(s Server) []string {
	const base, perConnection = 1000, 10
	need := uint64(base)
	if s.Gauss {
		need += perConnection * s.Connections
	}
	if l.Files == 0 || l.Files >= need {
		return nil
	}
	return []string{fmt.Sprintf("%s can open %d files, but a busy server needs about %d; set LimitNOFILE=1000000 in the unit, or raise ulimit -Hn",
		l.Source, l.Files, need)}
}
