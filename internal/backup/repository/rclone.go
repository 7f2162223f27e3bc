// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/host/command"
)

// rclone reads and writes one cluster's part of a bucket. Paths are relative to [Setup.Home]. The program gets
// its options as variables, so that it needs no file, and credentials stay out of its arguments.
type rclone struct{ Setup }

func (r rclone) variables() (env []string) {
	endpoint := net.JoinHostPort(r.S3.endpoint(), cmp.Or(r.S3.Port, "443"))
	options := map[string]string{
		"CONFIG": "/dev/null", "CA_CERT": r.S3.CA, "USE_SERVER_MODTIME": "true",
		"S3_PROVIDER": "Other", "S3_ENDPOINT": "https://" + strings.TrimSuffix(endpoint, ":443"), "S3_REGION": r.S3.region(),
		"S3_ACCESS_KEY_ID": r.S3.AccessKey, "S3_SECRET_ACCESS_KEY": r.S3.SecretKey, "S3_FORCE_PATH_STYLE": strconv.FormatBool(r.S3.PathStyle),
		"S3_NO_CHECK_BUCKET": "true", // it would create a missing bucket
		// The server checks each upload against its Content-MD5. The ETag of an encrypted object need not be that sum.
		"S3_NO_HEAD": "true", "IGNORE_CHECKSUM": "true", "SIZE_ONLY": "true",
		// An interrupted upload in several parts would leave them in the bucket, where no listing shows them.
		"S3_UPLOAD_CUTOFF": "4G", "MULTI_THREAD_STREAMS": "0",
	}
	for name, value := range map[string]string{"TRANSFERS": "8", "CONTIMEOUT": "10s", "TIMEOUT": "1m", "LOW_LEVEL_RETRIES": "4"} {
		if !slices.ContainsFunc(r.Env, func(v string) bool { return strings.HasPrefix(v, "RCLONE_"+name+"=") }) {
			options[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if options[name] != "" {
			env = append(env, "RCLONE_"+name+"="+options[name])
		}
	}
	return env
}

// object returns rclone's name for a path.
func (r rclone) object(parts ...string) string {
	return ":s3:" + r.Location.Bucket + path.Join(r.Home().Path, path.Join(parts...))
}

// directory is like object. The final slash saves the request with which rclone looks for an object of that name.
func (r rclone) directory(parts ...string) string { return r.object(parts...) + "/" }

func (r rclone) command(args ...string) command.Cmd {
	return command.Cmd{Path: r.Rclone, Args: args, Env: append(r.variables(), "TZ=UTC", "LD_LIBRARY_PATH=")}
}

func (r rclone) brief(args ...string) command.Cmd {
	return r.command(append(args, strings.Fields(archiver.BriefRequests)...)...)
}

// rcloneFunction returns the shell function "rclone".
func (s Setup) rcloneFunction() string {
	return "rclone() { LD_LIBRARY_PATH= " + quote.Shell(s.Rclone) + ` "$@"; }` + "\n"
}

// put stores a small object. It goes through a file without a name, so a killed script leaves nothing.
//
// rclone's rcat cannot replace that. From 1.67 on, it sends no Content-MD5 with IGNORE_CHECKSUM. Without that variable, 1.60
// deletes an object whose ETag is not its sum.
func (r rclone) put(ctx context.Context, name, text string) error {
	const script = `part=$(mktemp "$0/upload.XXXXXXXX"); exec 3>"$part" 4<"$part"; rm "$part"; cat >&3; exec "$@"`
	cmd := r.brief("-ec", script, r.RunDir, r.Rclone, "copyto", "--copy-links", "--no-check-dest", "/dev/fd/4", r.object(name))
	cmd.Path = "/bin/sh"
	cmd.Stdin = []byte(text)
	_, err := r.run(ctx, shortTimeout, cmd)
	return err
}

// names lists one directory. A missing directory is empty.
func (r rclone) names(ctx context.Context, dir string) (names []string, err error) {
	out, err := r.run(ctx, shortTimeout, r.brief("lsf", r.directory(dir)))
	for line := range strings.Lines(string(out)) {
		names = append(names, strings.TrimRight(line, "/\n"))
	}
	return names, err
}

// entries returns the objects below a directory, by their paths in that directory.
func (r rclone) entries(ctx context.Context, dir string) (map[string]entry, error) {
	out, err := r.run(ctx, longTimeout, r.command("lsf", "--recursive", "--files-only", "--format=tsp", "--separator=;", r.directory(dir)))
	if err != nil {
		return nil, err
	}
	return parseListing(string(out))
}

// parseListing reads lines of the form TIME;SIZE;PATH.
func parseListing(text string) (map[string]entry, error) {
	entries := map[string]entry{}
	for line := range strings.Lines(text) {
		date, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ";")
		bytes, name, _ := strings.Cut(rest, ";")
		at, terr := time.Parse(time.DateTime, date)
		size, serr := strconv.ParseInt(bytes, 10, 64)
		if err := cmp.Or(terr, serr); err != nil {
			return nil, fmt.Errorf("cannot parse the output of rclone lsf: %w", err)
		}
		entries[name] = entry{Time: at.Unix(), Size: size}
	}
	return entries, nil
}

// removeAll deletes the objects below a directory. The command purge would also delete their earlier versions.
func (r rclone) removeAll(ctx context.Context, dir string, filters ...string) error {
	return r.transfer(ctx, r.command(append([]string{"delete", r.directory(dir)}, filters...)...))
}

// remove deletes some objects below a directory, if they exist.
func (r rclone) remove(ctx context.Context, dir string, names []string) error {
	if len(names) == 0 {
		return nil
	}
	return r.transfer(ctx, only(names, r.command("delete", r.directory(dir))))
}

// only restricts a command to some paths.
func only(names []string, cmd command.Cmd) command.Cmd {
	cmd.Args = append(cmd.Args, "--files-from-raw=-")
	cmd.Stdin = []byte(strings.Join(names, "\n") + "\n")
	return cmd
}

// transfer runs a command that visits many objects. If the bucket fails, rclone would retry every one of them for hours.
func (r rclone) transfer(ctx context.Context, cmd command.Cmd) error {
	const tolerated = 20
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	failures := 0
	cmd.Progress = func(line string) bool {
		if !strings.Contains(line, " ERROR : ") {
			return false
		}
		failures++
		if failures > tolerated {
			stop(errors.New(explain(line)))
		}
		return false
	}
	_, err := r.run(ctx, transferTimeout, cmd)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// transferTimeout is only a last resort, because backup.limit applies to an upload.
const transferTimeout = 7 * day

var (
	rcloneLogEntry = regexp.MustCompile(`(?m)^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d ([A-Z]+ *: )?`) // read-only
	// rcloneDetail matches what is long, or differs in each attempt.
	rcloneDetail = regexp.MustCompile(`RequestID: [^,]*, HostID: [^,]*, |, request id: .*|[A-Z][a-z]+ "https://[^"]*": |StatusCode: 0, |` +
		`operation error S3: |exceeded maximum number of attempts, \d+, |https response error | with \d+ errors: last error was`) // read-only
)

// lastRcloneError reduces the log of rclone to its last entry, which is the summary. It returns any other text unchanged.
func lastRcloneError(output string) string {
	entries := rcloneLogEntry.Split(output, -1)
	if len(entries) < 2 {
		return output
	}
	return rcloneDetail.ReplaceAllString(entries[len(entries)-1], "")
}
