// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// RepositoryKey is the key of a member's own repository in the member file.
const RepositoryKey = "backupRepository"

// Secret is a credential that is read whenever it is needed. Its type must be comparable.
type Secret interface {
	// Read returns the value.
	Read() (string, error)
	// IsZero reports whether the secret is unset.
	IsZero() bool
}

// Place says where a repository is, with the values of the member file.
type Place struct {
	Location                         string
	Endpoint, Region, CA, Addressing string
	AccessKey, SecretKey             Secret // may be nil
}

// S3 reads the credentials.
func (p Place) S3() (out repository.S3, err error) {
	out = repository.S3{Region: p.Region, CA: p.CA, PathStyle: p.Addressing == "path" || (p.Addressing == "" && p.Endpoint != "")}
	if p.Endpoint != "" {
		out.Host, out.Port, err = repository.ParseEndpoint(p.Endpoint)
	}
	access, aerr := readKey(p.AccessKey)
	secret, serr := readKey(p.SecretKey)
	out.AccessKey, out.SecretKey = access, secret
	return out, cmp.Or(err, aerr, serr)
}

func readKey(from Secret) (string, error) {
	if from == nil || from.IsZero() {
		return "", nil
	}
	text, err := from.Read()
	if err != nil {
		return "", err
	}
	words := strings.Fields(text)
	if len(words) != 1 || strings.ContainsRune(text, 0) {
		return "", fmt.Errorf("%v must contain only the key", from)
	}
	return words[0], nil
}

// Access opens one cluster's part of a repository from a member's host.
type Access struct {
	Member  *Member
	Key     string // of the repository in the member file
	Place   Place
	Cluster string
}

// Own returns the access to backupRepository.
func (m *Member) Own() Access {
	return Access{Member: m, Key: RepositoryKey, Place: m.Repository.Place, Cluster: m.Cluster}
}

// staging returns [repository.Setup].Staging.
func (m *Member) staging() string {
	return filepath.Join(m.Scratch(), fmt.Sprintf("gausskit-%s-%s", m.Cluster, m.Name))
}

// Open finds the tool and reads the credentials. It does not contact the repository.
func (r Access) Open(ctx context.Context) (repository.Setup, error) {
	m := r.Member
	s := m.Local()
	local, err := m.Host.Server(ctx)
	if err != nil {
		return s, err
	}
	s.Cluster = r.Cluster
	s.Member = m.Claimant
	s.Staging = m.staging()
	s.Termless = m.Termless
	s.Archiver = m.Archiver
	s.User = local.Account.User
	s.Env = local.Env
	s.Superuser = local.Superuser
	s.BinDir = local.BinDir
	s.SocketDir, s.Port = local.SocketDir, local.Port
	s.Days, _ = repository.ParseRetention(m.Repository.Retention) // a restore needs none
	if s.Storage, err = m.Storage(); err != nil {
		return s, m.Host.Problem(r.Key, "%v", err)
	}
	if s.Storage != nil {
		s.Env = append(s.Env, "DSS_HOME="+s.Storage.Home)
	}
	if s.Location, err = repository.ParseLocation(r.Place.Location); err != nil {
		return s, m.Host.Problem(r.Key+".location", "%v", err)
	}
	if s.Program, err = m.Engine.FindTool(local.BinDir); err != nil {
		return s, m.Host.Problem(r.Key, "%v", err)
	}
	if s.Rclone, err = r.FindRclone(); err != nil {
		return s, m.Host.Problem(r.Key, "%v", err)
	}
	if s.S3, err = r.Place.S3(); err != nil {
		return s, m.Host.Problem(r.Key+".s3", "%v", err)
	}
	if _, err := os.Stat(r.Place.CA); r.Place.CA != "" && err != nil { // the tool's message names neither the file nor the cause
		return s, m.Host.Problem(r.Key+".s3.ca", "%v", err)
	}
	// The certificate of AWS does not match the host name of a bucket with a dot.
	s.S3.PathStyle = s.S3.PathStyle || (r.Place.Addressing == "" && strings.Contains(s.Location.Bucket, "."))
	return s, nil
}

// FindRclone returns the path of rclone, or "" if the repository does not need it.
func (r Access) FindRclone() (string, error) {
	s := r.Member.Local()
	s.Location, _ = repository.ParseLocation(r.Place.Location) // an invalid one needs nothing
	if !s.NeedsRclone() {
		return "", nil
	}
	return findProgram("rclone", "openGauss needs it for a location in S3, so install rclone 1.60 or later on every host")
}

func findProgram(name, advice string) (string, error) {
	for _, candidate := range []string{name, "/usr/local/bin/" + name, "/usr/bin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("cannot find %s in PATH; %s", name, advice)
}

// Trace opens the repository, and lists its backups and its WAL.
func (r Access) Trace(ctx context.Context) (repository.Setup, repository.Catalog, error) {
	s, err := r.Open(ctx)
	if err != nil {
		return s, nil, err
	}
	all, err := s.Tool().List(ctx)
	for i := 0; err == nil && i < len(all); i++ {
		if all[i].Err == nil {
			err = s.Tool().ReadWAL(ctx, &all[i])
		}
	}
	return s, all, InRepository(s, err)
}

// List is like Trace, but fails if the archive with the name own cannot be read.
func (r Access) List(ctx context.Context, own string) (repository.Location, repository.Catalog, error) {
	s, all, err := r.Trace(ctx)
	if a, _ := all.Find(own); err == nil && a.Err != nil {
		err = (&Archive{Archive: a, Exists: true, Setup: s}).CheckPresent(ctx, ha.Backups{})
	}
	return s.Home(), all, err
}

// Choose implements [ha.Restore].Choose.
func (r Access) Choose(ctx context.Context, t repository.Target) (run []string, walCommand string, env []string, err error) {
	s, all, err := r.Trace(ctx)
	if err != nil {
		return nil, "", nil, err
	}
	archive, b, err := all.Choose(t)
	if err != nil && t.InPlace {
		return nil, "", nil, InRepository(s, err)
	} else if err != nil {
		return nil, "", nil, fmt.Errorf("%w. After a change of the member files, restart the members", InRepository(s, err))
	}
	if err := s.CheckRelease(ctx, b.Note.Version); err != nil {
		return nil, "", nil, err
	}
	if err := s.CreateTablespaces(ctx, archive, b.Label); err != nil {
		return nil, "", nil, InRepository(s, err)
	}
	return s.Tool().Restore(ctx, archive, b.Label)
}

// WALCommand returns the command that fetches the WAL of the database in the data directory.
func (r Access) WALCommand(ctx context.Context) (command string, env []string, err error) {
	s, err := r.Open(ctx)
	if err != nil {
		return "", nil, err
	}
	command, env, err = s.WALCommand(ctx)
	return command, env, InRepository(s, err)
}

// Chooser returns [Access.Choose] for one target, as [ha.Restore].Choose needs it.
func (r Access) Chooser(t repository.Target) func(context.Context) ([]string, string, []string, error) {
	return func(ctx context.Context) ([]string, string, []string, error) { return r.Choose(ctx, t) }
}
