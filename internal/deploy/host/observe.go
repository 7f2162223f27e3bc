// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/archive"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

func (h *Host) observe(ctx context.Context) (f agent.Facts, err error) {
	f = agent.Facts{Machine: runtime.GOARCH, Memory: memory(), Now: time.Now(), UsedIDs: usedIDs(), Installed: h.installed}
	addresses, _ := net.InterfaceAddrs() // the check of the member's address then fails
	for _, a := range addresses {
		f.Networks = append(f.Networks, a.String())
	}
	if !exists("/run/systemd/system") {
		f.Problems = append(f.Problems, "systemd does not run on this host; set it up with gausskit init instead")
	}
	state := unitState(ctx)
	if !h.installed && exists(member.DefaultFile) {
		var upgrade inspection
		upgrade.checkSpace()
		f.Problems = append(f.Problems, upgrade.Problems...)
	}
	f.Active, f.Enabled = state["ActiveState"] == "active", state["UnitFileState"] == "enabled"
	f.Outdated = f.Active && !isSameFile("/proc/"+state["MainPID"]+"/exe", agent.ProgramPath)
	c, err := member.Load(member.DefaultFile)
	switch {
	case err == nil:
		f.Config = keys.Of(c)
		text, _ := os.ReadFile(member.DefaultFile) // after a failure, a copy is kept
		plain, _ := f.Config.MemberFile()
		f.Annotated = string(text) != plain
	case !errors.Is(err, fs.ErrNotExist):
		f.Invalid = err.Error()
	}
	f.Record, err = loadRecord()
	last := f.Config
	if last == nil && f.Record != nil { // the member was removed or uninstalled, or has yet to start
		last = f.Record.Config
	}
	f.Tablespaces, f.Pool = tablespaces(last.Text("dataDir")), observePool(ctx, last)
	return f, err
}

func unitState(ctx context.Context) map[string]string {
	out, _ := run(ctx, "systemctl", "show", "-p", "ActiveState,SubState,UnitFileState,MainPID,LoadState,ControlGroup", unit) // the state is then unknown
	state := map[string]string{}
	for line := range strings.Lines(out) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		state[name] = value
	}
	return state
}

// numberAfter returns the first word after a label in a file, or 0.
func numberAfter(path, label string) uint64 {
	text, _ := os.ReadFile(path) // a missing value is 0
	_, rest, _ := strings.Cut(string(text), label)
	n, _ := strconv.ParseUint(append(strings.Fields(rest), "")[0], 10, 64)
	return n
}

// memory returns the host's memory, or the limit of its container.
func memory() uint64 {
	total := numberAfter("/proc/meminfo", "MemTotal:") << 10
	for _, limit := range []string{"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"} {
		total = min(total, cmp.Or(numberAfter(limit, ""), total))
	}
	return total
}

func usedIDs() (ids []int) {
	text, _ := os.ReadFile("/etc/passwd") // useradd reports a conflict
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(line, ":"); len(fields) > 2 {
			id, _ := strconv.Atoi(fields[2]) // root's is taken anyway
			ids = append(ids, id)
		}
	}
	return ids
}

// tablespaces omits a directory of another owner than the data, because root would delete it on the word of the server's user.
func tablespaces(dataDir string) (dirs []string) {
	data, err := os.Stat(dataDir)
	if err != nil {
		return nil
	}
	links, _ := os.ReadDir(filepath.Join(dataDir, "pg_tblspc")) // there may be no database
	for _, link := range links {
		dir, _ := os.Readlink(filepath.Join(dataDir, "pg_tblspc", link.Name()))
		info, err := os.Stat(dir)
		isOwn := err == nil && atomicfile.OwnerOf(info).UID == atomicfile.OwnerOf(data).UID
		if isOwn && filepath.IsAbs(dir) && !engine.Within(dataDir, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// inspection collects the findings.
type inspection struct {
	agent.Findings
	needs agent.Needs
}

func (i *inspection) add(wrong bool, format string, args ...any) {
	if wrong {
		i.Problems = append(i.Problems, fmt.Sprintf(format, args...))
	}
}

func inspect(ctx context.Context, n agent.Needs) agent.Findings {
	i := inspection{needs: n}
	if u, err := user.Lookup(n.User); err == nil {
		i.ID, _ = strconv.Atoi(u.Uid) // it is a number on Linux
	}
	i.Server, i.HasData = installedServer(n), n.DataDir != "" && !isEmpty(n.DataDir)
	i.HasStore = len(n.State) > 0 && exists(filepath.Join(n.State[len(n.State)-1], "etcd"))
	i.Directories = slices.DeleteFunc(slices.Clone(n.Tablespaces), exists)
	i.add(n.Repository != "" && !exists(n.Repository), "the backup repository %s does not exist; mount the shared directory on every host", n.Repository)
	if i.ID != 0 && exists(n.Repository) && !isUnclaimed(n.Repository) {
		err := checkRepository(ctx, n)
		i.add(err != nil, "%v", err)
	}
	i.Files = map[string]string{}
	for _, path := range n.Files {
		content, err := readPinned(path)
		if err == nil {
			i.Files[path], err = agent.Digest(bytes.NewReader(bytes.TrimSpace(content)))
		}
		i.add(err != nil && !errors.Is(err, fs.ErrNotExist), "%v", err)
	}
	i.Tools = missingTools(n)
	if len(i.Tools) > 0 {
		err := checkPackages(ctx, i.Tools)
		i.add(err != nil, "%s is missing, and cannot be installed from the distribution: %v", strings.Join(i.Tools, " and "), err)
	}
	if n.New {
		i.checkSpace()
		i.checkPorts()
		i.checkLibraries(ctx)
		i.checkVolumes(ctx)
		i.checkEtcd(ctx)
	}
	i.checkPeers(ctx)
	i.Rejected = rejectedParameters(n.Config)
	return i.Findings
}

// rejectedParameters returns the mistakes that "gausskit member --check" would find in server.parameters. Until the
// server is installed, that check knows only the names of openGauss's.
func rejectedParameters(k keys.Keys) map[string]string {
	c, err := k.Config()
	if err != nil || c.Witness {
		return nil
	}
	rejected := map[string]string{}
	err = c.Check()
	all := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		all = joined.Unwrap()
	}
	for _, one := range all {
		if p, ok := errors.AsType[*member.Problem](one); ok && keys.Within(p.Key, "server.parameters") {
			rejected[p.Key] = p.Text
		}
	}
	return rejected
}

// installedServer identifies openGauss's build, or PostgreSQL's major version as far as its directory shows it.
func installedServer(n agent.Needs) string {
	if n.Gauss {
		info, err := os.Stat(filepath.Join(n.Programs, archive.Server))
		if err != nil || exists(filepath.Join(n.Programs, unpacking)) {
			return ""
		}
		return archive.BuildOf(info.Size())
	}
	patterns := []string{"/usr/lib/postgresql/*/bin", "/usr/pgsql-*/bin", "/usr/lib/postgresql[0-9]*/bin", "/usr/bin", "/usr/local/pgsql/bin", "/usr/local/bin"}
	if n.Programs != "" {
		patterns = []string{n.Programs}
	}
	for _, pattern := range patterns {
		if found, _ := filepath.Glob(filepath.Join(pattern, "initdb")); len(found) > 0 { // the patterns are valid
			return filepath.Dir(slices.Max(found))
		}
	}
	return ""
}

func missingTools(n agent.Needs) []string {
	return slices.DeleteFunc(slices.Clone(n.Tools), func(tool string) bool {
		if tool == "postgres" {
			return installedServer(n) != ""
		}
		_, err := exec.LookPath(tool)
		return err == nil
	})
}

// measure returns the size of the files in a directory.
func measure(dir string) (size uint64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error { // a table may be dropped meanwhile
		if err == nil {
			size += uint64(info.Size())
		}
		return nil
	})
	return size
}

// checkSpace requires room for the programs, and for the database with its WAL, on each file system.
func (i *inspection) checkSpace() {
	const mib = 1 << 20
	wanted := map[string]uint64{agent.ProgramPath: 100 * mib, configDir: mib}
	for _, dir := range i.needs.State {
		wanted[dir] = 100 * mib
	}
	if i.needs.DataDir != "" && !i.HasData {
		wanted[i.needs.DataDir] = map[bool]uint64{false: 512 * mib, true: 2048 * mib}[i.needs.Gauss] + i.needs.DataSize
	}
	if i.needs.Gauss && i.Server == "" {
		wanted[i.needs.Programs] = i.needs.Unpacked
	}
	type volume struct {
		dirs       []string
		need, free uint64
	}
	volumes := map[uint64]volume{}
	for dir, size := range wanted {
		at := dir
		for !exists(at) {
			at = filepath.Dir(at)
		}
		var usage syscall.Statfs_t
		info, err := os.Stat(at)
		if err != nil || syscall.Statfs(at, &usage) != nil {
			continue
		}
		stat, _ := posix.StatOf(info) // it exists on Linux
		v := volumes[stat.Device]
		volumes[stat.Device] = volume{append(v.dirs, dir), v.need + size, uint64(usage.Bavail) * uint64(usage.Bsize)}
	}
	for _, v := range volumes {
		slices.Sort(v.dirs)
		i.add(v.free < v.need, "the disk of %s has %d MiB free, but needs %d MiB", strings.Join(v.dirs, ", "), v.free/mib, v.need/mib)
	}
}

// checkPorts binds each port. No manager runs on this host, which could lose a port that way.
func (i *inspection) checkPorts() {
	for _, port := range i.needs.Ports {
		for _, address := range []string{i.needs.Address, "127.0.0.1"} {
			l, err := net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(port)))
			if err == nil {
				_ = l.Close() // nothing has connected
			}
			if errors.Is(err, syscall.EADDRINUSE) {
				i.add(true, "port %d is in use on %s; stop the program that listens there, or choose another port", port, address)
				break
			}
			if err != nil && address == i.needs.Address {
				i.add(true, "%s is not an address of the host that ssh reaches: %v", address, errors.Unwrap(err))
				return
			}
		}
	}
}

func (i *inspection) checkLibraries(ctx context.Context) {
	if !i.needs.Gauss || i.Server != "" {
		return
	}
	isOurs := exists(filepath.Join(i.needs.Programs, unpacking))
	i.add(!isEmpty(i.needs.Programs) && !isOurs, "%s is neither empty nor an installation of openGauss; set server.programs", i.needs.Programs)
	known, err := run(ctx, "ldconfig", "-p")
	missing := slices.DeleteFunc(slices.Clone(i.needs.Libraries), func(name string) bool { return strings.Contains(known, "\t"+name+" ") })
	i.add(err == nil && len(missing) > 0, "openGauss needs libraries that the host lacks: %s; install their packages", strings.Join(missing, ", "))
}
