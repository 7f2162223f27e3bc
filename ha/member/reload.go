// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

// Reloaded is the result of a reload.
type Reloaded struct {
	Changed []string // keys that were applied
	Waiting []string // server parameters that need a server restart
	Restart []string // keys that need a manager restart, which does not affect the database
	Ignored []string // keys that apply only to a new cluster
}

// Reload applies the parts of a new configuration that can change while the member runs: server
// parameters, pg_hba.conf rules, programs, logging and renewed files. It fails if the configuration
// is invalid or the server rejects it. The old configuration then stays in effect, except for the
// parts that were already applied.
func (m *Member) Reload(ctx context.Context, next Config) (Reloaded, error) {
	m.reloads.Lock()
	defer m.reloads.Unlock()
	if m.life.Err() != nil {
		return Reloaded{}, ha.ErrClosed
	}
	if m.handedBack() {
		return Reloaded{}, errHandedBack
	}
	if err := next.Validate(); err != nil {
		return Reloaded{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.life, cancel)()
	now := *m.Config()
	next.Guard = now.Guard
	next.OpenGauss = now.OpenGauss
	next.StoreLauncher = now.StoreLauncher
	next.Archiver = now.Archiver
	next.SharedStorage, next.ring = now.SharedStorage, now.ring
	m.logWarnings(next.Warnings())
	var done Reloaded
	var errs []error
	if next.TLS.enabled() != now.TLS.enabled() || next.TLS.Optional != now.TLS.Optional { // the engine depends on these
		done.Restart, next.TLS = []string{"tls"}, now.TLS
	}
	// A reload also reopens the log file, which may have been rotated.
	if err := m.log.Set(next.Log); err != nil {
		errs = append(errs, next.origin.problem("log", "%v", err))
		next.Log = now.Log
	}
	// Tokens are read again, too.
	err := m.canServe(ctx, &next)
	if err != nil {
		errs = append(errs, err)
		next.HTTP = now.HTTP
	}
	keep := now // the configuration in effect afterwards
	for _, key := range differences(&now, &next) {
		switch part := strings.Split(key, "."); {
		case part[0] == "server" && !m.inCharge(): // another HA tool owns the server's files
			done.Restart = append(done.Restart, key)
			continue
		case key == "server.parameters":
			waiting, err := m.parameters.SetParameters(ctx, next.ownParameters())
			if err != nil {
				errs = append(errs, next.machineProblems(err))
				continue
			}
			done.Waiting, keep.Server.Parameters = waiting, next.Server.Parameters
		case key == "server.access":
			if err := m.parameters.SetAccess(ctx, next.Server.Access); err != nil {
				errs = append(errs, next.machineProblems(err))
				continue
			}
			keep.Server.Access = next.Server.Access
		case key == passwordKey:
			if _, err := now.newPassword(next.Replication.Password); err != nil {
				errs = append(errs, next.origin.problem(key, "%v", err))
				continue
			}
			keep.Replication.Password = next.Replication.Password
		default:
			if keep.take(key, &next) {
				break
			}
			if part[0] == "settings" || part[0] == "setup" || part[0] == "standbyOf" {
				done.Ignored = append(done.Ignored, key)
			} else {
				done.Restart = append(done.Restart, key)
			}
			continue
		}
		done.Changed = append(done.Changed, key)
	}
	keep.origin = next.origin
	errs = append(errs, m.renew(ctx, &keep, &done)...)
	m.cfg.Store(&keep)
	if err == nil {
		m.serve(&keep)
		m.reloadParts(&keep)
	}
	return done, errors.Join(errs...)
}

// take copies a key from the next configuration, if the member reads that key each time it needs it.
// It reports whether that is the case.
func (c *Config) take(key string, next *Config) bool {
	switch section, _, _ := strings.Cut(key, "."); {
	case key == "server.allowFromCluster":
		c.Server.AllowFromCluster = next.Server.AllowFromCluster
	case section == "hooks":
		c.Hooks = next.Hooks
	case key == "log.level" || key == "log.file" || key == "log.server":
		c.Log.Level = next.Log.Level
		c.Log.File = next.Log.File
		c.Log.Server = next.Log.Server
	case section == "http":
		c.HTTP = next.HTTP
	case section == "tls":
		c.TLS = next.TLS
	case section == "fence" && c.Fence.enabled() && next.Fence.enabled(): // the node learns at its start whether it has a device
		c.Fence = next.Fence
	case section == "disk":
		c.Disk = next.Disk
	case key == "setup.existing":
		c.Setup.Existing = next.Setup.Existing
	case key == "certificateWarning":
		c.CertificateWarning = next.CertificateWarning
	case section == "backup" || key == "backupSchedule":
		c.Backup, c.BackupSchedule = next.Backup, next.BackupSchedule
	case section == repositoryKey:
		c.BackupRepository = next.BackupRepository
	case section == "backupVerify":
		c.BackupVerify = next.BackupVerify
	case key == "watch":
		c.Watch = next.Watch
	case key == "stopLimit":
		c.StopLimit = next.StopLimit
	case key == "setup.reconcile" || (next.Setup.Reconcile && isReconciled(key)):
		c.Setup.Reconcile = next.Setup.Reconcile
		c.Setup.Roles = next.Setup.Roles
		c.Setup.Databases = next.Setup.Databases
	default:
		return false
	}
	return true
}

// canServe checks that the HTTP server's files and secrets are usable, and opens its address.
func (m *Member) canServe(ctx context.Context, c *Config) error {
	if c.HTTP.Listen == off {
		return nil
	}
	handler, _, err := m.newSite(c).newHandler(c)
	if err != nil {
		return err
	}
	handler.Close()
	l, err := m.listener.open(ctx, c.HTTP.address())
	if err != nil {
		return c.origin.problem("http.listen", "%v", err)
	}
	return l.Close()
}

func (m *Member) logReload(done Reloaded, err error) {
	if err != nil {
		for _, e := range parts(err) {
			m.log.Error("cannot apply part of the reloaded configuration", zap.Error(e))
		}
	}
	m.log.Info("reloaded the configuration", zap.Strings("changed", done.Changed))
	logPendingRestart(m.log.Logger, done.Waiting)
	if len(done.Restart) > 0 {
		m.log.Warn("these changes need a restart of the manager; the database keeps running during that restart", zap.Strings("keys", done.Restart))
	}
	var roles, others []string
	for _, key := range done.Ignored {
		if isReconciled(key) {
			roles = append(roles, key)
		} else {
			others = append(others, key)
		}
	}
	if len(roles) > 0 {
		m.log.Warn("the database keeps its roles and their old passwords; to apply these changes, set setup.reconcile: true on all members and reload",
			zap.Strings("keys", roles))
	}
	if len(others) > 0 {
		m.log.Warn("ignoring changes that apply only to a new cluster; use gausskit edit-config to change this cluster's settings",
			zap.Strings("keys", others))
	}
}

// differences returns the keys in which two configurations differ, down to the second level.
func differences(a, b *Config) []string {
	var keys []string
	var walk func(x, y reflect.Value, key string, depth int)
	walk = func(x, y reflect.Value, key string, depth int) {
		const deepest = 2
		if x.Kind() == reflect.Struct && depth < deepest {
			for i := range x.NumField() {
				if name := configfile.FieldName(x.Type().Field(i)); name != "" {
					walk(x.Field(i), y.Field(i), configfile.Below(key, name), depth+1)
				}
			}
			return
		}
		if !reflect.DeepEqual(x.Interface(), y.Interface()) {
			keys = append(keys, key)
		}
	}
	walk(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem(), "", 0)
	slices.Sort(keys)
	return keys
}
