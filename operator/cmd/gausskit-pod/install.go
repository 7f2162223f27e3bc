// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// install runs in the operator's image. It provides what the database image lacks: gausskit, this
// program, and a name for the Pod's user ID.
func install(_ context.Context, o options) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	user := "postgres"
	if o.isOpenGauss() {
		user = "omm"
	}
	passwd := fmt.Sprintf("root:x:0:0::/root:/bin/sh\n%s:x:%d:%d::/tmp:/bin/sh\n", user, os.Getuid(), os.Getgid())
	if err := copyFile(self, podfs.Helper, 0o755); err != nil {
		return err
	}
	if err := copyFile(filepath.Join(filepath.Dir(self), "gausskit"), podfs.Gausskit, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(podfs.Passwd, []byte(passwd), 0o644); err != nil {
		return err
	}
	return copyFile("/etc/hosts", podfs.Hosts, 0o644)
}

// listPeers replaces the members' lines of a hosts file. It writes in place, because the file is a mount point.
func listPeers(path string, peers []podfs.Peer) error {
	const marker = "# the members of this cluster\n"
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text, _, _ = bytes.Cut(text, []byte(marker))
	text = append(text, marker...)
	for _, p := range peers {
		if p.PodIP != "" {
			text = fmt.Appendf(text, "%s\t%s-pod\n", p.PodIP, p.Name)
		}
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err := file.Write(text); err != nil {
		return errors.Join(err, file.Close())
	}
	return errors.Join(file.Truncate(int64(len(text))), file.Close())
}

// keepPrograms runs in the old image before an upgrade. PostgreSQL finds its files relative to
// its programs, so the copy keeps the directories' paths.
func keepPrograms(ctx context.Context, o options) error {
	if err := os.RemoveAll(podfs.Previous); err != nil { // the init container may run again
		return err
	}
	if o.isOpenGauss() {
		return copyTree(os.Getenv("GAUSSHOME"), podfs.Previous)
	}
	bin, err := postgresDir()
	if err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, filepath.Join(bin, "pg_config"), "--sharedir", "--pkglibdir").Output()
	if err != nil {
		return fmt.Errorf("the old image needs %s/pg_config: %w", bin, err)
	}
	for _, dir := range append(strings.Split(strings.TrimSpace(string(out)), "\n"), bin) {
		if err := copyTree(dir, filepath.Join(podfs.Previous, "root", dir)); err != nil {
			return fmt.Errorf("copy the old programs: %w", err)
		}
	}
	return os.Symlink(filepath.Join("root", bin), filepath.Join(podfs.Previous, "bin"))
}

// postgresDir returns the directory of PostgreSQL's programs.
func postgresDir() (string, error) {
	path, err := exec.LookPath("postgres")
	if err != nil {
		return "", errors.New("the image has no program postgres in its PATH")
	}
	path, err = filepath.EvalSymlinks(path)
	return filepath.Dir(path), err
}

// runMember completes the environment, and replaces this process with "gausskit member".
func runMember(ctx context.Context, o options) error {
	if err := awaitOwnFiles(ctx); err != nil {
		return err
	}
	if o.isOpenGauss() {
		for _, name := range []string{podfs.Certificate, podfs.Key, podfs.Authority} {
			if err := copyFile(filepath.Join(podfs.Config, name), filepath.Join(podfs.PrivateTLS, name), 0o600); err != nil {
				return err
			}
		}
		// Kubernetes cannot put an IPv6 address into brackets.
		if err := os.Setenv("GAUSSKIT_ADDRESS", net.JoinHostPort(os.Getenv("POD_IP"), strconv.Itoa(podfs.DatabasePort))); err != nil {
			return err
		}
	}
	previous := filepath.Join(podfs.Previous, "bin")
	if _, err := os.Stat(previous); err == nil && o.isOpenGauss() {
		if err := os.Setenv("GAUSSKIT_UPGRADE_PROGRAMS", os.Getenv("GAUSSHOME")); err != nil {
			return err
		}
		if err := os.Setenv("GAUSSHOME", podfs.Previous); err != nil {
			return err
		}
	} else if err == nil {
		if out, err := exec.CommandContext(ctx, filepath.Join(previous, "postgres"), "--version").CombinedOutput(); err != nil {
			return fmt.Errorf("the old programs do not run in the new image; choose one of the same distribution: %w: %s", err, out)
		}
		// The member chooses the programs that match its data.
		if err := os.Setenv("PATH", os.Getenv("PATH")+":"+previous); err != nil {
			return err
		}
	}
	if !o.isOpenGauss() {
		if err := moveWAL(podfs.DataDir, podfs.WALVolume, podfs.WALProblemFile); err != nil {
			return fmt.Errorf("move the WAL to its volume: %w", err)
		}
		watcher := exec.Command(podfs.Helper, "watch") // it ends with the container
		watcher.Stderr = os.Stderr
		if err := watcher.Start(); err != nil {
			return err
		}
	}
	return syscall.Exec(podfs.Gausskit, []string{"gausskit", "member", "--supervise"}, os.Environ())
}

// watch runs beside a PostgreSQL member.
func watch(ctx context.Context, o options) error {
	var guarding sync.WaitGroup
	defer guarding.Wait()
	guarding.Go(func() { guardMemory(ctx) })
	return watchLibraries(ctx, o)
}

// awaitOwnFiles keeps a Pod in a restored namespace from starting with its original's addresses and repository.
func awaitOwnFiles(ctx context.Context) error {
	for logged := false; ctx.Err() == nil; logged = true {
		written, err := os.ReadFile(filepath.Join(podfs.Config, podfs.Namespace))
		if own := os.Getenv("POD_NAMESPACE"); err != nil || own == "" || own == string(written) { // an earlier release provides neither
			return nil
		}
		if !logged {
			fmt.Fprintf(os.Stderr, "the member files belong to the namespace %s; waiting for the operator to replace them\n", written)
		}
		time.Sleep(time.Second)
	}
	return ctx.Err()
}

// copyTree copies a directory. It keeps links that stay in their directory, and follows the others.
func copyTree(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	for _, e := range entries {
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		link, _ := os.Readlink(source) // empty if it is not a link
		info, err := os.Stat(source)
		switch {
		case errors.Is(err, fs.ErrNotExist): // a broken link
			continue
		case err != nil:
		case link != "" && link == filepath.Base(link):
			if err = os.Symlink(link, target); errors.Is(err, fs.ErrExist) { // the directories can overlap
				err = nil
			}
		case info.IsDir():
			err = copyTree(source, target)
		default:
			err = copyFile(source, target, info.Mode().Perm()|0o200)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func copyFile(from, to string, mode fs.FileMode) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
