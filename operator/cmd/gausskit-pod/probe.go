// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/gausskit/gausskit/operator/internal/podfs"
	"github.com/gausskit/gausskit/operator/internal/repository"
)

// probe inspects a database image and the backup volumes before any member uses them. The operator
// reads the result from the container's termination message.
func probe(ctx context.Context, o options) error {
	found, err := inspect(ctx, o)
	if err != nil {
		const limit = 1000 // a termination message has at most 4 KiB, shared among the containers
		found.Problem = fmt.Sprintf("%.*s", limit, err.Error())
	}
	text, err := json.Marshal(found)
	if err != nil {
		return err
	}
	return os.WriteFile("/dev/termination-log", text, 0o644)
}

func inspect(ctx context.Context, o options) (found podfs.Probe, err error) {
	if found.Major, err = majorVersion(ctx, o); err != nil {
		return found, err
	}
	for _, program := range []string{"/bin/sh", "tar"} {
		if _, err := exec.LookPath(program); err != nil {
			return found, fmt.Errorf("the image has no program %s", program)
		}
	}
	if out, err := exec.CommandContext(ctx, "getconf", "GNU_LIBC_VERSION").Output(); err == nil { // other C libraries have no collations
		found.Libc = strings.TrimSpace(string(out))
	}
	if err := checkLibraries(ctx, o.libraries); err != nil {
		return found, err
	}
	if o.source != "" {
		backups, err := repository.All(o.source)
		if err == nil {
			_, err = repository.Choose(backups, o.time)
		}
		if err != nil {
			return found, fmt.Errorf("cannot restore cluster %s: %w", filepath.Base(o.source), err)
		}
	}
	if err := checkBackupTool(ctx, o); err != nil {
		return found, err
	}
	if o.directory != "" {
		if err := os.MkdirAll(o.directory, 0o770); err != nil { // the root file system is read-only
			return found, fmt.Errorf("backupRepository.location must be on a writable volume that templates.pod mounts: %w", err)
		}
	}
	if o.member != "" {
		found.LastBackup, err = lastInRepository(ctx, o.member)
		return found, err
	}
	if o.repository == "" {
		return found, nil
	}
	if err := tryArchive(o.repository); err != nil {
		return found, fmt.Errorf("the backup volume must be writable for user %d, and support hard links: %w", os.Getuid(), err)
	}
	backups, err := repository.All(o.repository)
	if len(backups) > 0 {
		found.LastBackup = backups[len(backups)-1].End
	}
	return found, err
}

func checkBackupTool(ctx context.Context, o options) error {
	check := "command -v pgbackrest"
	programs := "pgbackrest"
	file := "postgres"
	if o.isOpenGauss() {
		check = `test -x "$GAUSSHOME/bin/gs_probackup"; command -v gzip; command -v cmp; find / -maxdepth 0 -printf ''`
		programs, file = "gs_probackup, gzip, cmp and GNU find", "opengauss"
	}
	if o.backupTool && exec.CommandContext(ctx, "/bin/sh", "-ec", check).Run() != nil {
		return fmt.Errorf("a backup repository needs an image with %s, such as one from operator/%s.Containerfile", programs, file)
	}
	return nil
}

// lastInRepository returns when the newest backup in a member file's repository ended, or zero if there is none.
func lastInRepository(ctx context.Context, memberFile string) (last time.Time, err error) {
	name := filepath.Join(podfs.Tools, "member.json")
	if err := os.WriteFile(name, []byte(memberFile), 0o600); err != nil {
		return last, err
	}
	cmd := exec.CommandContext(ctx, podfs.Gausskit, "backup", "list", "-o", "json")
	cmd.Env = append(os.Environ(), "GAUSSKIT_CONFIG="+name)
	text, err := output(cmd)
	if err != nil {
		return last, fmt.Errorf("cannot list the backups: %w %s", err, text)
	}
	var list struct {
		Archives []struct {
			Backups []struct{ Finished time.Time }
		}
	}
	err = json.Unmarshal(text, &list)
	for _, a := range list.Archives {
		for _, b := range a.Backups {
			if b.Finished.After(last) {
				last = b.Finished
			}
		}
	}
	return last, err
}

func tryArchive(dir string) error {
	scratch := filepath.Join(dir, ".probe")
	return errors.Join(repository.Database(scratch).Archive("/etc/passwd", "file", repository.NoTerm), os.RemoveAll(scratch))
}

func majorVersion(ctx context.Context, o options) (string, error) {
	server, pattern := exec.CommandContext(ctx, "postgres", "--version"), `\(PostgreSQL\) (\d+)`
	if o.isOpenGauss() {
		home := os.Getenv("GAUSSHOME")
		if home == "" {
			return "", errors.New("the image does not set GAUSSHOME")
		}
		server, pattern = exec.CommandContext(ctx, filepath.Join(home, "bin", "gaussdb"), "--version"), `\(openGauss\S* (\d+\.\d+)`
		server.Env = append(os.Environ(), "LD_LIBRARY_PATH="+filepath.Join(home, "lib"))
	} else if _, err := postgresDir(); err != nil {
		return "", err
	}
	out, err := server.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("cannot run %s: %w: %s", server, err, out)
	}
	version := regexp.MustCompile(pattern).FindSubmatch(out)
	if version == nil {
		return "", fmt.Errorf("%s printed %q, which is not a version of %s", server, out, o.engine)
	}
	return string(version[1]), nil
}
