// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/roles"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/cause"
)

const (
	alarmSetupFailed ha.AlarmCode = "setup-failed"
	// A failed reconciliation is repeated after a delay that doubles between these limits.
	minReconcileDelay, maxReconcileDelay = time.Second, cause.Recheck
)

// roleServer returns the access to the local server's roles. It is false if the engine offers no sessions.
func roleServer(e Engine, c *Config) (roles.Server, bool) {
	engine, ok := e.(databaseConnector)
	if !ok {
		return roles.Server{}, false
	}
	return roles.Server{Connect: engine.ConnectDatabase, Gauss: c.product().gauss}, true
}

// setupReconciler applies setup.roles and setup.databases after each promotion and reload. On shared storage, it also
// applies the setup of a new database.
type setupReconciler struct {
	config func() *Config
	engine Engine
	node   localNode
	log    *zap.Logger
}

func (p setupReconciler) run(ctx context.Context) {
	server, ok := roleServer(p.engine, p.config())
	var (
		tried   *Config
		term    ha.Term
		delay   time.Duration // 0 after a success
		retryAt time.Time
	)
	for ok && wait.For(ctx, time.Second/2) {
		c, s := p.config(), p.node.Status()
		if !(c.Setup.Reconcile || c.setsUpPool() || c.pairsPools()) || roleOf(s.State) != "primary" {
			tried = nil
			p.node.Warn(alarmSetupFailed, "")
			continue
		}
		if c != tried || s.Term != term {
			delay = 0
		} else if delay == 0 || time.Now().Before(retryAt) {
			continue
		}
		if !s.TakesWrites {
			continue
		}
		tried, term = c, s.Term
		text := ""
		if err := p.apply(ctx, c, server); err == nil {
			delay = 0
		} else {
			delay = min(max(2*delay, minReconcileDelay), maxReconcileDelay)
			if ctx.Err() == nil {
				retryAt, text = time.Now().Add(delay), "cannot apply the section setup: "+alarmText(err)
			}
		}
		p.node.Warn(alarmSetupFailed, text)
	}
}

// setsUpPool reports whether the first primary on shared storage has a setup to apply.
func (c *Config) setsUpPool() bool { return c.sharesStorage() && !c.Setup.isZero() }

func (p setupReconciler) apply(ctx context.Context, c *Config, server roles.Server) error {
	if c.pairsPools() {
		if err := p.provideReplicationUser(ctx, c, server); err != nil {
			return err
		}
	}
	isNew := false
	if c.setsUpPool() {
		var err error
		if isNew, err = server.BeginSetup(ctx, c.replicationUser()); err != nil {
			return err
		}
	}
	if isNew || c.Setup.Reconcile {
		if err := p.reconcile(ctx, c, server); err != nil {
			return err
		}
	}
	if !isNew {
		return nil
	}
	if len(c.Setup.Program.Run) > 0 {
		if err := c.dataProgram(c.Setup.Program).runGaussSetup(ctx); err != nil {
			return fmt.Errorf("setup.program: %w", err)
		}
	}
	p.log.Info("applied the setup of the new database")
	return server.EndSetup(ctx)
}

func (p setupReconciler) reconcile(ctx context.Context, c *Config, server roles.Server) error {
	ctx, cancel := context.WithTimeout(ctx, DefaultSetupLimit)
	defer cancel()
	var (
		errs      []error
		users     []roles.Role
		databases []roles.Database
	)
	for i, r := range c.Setup.Roles {
		password, err := r.Password.Read()
		if err != nil {
			errs = append(errs, fmt.Errorf("setup.roles[%d].password: %w", i, err))
		}
		users = append(users, roles.Role{Name: r.Name, Password: password, Options: r.Options, MemberOf: r.MemberOf, NotMemberOf: r.NotMemberOf})
	}
	for _, d := range c.Setup.Databases {
		unowned := d
		unowned.Owner = ""
		databases = append(databases, roles.Database{Name: d.Name, Owner: d.Owner, Create: unowned.create(), Extensions: d.Extensions})
	}
	return errors.Join(append(errs, server.Reconcile(ctx, users, databases, p.logChange))...)
}

func (p setupReconciler) logChange(statement string) {
	p.log.Info("changed a role or a database to match the member file", zap.String("statement", statement))
}
