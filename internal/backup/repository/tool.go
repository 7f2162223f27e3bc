// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Setup describes a repository, and the member that uses it.
type Setup struct {
	Gauss    bool // the database is openGauss
	Location Location
	S3       S3
	Cluster  string
	Days     int // the retention period
	Member   Claimant
	// Termless is true with DCF and shared storage, where openGauss chooses a primary without a new term_file.
	Termless bool

	Program         string // the absolute path of the tool
	Rclone          string // that of rclone, if NeedsRclone
	Staging         string // begins the paths of the temporary directories, if NeedsRclone
	BinDir          string // has the server's programs
	DataDir, RunDir string
	SocketDir       string
	Port            int
	Superuser       string
	User            *command.User // of the server; it runs everything that touches the repository
	Env             []string      // of the server

	Archiver archiver.Command // archives the WAL of openGauss; may be zero
	Storage  *dssdb.Storage   // nil unless the database is on shared storage
}

// Tool runs a backup program on one cluster's part of a repository.
type Tool interface {
	// List returns the archives with their complete backups, oldest first. The error of a single archive is in [Archive].Err.
	List(ctx context.Context) (Catalog, error)
	// ReadWAL adds the archived segments to an archive, and marks its abandoned and incomplete backups. It lists every file.
	ReadWAL(ctx context.Context, a *Archive) error
	// Reach says how far a restore of an archive gets. It lists only the WAL since the last backup.
	Reach(ctx context.Context, a Archive, seen *Listings) (Reach, error)
	// Backup backs up the local server, and copies the tool's output to out.
	Backup(ctx context.Context, archive string, full bool, note Note, out io.Writer) error
	// Restore returns the commands that restore a backup, as [ha.Restore].Choose does.
	Restore(ctx context.Context, archive, backup string) (run []string, walCommand string, env []string, err error)
	// Script returns the content of [Setup.ScriptFile]. It can contain credentials.
	Script() string

	Maintainer
}

// Maintainer creates, repairs and deletes the contents of a repository.
type Maintainer interface {
	// Create creates the archive for the local database.
	Create(ctx context.Context, archive string) error
	// SetOwners records [Archive].Owners, unless they are current. pgBackRest needs a backup for that.
	SetOwners(ctx context.Context, a Archive, owners []string) error
	// LostFiles returns the missing files without which the tool cannot use an archive that has backups.
	LostFiles(ctx context.Context, a Archive) ([]string, error)
	// Repair creates those files again for the local database.
	Repair(ctx context.Context, archive string, lost []string) error
	// Expire keeps a number of full backups, and deletes the earlier backups and their WAL.
	Expire(ctx context.Context, archive string, fulls int) error
	// DeleteBackup deletes a backup, and those that depend on it.
	DeleteBackup(ctx context.Context, archive, label string) error
	// Delete removes an archive, or what an interrupted call has left of it.
	Delete(ctx context.Context, archive string) error
	// Remnants returns the archives that may be left from an interrupted Delete, with only their Name and Written.
	Remnants(ctx context.Context, c Catalog) (Catalog, error)
}

// Tool returns the tool for the kind of database.
func (s Setup) Tool() Tool {
	switch {
	case s.NeedsRclone():
		return gaussBucket{s}
	case s.Gauss:
		return probackup{s}
	}
	return pgBackRest{s}
}

// NeedsRclone reports whether the tool cannot use the location by itself.
func (s Setup) NeedsRclone() bool { return s.Gauss && s.Location.Bucket != "" }

// readArchive lists the backups of one archive. A missing archive has none.
func readArchive(ctx context.Context, t Tool, name string) (Archive, error) {
	all, err := t.List(ctx)
	a, _ := all.Find(name)
	return a, cmp.Or(err, a.Err)
}

// withoutTimeouts returns the variable that exempts a tool's sessions from the cluster's timeouts. A backup waits for a
// checkpoint, and its session is then idle during the copy. The version is that of a [Note]; 0 selects what all servers have.
func withoutTimeouts(version int) string {
	options := "-c statement_timeout=0"
	for _, timeout := range []struct {
		name  string
		since int
	}{{"lock_timeout", 12}, {"idle_in_transaction_session_timeout", 12}, {"idle_session_timeout", 14}, {"transaction_timeout", 17}} {
		if timeout.since <= version && version < firstGaussVersion {
			options += " -c " + timeout.name + "=0"
		}
	}
	return "PGOPTIONS=" + options
}

// Home returns the cluster's part of the repository.
func (s Setup) Home() Location { return s.Location.Below(s.Cluster) }

// ScriptFile returns the path of the script with which the server uses the archive.
func (s Setup) ScriptFile() string {
	if s.Gauss {
		return filepath.Join(s.RunDir, "archive-wal.sh")
	}
	return filepath.Join(s.RunDir, "pgbackrest.sh") // pgBackRest checks that archive_command contains its name
}

// Parameters returns the server parameters that use the repository. They depend only on Gauss and RunDir. The
// commands name the file with the restore ID, which tells a restored database that they follow it to its own archive.
func (s Setup) Parameters() map[string]string {
	script := strings.ReplaceAll(s.ScriptFile(), "%", "%%")
	if s.Gauss { // it runs the command without a shell
		return map[string]string{"archive_mode": "on", "archive_command": "/bin/sh " + script + " %p %f " + restore.IDFile}
	}
	// An exit code above 125, as for a missing program, would stop a standby.
	run := "FOLLOWS=" + restore.IDFile + " /bin/sh " + quote.Shell(script)
	return map[string]string{"archive_mode": "on", "archive_command": run + ` archive-push "%p"`, "restore_command": run + ` archive-get %f "%p" || exit 1`}
}

var archiveName = regexp.MustCompile(`^\d+(-\d{8}-\d{6})?$`) // read-only

// Archive returns the name of the local database's archive, as the script computes it: the system identifier. openGauss
// keeps that in a restore, so there the restore ID is appended.
func (s Setup) Archive() (string, error) {
	system := restore.Records{DataDir: s.DataDir}.SystemID()
	if system == 0 {
		return "", fmt.Errorf("cannot read the system identifier of the database in %s", s.DataDir)
	}
	name := strconv.FormatUint(system, 10)
	if !s.Gauss {
		return name, nil
	}
	id, err := restore.ReadID(s.DataDir)
	return strings.TrimSuffix(name+"-"+string(id), "-"), err
}

// ArchiveError returns why the last archive command has failed, or nil.
func (s Setup) ArchiveError() error {
	text, _ := os.ReadFile(filepath.Join(s.RunDir, archiver.ErrorFile)) // usually absent
	if cause := explain(string(text)); cause != "" {
		return errors.New("cannot archive WAL: " + cause)
	}
	return nil
}

// Timeouts of the commands that read or write a few files, and of those that visit all files of an archive.
const shortTimeout, longTimeout = 2 * time.Minute, 6 * time.Hour

// run runs a program as the server's user, and returns its standard output.
func (s Setup) run(ctx context.Context, timeout time.Duration, cmd command.Cmd) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	cmd.User, cmd.Env = s.User, slices.Concat(s.Env, cmd.Env)
	out, err := cmd.Run(ctx)
	if _, exited := errors.AsType[*command.ExitError](err); exited {
		return nil, errors.New(cmp.Or(explain(string(out.Stderr)), err.Error()))
	}
	return out.Stdout, err
}

// stream is like run for a program whose output the user sees.
func (s Setup) stream(ctx context.Context, out io.Writer, cmd command.Cmd) error {
	var output strings.Builder
	cmd.User = s.User
	cmd.Env = slices.Concat(s.Env, cmd.Env)
	cmd.Output = io.MultiWriter(out, &output)
	_, err := cmd.Run(ctx)
	if _, exited := errors.AsType[*command.ExitError](err); exited && strings.Contains(output.String(), "ERROR: ") {
		return errors.New(explain(output.String()))
	}
	return err
}

func (s Setup) shell(ctx context.Context, timeout time.Duration, script string, args ...string) ([]byte, error) {
	return s.run(ctx, timeout, command.Cmd{Path: "/bin/sh", Args: append([]string{"-ec", script, "sh"}, args...)})
}

// checkDirectory fails if the repository's directory is missing. The tools would create it, also below an empty mount point.
func (s Setup) checkDirectory(ctx context.Context) error {
	if s.Location.Bucket != "" {
		return nil
	}
	_, err := s.shell(ctx, shortTimeout, `cd "$1" 2>/dev/null || { echo "$2" >&2; exit 1; }`, s.Location.Path,
		"the directory is missing or inaccessible; mount or create it on every host, for the server's user")
	return err
}

var (
	s3Code     = regexp.MustCompile(`<Code>([\w.]+)</Code>`)              // read-only
	errorLabel = regexp.MustCompile(`^(\[\w+\]:? |raised from [^:]*: )+`) // read-only
)

// explain reduces a tool's output to its first error, preceded by the usual cause.
func explain(output string) string {
	output = lastRcloneError(output)
	if _, rest, found := strings.Cut(output, "ERROR: "); found {
		output = rest
	}
	text, _, _ := strings.Cut(output, "***") // the dump of an HTTP request
	text, _, _ = strings.Cut(text, "HINT: ")
	text = errorLabel.ReplaceAllString(strings.TrimSuffix(strings.Join(strings.Fields(text), " "), ":"), "")
	if m := s3Code.FindStringSubmatch(output); m != nil {
		text += ", " + m[1]
	}
	for _, known := range [][]string{
		{"the repository is full", "No space left", "quota exceeded", "QuotaExceeded", "StorageFull", "failed with 507", "[507]", "StatusCode: 507", "status code: 507"},
		{"pgBackRest is too old for this PostgreSQL; upgrade it on every host", "unexpected control version", "unexpected WAL magic"},
		{"this host's clock is wrong", "RequestTimeTooSkewed"},
		{"the last backup is dated in the future; check the clocks of all hosts", "is not later than latest backup label"},
		{"the bucket is in another region; set s3.region", "AuthorizationHeaderMalformed", "failed with 301"},
		{"the credentials are wrong, or lack a permission; check s3.accessKey and s3.secretKey", "failed with 403", "failed with 401",
			"AuthorizationQueryParametersError", "StatusCode: 403", "status code: 403", "StatusCode: 401", "status code: 401"},
		{"the bucket does not exist", "NoSuchBucket", "directory not found"},
		{"the S3 server reports an error, and may be full", "failed with 500", "[500]", "StatusCode: 500", "status code: 500"},
		{"the server's certificate is not accepted; check s3.ca and s3.endpoint", "verify certificate", "in certificate", "CA certificate", "x509: "},
		{"the repository is unreachable", "unable to get address", "timeout connecting", "waiting for read from", "] Connection refused", "No route to host", "is unreachable",
			"dial tcp", "i/o timeout", "timeout awaiting response", "TLS handshake timeout"},
	} {
		if slices.ContainsFunc(known[1:], func(sign string) bool { return strings.Contains(text, sign) }) {
			return fmt.Sprintf("%s (%.300s)", known[0], text)
		}
	}
	return fmt.Sprintf("%.400s", text)
}
