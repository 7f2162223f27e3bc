// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// repositoryAccess opens one cluster's part of a backup repository from this host.
type repositoryAccess struct {
	host      localHost
	key       string // of the repository in the member file
	place     Repository
	cluster   string
	member    repository.Claimant
	retention string // of backupRepository; a restore needs none
	staging   string // see [repository.Setup].Staging
	termless  bool
}

// ownRepository returns the access to backupRepository.
func (c *Config) ownRepository() repositoryAccess {
	r := c.BackupRepository
	return repositoryAccess{
		host: c.host(), key: repositoryKey, place: r.place(), cluster: c.Cluster, member: c.claimant(), retention: r.Retention,
		staging:  filepath.Join(cmp.Or(c.BackupVerify.Dir, c.runDir()), fmt.Sprintf("gausskit-%s-%s", c.Cluster, c.Name)),
		termless: c.Settings.Arbitration != ha.ArbitrationGrant,
	}
}

func (c *Config) claimant() repository.Claimant {
	member := repository.Claimant{Name: c.Name, Address: c.Address, Nodes: map[ha.MemberID]string{}}
	for _, text := range cmp.Or(c.Store.Embedded, &Embedded{}).Peers {
		node, err := control.ParsePeer(text)
		if onEveryHost := node.Host == "localhost" || net.ParseIP(node.Host).IsLoopback(); err == nil && !onEveryHost {
			member.Nodes[ha.MemberID(node.Name)] = node.ClientAddress()
		}
	}
	return member
}

// sourceRepository returns the access to the repository of setup.restore.
func (c *Config) sourceRepository() repositoryAccess {
	r, source := &c.Setup.Restore, c.ownRepository()
	source.cluster = cmp.Or(r.Cluster, c.Cluster)
	if r.Repository != (Repository{}) {
		source.key, source.place = sourceKey, r.Repository
	}
	return source
}

// open finds the tool and reads the credentials. It does not contact the repository.
func (r repositoryAccess) open(ctx context.Context) (repository.Setup, error) {
	s := r.host.repositorySetup()
	local, err := r.host.backupServer(ctx)
	if err != nil {
		return s, err
	}
	s.Cluster = r.cluster
	s.Member = r.member
	s.Staging = r.staging
	s.Termless = r.termless
	s.User = local.account.User
	s.Env = local.env
	s.Superuser = local.dsn.User
	s.BinDir = local.bin
	s.SocketDir, s.Port = splitAddress(local.dsn.Addresses[0])
	s.Days, _ = repository.ParseRetention(r.retention) // a restore needs none
	if err := r.host.addStorage(&s); err != nil {
		return s, r.host.origin.problem(r.key, "%v", err)
	}
	if s.Location, err = repository.ParseLocation(r.place.Location); err != nil {
		return s, r.host.origin.problem(r.key+".location", "%v", err)
	}
	if s.Program, err = r.findTool(local.bin); err != nil {
		return s, r.host.origin.problem(r.key, "%v", err)
	}
	if s.Rclone, err = r.findRclone(); err != nil {
		return s, r.host.origin.problem(r.key, "%v", err)
	}
	if s.S3, err = r.place.S3.read(); err != nil {
		return s, r.host.origin.problem(r.key+".s3", "%v", err)
	}
	if _, err := os.Stat(r.place.S3.CA); r.place.S3.CA != "" && err != nil { // the tool's message names neither the file nor the cause
		return s, r.host.origin.problem(r.key+".s3.ca", "%v", err)
	}
	// The certificate of AWS does not match the host name of a bucket with a dot.
	s.S3.PathStyle = s.S3.PathStyle || (r.place.S3.Addressing == "" && strings.Contains(s.Location.Bucket, "."))
	return s, nil
}

func (s S3) read() (out repository.S3, err error) {
	out = repository.S3{Region: s.Region, CA: s.CA, PathStyle: s.Addressing == "path" || (s.Addressing == "" && s.Endpoint != "")}
	if s.Endpoint != "" {
		out.Host, out.Port, err = repository.ParseEndpoint(s.Endpoint)
	}
	key := func(from Secret) string {
		text, rerr := from.Read()
		words := strings.Fields(text)
		if rerr == nil && !from.IsZero() && (len(words) != 1 || strings.ContainsRune(text, 0)) {
			rerr = fmt.Errorf("%v must contain only the key", from)
		}
		err = cmp.Or(err, rerr)
		return first(words)
	}
	out.AccessKey, out.SecretKey = key(s.AccessKey), key(s.SecretKey)
	return out, err
}

// findTool returns the path of the program for a repository. It takes the directory of the server's programs.
func (r repositoryAccess) findTool(bin string) (string, error) {
	if r.host.gauss {
		path, err := exec.LookPath(filepath.Join(bin, "gs_probackup"))
		if err != nil {
			return "", fmt.Errorf("%s has no gs_probackup; install a package of openGauss that has it, or use backup.run", bin)
		}
		return path, nil
	}
	return findProgram("pgbackrest", "install pgBackRest on every host")
}

// findRclone returns the path of rclone, or "" if the repository does not need it.
func (r repositoryAccess) findRclone() (string, error) {
	s := r.host.repositorySetup()
	s.Location, _ = repository.ParseLocation(r.place.Location) // an invalid one needs nothing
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

// rclone reports a repository that cannot work because this host lacks rclone.
func (k *checker) rclone() {
	repositories := []repositoryAccess{k.c.ownRepository()}
	if source := k.c.sourceRepository(); source.key == sourceKey {
		repositories = append(repositories, source)
	}
	for _, r := range repositories {
		_, err := r.findRclone()
		k.add(err != nil, r.key, "%v", err)
	}
}

// warnings reports a tool or credentials that this host lacks, and a tool that is too old.
func (r repositoryAccess) warnings() []*Problem {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	s, err := r.open(ctx)
	if err == nil {
		if err := s.CheckRelease(ctx, s.ServerMajor(ctx)); err != nil {
			return []*Problem{r.host.origin.problem(r.key, "%v", err)}
		}
	}
	if p, ok := errors.AsType[*Problem](err); ok && strings.HasPrefix(p.Key, r.key) {
		return []*Problem{p}
	}
	return nil
}

// inRepository names the repository in an error, unless that is nil.
func inRepository(s repository.Setup, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("backup repository %s: %w", s.Home(), err)
}
