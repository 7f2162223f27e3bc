// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

func (r *Restore) namesRepository() bool {
	return r.Cluster+r.Archive+r.Backup != "" || r.Repository != Repository{}
}

func (c *Config) restoresFromRepository() bool {
	r := &c.Setup.Restore
	return len(r.Run) == 0 && (r.namesRepository() || (c.hasRepository() && r.Time+r.Name != ""))
}

// restores reports whether a new database comes from a backup.
func (c *Config) restores() bool { return len(c.Setup.Restore.Run) > 0 || c.restoresFromRepository() }

func (k *checker) restoreFromRepository() {
	r := &k.c.Setup.Restore
	k.add(len(r.Run) > 0 && r.namesRepository(), "setup.restore.run", "cannot be combined with cluster, repository, archive or backup")
	if !k.c.restoresFromRepository() {
		return
	}
	if r.Repository != (Repository{}) || k.c.origin.has(sourceKey) || !k.c.hasRepository() {
		k.repository(sourceKey, r.Repository)
	}
	err := ha.ValidateClusterName(r.Cluster)
	k.add(r.Cluster != "" && err != nil, "setup.restore.cluster", "%v", err)
	k.add(r.WALCommand != "", "setup.restore.walCommand", "needs setup.restore.run; a repository has its own archive")
	for key, value := range map[string]string{"setup.restore.cluster": r.Cluster, "setup.restore.archive": r.Archive, "setup.restore.backup": r.Backup} {
		k.add(k.c.origin.has(key) && value == "", key, "is empty; set a value or remove the key")
	}
}

// tracedCatalog lists the backups and the WAL in a repository.
func tracedCatalog(ctx context.Context, s repository.Setup) (repository.Catalog, error) {
	all, err := s.Tool().List(ctx)
	for i := 0; err == nil && i < len(all); i++ {
		if all[i].Err == nil {
			err = s.Tool().ReadWAL(ctx, &all[i])
		}
	}
	return all, inRepository(s, err)
}

// repositoryRestore finds the backup in a repository from which a new cluster starts.
type repositoryRestore struct {
	source repositoryAccess
	target repository.Target
}

func (c *Config) repositoryRestore() repositoryRestore {
	r := &c.Setup.Restore
	target := repository.Target{Archive: r.Archive, Backup: r.Backup, Timeline: uint32(r.Timeline)}
	target.Time, _ = restore.ParseTime(r.Time) // validated, or empty
	return repositoryRestore{source: c.sourceRepository(), target: target}
}

// choose implements [ha.Restore].Choose.
func (r repositoryRestore) choose(ctx context.Context) (run []string, walCommand string, env []string, err error) {
	s, err := r.source.open(ctx)
	if err != nil {
		return nil, "", nil, err
	}
	all, err := tracedCatalog(ctx, s)
	if err != nil {
		return nil, "", nil, err
	}
	archive, b, err := all.Choose(r.target)
	if err != nil {
		return nil, "", nil, fmt.Errorf("%w. After a change of the member files, restart the members", inRepository(s, err))
	}
	if err := s.CheckRelease(ctx, b.Note.Version); err != nil {
		return nil, "", nil, err
	}
	if err := s.CreateTablespaces(ctx, archive, b.Label); err != nil {
		return nil, "", nil, inRepository(s, err)
	}
	return s.Tool().Restore(ctx, archive, b.Label)
}

// inheritBeforeStart extends an engine's start hook with inheritValues, so that those values need no restart.
func (m *Member) inheritBeforeStart(store dcs.Store, next func(context.Context, func() error) error) func(context.Context, func() error) error {
	return func(ctx context.Context, start func() error) error {
		if err := m.inheritValues(ctx, store); err != nil {
			return err
		}
		return next(ctx, start)
	}
}

// inheritValues gives a cluster that this member has restored the parameters and rules of its source.
func (m *Member) inheritValues(ctx context.Context, store dcs.Store) error {
	c := m.Config()
	origin, err := restore.ReadOrigin(c.runDir())
	if err != nil || origin.Archive == "" {
		return err
	}
	values, omitted := inheritable(origin, c.Server.AllowFromCluster)
	if len(omitted) > 0 {
		m.log.Warn("the restored cluster omits these parameters and authentication methods of its source, because server.allowFromCluster lacks them",
			zap.Strings("names", omitted))
	}
	if err := values.Validate(); err != nil { // the data matters more
		m.log.Warn("ignoring the invalid parameters and rules in the restored backup", zap.Error(err))
		values = params.Set{}
	}
	stored, err := params.NewEditor(store, c.Cluster, string(c.Name)).Initialize(ctx, values, "restored from a backup")
	if err != nil {
		return fmt.Errorf("cannot store the parameters of the restored backup: %w", err)
	}
	// If the agent rejects the values, it raises an alarm, and the server starts without them.
	for end := time.Now().Add(10 * time.Second); stored && time.Now().Before(end) && wait.For(ctx, 50*time.Millisecond); {
		if applied, _ := params.Saved(c.parametersFile()); applied.Equal(values) {
			break
		}
	}
	return atomicfile.Remove(filepath.Join(c.runDir(), restore.OriginFile))
}

// inheritable returns a source's values without its archive and certificates, and without those for which a member would reject all of them.
func inheritable(o restore.Origin, allowed []string) (s params.Set, omitted []string) {
	s = params.Set{Parameters: maps.Clone(o.Parameters), Access: slices.Clone(o.Access)}
	maps.DeleteFunc(s.Parameters, func(name, _ string) bool { return restore.IsArchiveSetting(name) || isCertificateSetting(name) })
	omitted = slices.DeleteFunc(s.Restricted(), func(name string) bool { return slices.Contains(allowed, name) })
	for _, name := range omitted {
		delete(s.Parameters, name)
		s.Access = slices.DeleteFunc(s.Access, func(rule string) bool { return slices.Contains(params.Set{Access: []string{rule}}.Restricted(), name) })
	}
	return s, omitted
}

func isCertificateSetting(name string) bool {
	return name == "ssl" || (strings.HasPrefix(name, "ssl_") && strings.HasSuffix(name, "_file"))
}
