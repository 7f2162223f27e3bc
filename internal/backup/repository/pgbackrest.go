// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// pgBackRest gets its options as variables, so that a command needs no file, and credentials stay out of its arguments.
type pgBackRest struct{ Setup }

const optionPrefix = "PGBACKREST_"

// userSets reports whether the server's environment has an option.
func (p pgBackRest) userSets(name string) bool {
	return slices.ContainsFunc(p.Env, func(v string) bool { return strings.HasPrefix(v, optionPrefix+name+"=") })
}

// variables returns the options that all commands share. A command ignores those that it does not know.
func (p pgBackRest) variables() (env []string) {
	options := map[string]string{
		"REPO1_TYPE": "posix", "REPO1_PATH": p.Home().Path, "REPO1_RETENTION_FULL_TYPE": "time", "EXPIRE_AUTO": "n",
		"PG1_SOCKET_PATH": p.SocketDir, "PG1_PORT": strconv.Itoa(p.Port), "PG1_USER": p.Superuser,
		"LOCK_PATH": filepath.Join(p.RunDir, "pgbackrest"), "SPOOL_PATH": filepath.Join(p.RunDir, "pgbackrest"),
		"LOG_LEVEL_FILE": "off", "LOG_LEVEL_CONSOLE": "off", "LOG_LEVEL_STDERR": "warn",
	}
	if p.Days > 0 {
		options["REPO1_RETENTION_FULL"] = strconv.Itoa(p.Days)
	}
	if s3 := p.S3; p.Location.Bucket != "" {
		maps.Copy(options, map[string]string{
			"REPO1_TYPE": "s3", "REPO1_S3_BUCKET": p.Location.Bucket, "REPO1_S3_REGION": s3.region(), "REPO1_S3_ENDPOINT": s3.endpoint(),
			"REPO1_STORAGE_PORT": s3.Port, "REPO1_STORAGE_CA_FILE": s3.CA, "REPO1_S3_KEY": s3.AccessKey, "REPO1_S3_KEY_SECRET": s3.SecretKey,
		})
		if s3.PathStyle {
			options["REPO1_S3_URI_STYLE"] = "path"
		}
	}
	for name, value := range map[string]string{"COMPRESS_TYPE": "zst", "PROCESS_MAX": "2", "START_FAST": "y", "REPO1_BUNDLE": "y"} {
		if !p.userSets(name) {
			options[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if options[name] != "" {
			env = append(env, optionPrefix+name+"="+options[name])
		}
	}
	return env
}

func (p pgBackRest) command(args ...string) command.Cmd {
	return command.Cmd{
		Path: p.Program,
		Args: append([]string{"--no-config"}, args...),
		Env:  append(p.variables(), "PGBACKREST_PG1_PATH="+filepath.Clean(p.DataDir)),
	}
}

// briefIO makes a small request fail within seconds. By default, the tool retries for minutes.
const briefIO = "--io-timeout=5"

// checkServer fails if the S3 server accepts no connection, which the tool retries silently even with briefIO.
func (p pgBackRest) checkServer(ctx context.Context) error {
	if p.Location.Bucket == "" || p.userSets("REPO1_STORAGE_HOST") || p.userSets("REPO1_STORAGE_PORT") {
		return nil
	}
	host := p.S3.endpoint()
	if !p.S3.PathStyle {
		host = p.Location.Bucket + "." + host
	}
	dialer := net.Dialer{Timeout: 10 * time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, cmp.Or(p.S3.Port, "443")))
	if _, unknown := errors.AsType[*net.DNSError](err); unknown { // the tool's resolver has more sources
		return nil
	} else if err != nil {
		return fmt.Errorf("the repository is unreachable (%w)", err)
	}
	return conn.Close()
}

func (p pgBackRest) List(ctx context.Context) (Catalog, error) {
	if err := cmp.Or(p.checkDirectory(ctx), p.checkServer(ctx)); err != nil {
		return nil, err
	}
	out, err := p.run(ctx, shortTimeout, p.command(briefIO, "--output=json", "info"))
	if err != nil {
		return nil, err
	}
	return parseInfo(out)
}

// stanzaInfo is an element of the output of "pgbackrest info".
type stanzaInfo struct {
	Name    string
	Archive []struct{ ID string }
	Repo    []struct {
		Status struct {
			Code    int
			Message string
		}
	}
	Backup []struct {
		Label, Type, Prior string
		Error              bool
		Annotation         map[string]string
		Archive            struct{ Stop string }
		Info               struct {
			Size       int64
			Repository struct{ Delta int64 }
		}
		LSN       struct{ Start, Stop ha.LSN }
		Timestamp struct{ Start, Stop int64 }
	}
}

// parseInfo reads the output of "pgbackrest info", which reports errors in a status and not in its exit code.
func parseInfo(text []byte) (all Catalog, err error) {
	const missingPath, missingData, otherError = 1, 3, 99
	const wholeRepository = "[invalid]" // the name under which the tool reports that it cannot list the stanzas
	var stanzas []stanzaInfo
	if err := json.Unmarshal(text, &stanzas); err != nil {
		return nil, fmt.Errorf("cannot parse the output of pgbackrest info: %w", err)
	}
	for _, s := range stanzas {
		a, exists := Archive{Name: s.Name}, archiveName.MatchString(s.Name)
		var failure error
		for _, r := range s.Repo {
			if r.Status.Code == otherError {
				failure = errors.New(explain(r.Status.Message))
			}
			exists = exists && r.Status.Code != missingPath && r.Status.Code != missingData
		}
		if failure != nil && s.Name == wholeRepository {
			return nil, failure
		}
		for _, b := range s.Backup {
			a.Backups = append(a.Backups, Backup{Label: b.Label, Full: b.Type == "full", Size: b.Info.Size, Note: parseNote(b.Annotation[annotation]),
				Start: time.Unix(b.Timestamp.Start, 0), End: time.Unix(b.Timestamp.Stop+1, 0), EndLSN: b.LSN.Stop, EndSegment: b.Archive.Stop,
				Damaged: b.Error, StartLSN: b.LSN.Start, parent: b.Prior, stored: b.Info.Repository.Delta, owners: b.Annotation[ownersAnnotation]})
			if owners := b.Annotation[ownersAnnotation]; owners != "" {
				a.Owners = strings.Split(owners, ",")
			}
		}
		for _, wal := range s.Archive {
			a.walID = wal.ID
		}
		if failure != nil {
			a = unreadable(s.Name, failure)
		}
		if exists {
			all = append(all, a)
		}
	}
	return all.sorted(byLabel), nil // unlike the dates, the labels always increase
}

// entry is an element of the output of "pgbackrest repo-ls".
type entry struct {
	Type       string
	Time, Size int64
}

// entries returns the files below a directory of the repository, by their paths in that directory.
func (p pgBackRest) entries(ctx context.Context, dir string) (map[string]entry, error) {
	out, err := p.run(ctx, longTimeout, p.command("--recurse", "--output=json", "repo-ls", dir))
	if err != nil {
		return nil, err
	}
	var entries map[string]entry
	if err := json.Unmarshal(out, &entries); err != nil {
		return nil, fmt.Errorf("cannot parse the output of pgbackrest repo-ls: %w", err)
	}
	maps.DeleteFunc(entries, func(_ string, e entry) bool { return e.Type != "file" })
	return entries, nil
}

// files returns the modification times of the files below a directory of the repository.
func (p pgBackRest) files(ctx context.Context, dir string) (map[string]time.Time, error) {
	entries, err := p.entries(ctx, dir)
	files := map[string]time.Time{}
	for name, e := range entries {
		if !strings.HasSuffix(name, ".tmp") {
			files[path.Join(dir, name)] = time.Unix(e.Time, 0)
		}
	}
	return files, err
}

func (p pgBackRest) ReadWAL(ctx context.Context, a *Archive) error {
	files, err := p.files(ctx, "archive/"+a.Name)
	if err != nil {
		return err
	}
	segments := map[string]time.Time{}
	for file, at := range files {
		name, _, _ := strings.Cut(path.Base(file), "-") // a checksum follows
		segments[name] = at
	}
	var history []pgformat.Branch
	wanted := walfile.HistoryName(lastTimeline(segments))
	for file := range files {
		if path.Base(file) != wanted {
			continue
		}
		if history, err = p.readHistory(ctx, file); err != nil {
			return err
		}
	}
	a.trace(segments, history)
	return p.findIncomplete(ctx, a)
}

func (p pgBackRest) readHistory(ctx context.Context, file string) (history []pgformat.Branch, err error) {
	text, err := p.run(ctx, shortTimeout, p.command("repo-get", file))
	if err == nil {
		history, err = pgformat.ParseHistory(string(text))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return history, nil
}

func (p pgBackRest) Create(ctx context.Context, archive string) error {
	// The tool cannot complete an interrupted creation. Its remains are removed unless they show that a backup was taken.
	wal, werr := p.files(ctx, "archive/"+archive)
	backups, berr := p.files(ctx, "backup/"+archive)
	if err := cmp.Or(werr, berr); err != nil {
		return err
	}
	used := len(backups) > 0 || slices.ContainsFunc(slices.Collect(maps.Keys(wal)), func(name string) bool { return strings.Contains(name, ".backup") })
	if len(wal) > 0 && !used {
		if err := p.Delete(ctx, archive); err != nil {
			return err
		}
	}
	return p.each(ctx, shortTimeout, archive, "start", "--io-timeout=15 --no-online stanza-create") // start undoes an interrupted Delete
}

// each runs commands on a stanza until one fails.
func (p pgBackRest) each(ctx context.Context, timeout time.Duration, archive string, commands ...string) error {
	for _, words := range commands {
		if _, err := p.run(ctx, timeout, p.command(append(strings.Fields(words), "--stanza="+archive)...)); err != nil {
			return err
		}
	}
	return nil
}

// annotation is the key of a backup's [Note].
const annotation = "gausskit"

func (p pgBackRest) Backup(ctx context.Context, archive string, full bool, note Note, out io.Writer) error {
	if !full {
		parent, err := p.checkedLatest(ctx, archive)
		if err != nil {
			return err
		}
		if full = parent.Incomplete; full {
			fmt.Fprintf(out, "taking a full backup, because the repository lacks files that backup %s needs\n", parent.Label)
		}
	}
	kind := "--type=incr"
	if full {
		kind = "--type=full"
	}
	zone, err := p.labelZone(ctx, archive)
	if err != nil {
		return err
	}
	cmd := p.command("--stanza="+archive, kind, "--annotation="+annotation+"="+note.String(), "backup")
	cmd.Env = append(cmd.Env, zone, withoutTimeouts(note.Version))
	if err := p.stream(ctx, out, cmd); err != nil {
		return err
	}
	taken, err := p.checkedLatest(ctx, archive)
	if taken.Incomplete {
		return fmt.Errorf("the repository lacks files that the new backup %s needs; check that its directory stays mounted", taken.Label)
	}
	return err
}

func (p pgBackRest) Delete(ctx context.Context, archive string) error {
	return p.each(ctx, longTimeout, archive, "stop", "--force stanza-delete")
}

func (p pgBackRest) Restore(_ context.Context, archive, backup string) (run []string, walCommand string, env []string, err error) {
	walCommand = strings.ReplaceAll(quote.Shell(p.Program), "%", "%%") + " --no-config --stanza=" + archive + ` --pg1-path="$PWD" archive-get %f "%p"`
	return []string{p.Program, "--no-config", "--stanza=" + archive, "--set=" + backup, "restore"}, walCommand, p.variables(), nil
}
