// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/privilege"
	"github.com/gausskit/gausskit/internal/host/smallfile"
)

// The files that adapt the system to a member.
const (
	kernelFile    = "/etc/sysctl.d/90-gausskit.conf"
	limitsFile    = "/etc/security/limits.d/90-gausskit.conf"
	dropInFile    = "/etc/systemd/system/" + unit + ".service.d/20-apply.conf"
	defaultsFile  = "/etc/default/" + unit
	noClusterFile = "/etc/postgresql-common/createcluster.d/gausskit.conf"
	heading       = "# Written by gausskit apply.\n"
)

func prepare(ctx context.Context, n agent.Needs) error {
	if err := createUser(ctx, n); err != nil {
		return err
	}
	var mounts []string
	for _, dir := range slices.Concat(n.State, n.Tablespaces) {
		mounts = append(mounts, strconv.Quote(strings.ReplaceAll(dir, "%", "%%")))
	}
	files := map[string]string{dropInFile: fmt.Sprintf("[Unit]\nRequiresMountsFor=%s\n\n[Service]\nUser=%s\n", strings.Join(mounts, " "), n.User)}
	if !exists(defaultsFile) {
		files[defaultsFile] = "# Set it to off if server.copy, setup.restore or gs_ctl build need sudo.\nGAUSSKIT_CONFINE_COPY=on\n"
	}
	if !n.Witness { // for the user's own sessions; the unit has its limits
		files[limitsFile] = fmt.Sprintf("%[1]s - nofile 1000000\n%[1]s - nproc unlimited\n", n.User)
	}
	for path, text := range files {
		if err := writeFile(path, []byte(heading+text), 0o644); err != nil {
			return err
		}
	}
	if n.Witness {
		return nil
	}
	return raiseKernelLimits(n.Gauss)
}

// createUser creates a system user, whose shared memory logind does not remove.
func createUser(ctx context.Context, n agent.Needs) error {
	if _, err := user.Lookup(n.User); err == nil {
		return nil
	}
	group, account := []string{"--system"}, []string{"--system", "--create-home", "--shell", "/bin/bash", "--gid", n.User}
	if n.ID != 0 {
		account = append(account, "--uid", strconv.Itoa(n.ID))
	}
	if _, free := user.LookupGroupId(strconv.Itoa(n.ID)); free != nil {
		group = append(group, "--gid", strconv.Itoa(n.ID))
	}
	if _, err := user.LookupGroup(n.User); err != nil {
		if _, err := run(ctx, "groupadd", append(group, n.User)...); err != nil {
			return err
		}
	}
	if n.User == "postgres" { // where its package expects it
		account = append(account, "--home-dir", map[bool]string{true: "/var/lib/postgresql", false: "/var/lib/pgsql"}[exists("/etc/debian_version")])
	}
	_, err := run(ctx, "useradd", append(account, n.User)...)
	return err
}

// raiseKernelLimits sets the parameters now and for the next boot. It lowers none.
func raiseKernelLimits(gauss bool) error {
	type parameter struct {
		name  string
		least []uint64
	}
	wanted := []parameter{{"net.core.somaxconn", []uint64{4096}}}
	if gauss { // only openGauss uses System V semaphores and large segments
		wanted = append(wanted, parameter{"kernel.sem", []uint64{250, 6_400_000, 1000, 25_600}},
			parameter{"kernel.shmmax", []uint64{memory()}}, parameter{"kernel.shmall", []uint64{memory() / uint64(os.Getpagesize())}})
	}
	text := heading
	for _, p := range wanted {
		path := "/proc/sys/" + strings.ReplaceAll(p.name, ".", "/")
		present, _ := os.ReadFile(path) // the write reports the error
		old, values := strings.Fields(string(present)), make([]string, len(p.least))
		for i, least := range p.least {
			if i < len(old) {
				now, _ := strconv.ParseUint(old[i], 10, 64) // the kernel prints numbers
				least = max(least, now)
			}
			values[i] = strconv.FormatUint(least, 10)
		}
		text += p.name + " = " + strings.Join(values, " ") + "\n"
		if slices.Equal(old, values) {
			continue
		}
		if err := os.WriteFile(path, []byte(strings.Join(values, " ")), 0o644); err != nil {
			return fmt.Errorf("cannot set %s to %s: %w", p.name, strings.Join(values, " "), err)
		}
	}
	return writeFile(kernelFile, []byte(text), 0o644)
}

// packageManager returns the commands that look for and install the packages with the given programs.
func packageManager(tools []string) (check, install []string, err error) {
	for _, manager := range []string{"apt-get", "dnf", "yum", "zypper"} {
		if _, err := exec.LookPath(manager); err != nil {
			continue
		}
		packages := slices.Clone(tools)
		if i := slices.Index(packages, "postgres"); i >= 0 {
			packages[i] = cmp.Or(map[string]string{"apt-get": "postgresql"}[manager], "postgresql-server")
		}
		switch manager {
		case "apt-get":
			install = append([]string{manager, "-o", "DPkg::Lock::Timeout=300", "install", "-y", "--no-install-recommends"}, packages...)
			return append(slices.Clone(install), "--simulate"), install, nil
		case "zypper":
			return append([]string{manager, "-n", "search", "-x"}, packages...), append([]string{manager, "-n", "install"}, packages...), nil
		}
		return append([]string{manager, "-q", "list"}, packages...), append([]string{manager, "-y", "install"}, packages...), nil
	}
	return nil, nil, errors.New("the host has none of apt-get, dnf, yum and zypper")
}

func checkPackages(ctx context.Context, tools []string) error {
	check, _, err := packageManager(tools)
	if err == nil {
		_, err = run(ctx, check[0], check[1:]...)
	}
	return err
}

func installPackages(ctx context.Context, tools []string) error {
	_, install, err := packageManager(tools)
	if err != nil {
		return err
	}
	if install[0] == "apt-get" && slices.Contains(tools, "postgres") { // the package would start a server on the member's port
		if err := writeFile(noClusterFile, []byte(heading+"create_main_cluster = false\n"), 0o644); err != nil {
			return err
		}
	}
	_, err = run(ctx, install[0], install[1:]...)
	return err
}

func ownerOf(name string) (atomicfile.Owner, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return atomicfile.Owner{}, err
	}
	uid, _ := strconv.Atoi(u.Uid) // they are numbers on Linux
	gid, _ := strconv.Atoi(u.Gid)
	return atomicfile.Owner{UID: uid, GID: gid, Set: true}, nil
}

func provide(ctx context.Context, n agent.Needs) error {
	if tools := missingTools(n); len(tools) > 0 {
		if err := installPackages(ctx, tools); err != nil {
			return err
		}
	}
	owner, err := ownerOf(n.User)
	if err != nil {
		return err
	}
	dirs := slices.Clone(n.Tablespaces)
	if n.Repository != "" {
		dirs = append(dirs, n.Repository)
	}
	for _, dir := range n.State {
		if !n.New {
			break
		}
		// A member renames its directories, so it gets their parent, unless that has other content.
		parent := filepath.Dir(dir)
		if isEmpty(parent) && strings.Count(parent, "/") > 1 {
			dirs = append(dirs, parent)
		} else if info, err := os.Stat(parent); err != nil || atomicfile.OwnerOf(info).UID != owner.UID || exists(dir) {
			dirs = append(dirs, dir)
		}
	}
	for _, dir := range dirs {
		if err := giveDirectory(dir, owner); err != nil {
			return err
		}
	}
	if n.Repository == "" {
		return nil
	}
	return checkRepository(ctx, n)
}

// checkRepository tests that the server's user can write to the directory for backups.
func checkRepository(ctx context.Context, n agent.Needs) error {
	u, err := user.Lookup(n.User)
	if err != nil {
		return err
	}
	if !passesTest(ctx, u, `test -w "$0" -a -x "$0"`, n.Repository) {
		return fmt.Errorf("the user %s (ID %s) cannot write to the backup repository %s; it needs the same ID on all hosts", n.User, u.Uid, n.Repository)
	}
	return nil
}

// passesTest reports whether a shell command succeeds for a user, with a path as $0.
func passesTest(ctx context.Context, u *user.User, test, path string) bool {
	as, err := command.AsUser(u)
	if err == nil {
		_, err = command.Cmd{Path: "/bin/sh", Args: []string{"-c", test, path}, User: as}.Run(ctx)
	}
	return err == nil
}

// isUnclaimed reports whether a directory is empty, belongs to root, and is not open to all users.
func isUnclaimed(dir string) bool {
	info, err := os.Stat(dir)
	return err == nil && !atomicfile.OwnerOf(info).Set && info.Mode()&0o002 == 0 && isEmpty(dir)
}

// giveDirectory creates a directory for a user, or hands over an empty one that only root can write.
// It follows no link of another user.
func giveDirectory(dir string, owner atomicfile.Owner) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return privilege.Pin(dir, func(pinned string) error {
		if !isUnclaimed(pinned) {
			return nil
		}
		if err := os.Chmod(pinned, 0o700); err != nil {
			return err
		}
		return os.Chown(pinned, owner.UID, owner.GID)
	})
}

// readPinned follows no link of another user.
func readPinned(path string) (content []byte, err error) {
	err = privilege.Pin(path, func(pinned string) error {
		content, err = smallfile.Read(pinned, 16<<20)
		return err
	})
	return content, err
}

// writeSecret gives a file the owner and mode that "gausskit init" does.
func writeSecret(path string, content []byte, n agent.Needs) error {
	owner, err := ownerOf(n.User)
	if err != nil {
		return err
	}
	dir, mode := filepath.Dir(path), fs.FileMode(0o600)
	if err = os.MkdirAll(dir, 0o755); err == nil && dir == keys.SecretsDir {
		err = giveDirectory(dir, owner)
	}
	if err != nil {
		return err
	}
	if path == configDir+"/cluster-ca.crt" && !n.Gauss { // gsql rejects a file that others can read
		mode, owner = 0o644, atomicfile.Owner{}
	}
	return privilege.Pin(dir, func(pinned string) error {
		return atomicfile.Write(filepath.Join(pinned, filepath.Base(path)), content, mode, owner)
	})
}
