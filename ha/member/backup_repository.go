// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/backup/schedule"
	"github.com/gausskit/gausskit/internal/engine"
)

// BackupRepository describes where the cluster keeps its backups, and for how long.
type BackupRepository struct {
	// Location is the absolute path of a directory that all hosts share, or s3://BUCKET/PREFIX. Required.
	Location string `json:"location,omitempty" yaml:"location,omitempty"`
	// Retention is how far back the database can be restored, in days or weeks, such as 14d or 4w. Required.
	Retention string `json:"retention,omitempty" yaml:"retention,omitempty"`
	// S3 configures the access to the bucket. With openGauss, every host needs rclone.
	S3 S3 `json:"s3,omitzero" yaml:"s3,omitempty"`
	// Full is when the primary takes a full backup, in the format of backupSchedule. Default @weekly.
	Full string `json:"full,omitempty" yaml:"full,omitempty"`
	// Incremental is when the primary takes an incremental backup, or off. Default @daily.
	Incremental string `json:"incremental,omitempty" yaml:"incremental,omitempty"`
	// Verify is when a standby restores and checks the newest backup, or off. Default: Sundays at 12:00 UTC.
	Verify string `json:"verify,omitempty" yaml:"verify,omitempty"`
}

// Repository describes the repository from which a cluster is restored.
type Repository struct {
	// Location is the source cluster's backupRepository.location.
	Location string `json:"location,omitempty" yaml:"location,omitempty"`
	// S3 configures the access to the bucket, with the keys of backupRepository.s3. The permission to read is enough.
	S3 S3 `json:"s3,omitzero" yaml:"s3,omitempty"`
}

// S3 configures the access to an S3 bucket.
type S3 struct {
	// Endpoint is the server, as https://HOST or https://HOST:PORT. Default: that of AWS in the region.
	Endpoint string `json:"endpoint,omitempty" yaml:"endpoint,omitempty"`
	// Region is the bucket's region. Default us-east-1.
	Region string `json:"region,omitempty" yaml:"region,omitempty"`
	// AccessKey is the ID of the access key. Required.
	AccessKey Secret `json:"accessKey,omitzero" yaml:"accessKey,omitempty"`
	// SecretKey is the secret of the access key. Required.
	SecretKey Secret `json:"secretKey,omitzero" yaml:"secretKey,omitempty"`
	// CA is the file with the CA certificates that verify the server. Default: the system's CAs.
	CA string `json:"ca,omitempty" yaml:"ca,omitempty"`
	// Addressing is the part of the URL that names the bucket: host or path. Default: path with an endpoint, otherwise host.
	Addressing string `json:"addressing,omitempty" yaml:"addressing,omitempty"`
}

const (
	repositoryKey = backup.RepositoryKey
	sourceKey     = "setup.restore.repository"
)

func (c *Config) hasRepository() bool { return c.BackupRepository != BackupRepository{} }

func (r BackupRepository) place() Repository { return Repository{r.Location, r.S3} }

// addSecrets adds the credentials that are set, by their keys.
func (s S3) addSecrets(all map[string]Secret, key string) {
	if s != (S3{}) {
		all[key+".s3.accessKey"], all[key+".s3.secretKey"] = s.AccessKey, s.SecretKey
	}
}

func (k *checker) backupRepository() {
	c, r := k.c, k.c.BackupRepository
	if !c.hasRepository() && !c.origin.has(repositoryKey) {
		return
	}
	k.repository(repositoryKey, r.place())
	_, err := repository.ParseRetention(r.Retention)
	k.add(r.Retention == "", repositoryKey+".retention", "missing: set it to how far back you may need to restore, such as 14d")
	k.add(r.Retention != "" && err != nil, repositoryKey+".retention", "%v", err)
	k.add(r.Full == off, repositoryKey+".full", "cannot be off, because a backup expires only after a later full one")
	for key, text := range map[string]string{"full": r.Full, "incremental": r.Incremental, "verify": r.Verify} {
		_, err := schedule.Parse(text)
		k.add(text != "" && text != off && err != nil, repositoryKey+"."+key, "%q: %v", text, err)
	}
	const replaced = "cannot be combined with backupRepository, which configures the backups and the archive itself; remove it"
	for key, given := range map[string]bool{"backup.run": len(c.Backup.Run) > 0, "backupSchedule": c.BackupSchedule != "",
		"backupVerify.run": len(c.BackupVerify.Run) > 0, "backupVerify.walCommand": c.BackupVerify.WALCommand != ""} {
		k.add(given, key, replaced)
	}
	for name, value := range c.Server.Parameters {
		k.add(restore.IsArchiveSetting(strings.ToLower(name)) && value != "on", serverParameter+name, replaced)
	}
	k.add(c.product().splitsCommands && strings.ContainsAny(c.runDir(), " \t"), "server.runDir",
		"must not contain a space with backupRepository, because openGauss splits archive_command there")
}

func (k *checker) repository(key string, r Repository) {
	at, err := repository.ParseLocation(r.Location)
	switch {
	case r.Location == "":
		k.add(true, key+".location", missing)
	case err != nil:
		k.add(true, key+".location", "%v", err)
	case at.Bucket == "":
		k.add(r.S3 != S3{}, key+".s3", "needs a location that begins with s3://")
		home := at.Below(k.c.Cluster).Path
		k.add(engine.Within(k.c.DataDir, home) || engine.Within(k.c.runDir(), home), key+".location", "%s must be outside dataDir and server.runDir", home)
	default:
		_, _, err := repository.ParseEndpoint(r.S3.Endpoint)
		given := r.S3.Endpoint != "" || k.c.origin.has(key+".s3.endpoint") // an unset variable of a template must not select AWS
		k.add(given && err != nil, key+".s3.endpoint", "%v", err)
		k.add(strings.Trim(strings.ToLower(r.S3.Region), "abcdefghijklmnopqrstuvwxyz0123456789-_") != "",
			key+".s3.region", "%q: want a name such as eu-central-1", r.S3.Region)
		k.add(r.S3.AccessKey.IsZero(), key+".s3.accessKey", missing)
		k.add(r.S3.SecretKey.IsZero(), key+".s3.secretKey", missing)
		k.add(r.S3.CA != "" && !filepath.IsAbs(r.S3.CA), key+".s3.ca", "%q: want an absolute path", r.S3.CA)
		k.add(!slices.Contains([]string{"", "host", "path"}, r.S3.Addressing), key+".s3.addressing", "%q: want host or path", r.S3.Addressing)
	}
}

// rclone reports a repository that cannot work because this host lacks rclone.
func (k *checker) rclone() {
	repositories := []backup.Access{k.c.backups().Own()}
	if source := k.c.sourceRepository(); source.Key == sourceKey {
		repositories = append(repositories, source)
	}
	for _, r := range repositories {
		_, err := r.FindRclone()
		k.add(err != nil, r.Key, "%v", err)
	}
}

// repositoryWarnings reports a tool or credentials that this host lacks, and a tool that is too old.
func repositoryWarnings(m *backup.Member, file *origin) []*Problem {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	s, err := m.Own().Open(ctx)
	if err == nil {
		if err := s.CheckRelease(ctx, s.ServerMajor(ctx)); err != nil {
			return []*Problem{file.problem(repositoryKey, "%v", err)}
		}
	}
	if p, ok := errors.AsType[*Problem](err); ok && strings.HasPrefix(p.Key, repositoryKey) {
		return []*Problem{p}
	}
	return nil
}
