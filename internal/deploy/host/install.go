// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/archive"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

//go:generate sh -c "cp ../../../packaging/systemd/* ../../../contrib/vip/gausskit-vip ../../../contrib/pgbouncer/gausskit-paused files"

// files has copies of the units and scripts that the packages install.
//
//go:embed files
var files embed.FS // read-only

// unpacking marks an installation of openGauss that is incomplete.
const unpacking = ".gausskit-unpacking"

// packaged returns the names in files by the paths at which the packages install them.
func packaged() map[string]string {
	paths := map[string]string{}
	entries, _ := files.ReadDir("files") // it is embedded
	for _, e := range entries {
		dir := "/usr/share/gausskit/"
		if strings.HasSuffix(e.Name(), ".service") {
			dir = "/usr/lib/systemd/system/"
		}
		paths[dir+e.Name()] = "files/" + e.Name()
	}
	return paths
}

func (h *Host) install(ctx context.Context) error {
	for path, name := range packaged() {
		mode := fs.FileMode(0o755)
		if strings.HasSuffix(name, ".service") {
			mode = 0o644
		}
		content, _ := files.ReadFile(name) // it is embedded
		if err := writeFile(path, content, mode); err != nil {
			return err
		}
	}
	if _, err := run(ctx, "systemctl", "daemon-reload"); err != nil || h.installed {
		return err
	}
	program, err := os.ReadFile(h.self)
	if err == nil {
		err = atomicfile.Write(agent.ProgramPath, program, 0o755, atomicfile.Owner{})
	}
	if err == nil {
		h.self, h.installed = agent.ProgramPath, true
	}
	return err
}

func unpack(content io.Reader, prefix string, n agent.Needs) error {
	dir := n.Programs
	marker := filepath.Join(dir, unpacking)
	if err := writeFile(marker, []byte(heading), 0o644); err != nil {
		return err
	}
	if err := archive.Unpack(content, prefix, dir); err != nil {
		return fmt.Errorf("cannot unpack openGauss to %s: %w", dir, err)
	}
	if len(n.Volumes) > 0 {
		if err := allowReservations(n); err != nil {
			return err
		}
	}
	if _, err := run(context.Background(), "sync", "-f", dir); err != nil {
		if _, err := run(context.Background(), "sync"); err != nil { // before coreutils 8.24
			return err
		}
	}
	return atomicfile.Remove(marker)
}

// configure checks the new file first, and goes back to the old one if the manager does not start.
func (h *Host) configure(ctx context.Context, text string, testsRepository bool) error {
	const candidate = member.DefaultFile + ".new"
	check := func(file string) error {
		_, err := run(ctx, h.self, "member", "--check", "-c", file)
		if err == nil && testsRepository {
			_, err = run(ctx, h.self, "backup", "list", "-c", file)
		}
		return err
	}
	old, missing := os.ReadFile(member.DefaultFile)
	if text == "" || text == string(old) {
		if err := check(member.DefaultFile); err != nil {
			return err
		}
		return start(ctx, "restart")
	}
	if err := writeFile(candidate, []byte(text), 0o644); err != nil {
		return err
	}
	if err := check(candidate); err != nil {
		return errors.Join(err, os.Remove(candidate))
	}
	if err := keepForeign(old); err != nil {
		return err
	}
	if err := rename(candidate, member.DefaultFile); err != nil {
		return err
	}
	err := start(ctx, "restart")
	if err == nil || missing != nil {
		return err
	}
	if failed := writeFile(member.DefaultFile, old, 0o644); failed != nil {
		return errors.Join(err, failed)
	}
	return errors.Join(fmt.Errorf("%w\nthe former member file is back in place", err), start(ctx, "restart"))
}

// keepForeign keeps a copy of a member file that someone else has written or edited.
func keepForeign(old []byte) error {
	if record, err := loadRecord(); err != nil || len(old) == 0 || (record != nil && !record.Foreign) {
		return err
	}
	return writeFile(member.DefaultFile+".before-"+time.Now().UTC().Format("20060102T150405Z"), old, 0o600)
}

func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(to))
}

// start returns when the manager has reported to systemd. The verb is start or restart.
func start(ctx context.Context, verb string) error {
	if unitState(ctx)["UnitFileState"] != "enabled" {
		if _, err := run(ctx, "systemctl", "enable", unit); err != nil {
			return err
		}
	}
	if _, err := run(ctx, "systemctl", verb, unit); err != nil {
		return fmt.Errorf("the manager does not start: %s", cmp.Or(lastMessages(ctx), err.Error()))
	}
	return nil
}

func lastMessages(ctx context.Context) string {
	text, _ := run(ctx, "journalctl", "-q", "-n", "4", "-o", "cat", "--no-pager", "_SYSTEMD_UNIT="+unit+".service") // the log is optional
	return strings.TrimSpace(text)
}

func stop(ctx context.Context) error {
	if unitState(ctx)["LoadState"] != "loaded" {
		return nil
	}
	if _, err := run(ctx, "systemctl", "disable", unit); err != nil {
		return err
	}
	_, err := run(ctx, "systemctl", "stop", unit)
	return err
}

// retire ends the store node and a server with server.keepStandby, which outlive the manager in its control group.
func retire(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	signal := "TERM"
	for range wait.Attempts(limited, wait.Every(time.Second/4)) {
		left := unitProcesses()
		if len(left) == 0 {
			break
		}
		_, _ = run(ctx, "sh", append([]string{"-c", `kill -s "$0" "$@"`, signal}, left...)...) // a process may have exited
		signal = "INT"
	}
	if left := unitProcesses(); len(left) > 0 {
		return fmt.Errorf("the processes %s of %s do not exit", strings.Join(left, ", "), unit)
	}
	if !exists(member.DefaultFile) {
		return nil
	}
	return rename(member.DefaultFile, member.DefaultFile+".removed")
}

func unitProcesses() (ids []string) {
	groups, _ := filepath.Glob("/proc/[0-9]*/cgroup") // the pattern is valid
	for _, path := range groups {
		text, _ := os.ReadFile(path) // the process may have exited
		if strings.Contains(string(text), "/"+unit+".service\n") {
			ids = append(ids, filepath.Base(filepath.Dir(path)))
		}
	}
	return ids
}

// erase deletes directories, except for mount points, which it leaves empty.
func erase(dirs []string) error {
	for _, dir := range dirs {
		if !filepath.IsAbs(dir) || filepath.Dir(dir) == dir {
			return fmt.Errorf("cannot delete %q: want an absolute path below /", dir)
		}
		if pid := numberAfter(filepath.Join(dir, "postmaster.pid"), ""); pid != 0 && isSameFile(fmt.Sprintf("/proc/%d/cwd", pid), dir) {
			return fmt.Errorf("cannot delete %s, because process %d runs a server there", dir, pid)
		}
	}
	for _, dir := range dirs {
		if err := os.RemoveAll(dir); err != nil && !isEmpty(dir) {
			return err
		}
	}
	return nil
}

// uninstall leaves the files of a package to its manager. The record goes last, so that a run can be repeated.
func uninstall(ctx context.Context, programs string, all bool) error {
	paths := []string{kernelFile, limitsFile, dropInFile, noClusterFile}
	if text, _ := os.ReadFile(defaultsFile); strings.HasPrefix(string(text), heading) { // it may be missing
		paths = append(paths, defaultsFile)
	}
	_, notInDpkg := run(ctx, "dpkg", "-S", agent.ProgramPath)
	_, notInRPM := run(ctx, "rpm", "-qf", agent.ProgramPath)
	if notInDpkg != nil && notInRPM != nil {
		for path := range packaged() {
			paths = append(paths, path)
		}
		paths = append(paths, agent.ProgramPath)
	}
	for _, path := range paths {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	for _, dir := range []string{filepath.Dir(dropInFile), "/usr/share/gausskit"} {
		_ = os.Remove(dir) // it may have the administrator's files
	}
	var dirs []string
	if programs != "" {
		dirs = append(dirs, programs)
	}
	if all {
		dirs = append(dirs, configDir)
	}
	if _, err := run(ctx, "systemctl", "daemon-reload"); err != nil {
		return err
	}
	return erase(dirs)
}
