// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/coreos/go-systemd/v22/daemon"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/setaside"
)

// witness checks the configuration of a member without a database.
func (k *checker) witness() {
	c := k.c
	for key, name := range map[string]ha.MemberID{"cluster": ha.MemberID(c.Cluster), "name": c.Name} {
		err := name.Validate()
		if key == "cluster" {
			err = ha.ValidateClusterName(c.Cluster)
		}
		k.add(name == "", key, missing)
		k.add(name != "" && err != nil, key, "%v", err)
	}
	e := c.Store.Embedded
	k.add(e == nil || len(e.Peers) < 2, "witness", "a witness needs the peers of the embedded store, including itself, in store.embedded.peers")
	k.add(e != nil && e.Dir == "" && !filepath.IsAbs(c.DataDir), "store.embedded.dir", missing)
	k.store(&c.Store, "store")
	k.rest()
}

// runWitness runs a member that consists only of a store node, until ctx is done or a signal stops
// the member. The configuration file at path is reloaded on SIGHUP.
func runWitness(ctx context.Context, cfg Config, path string, signals <-chan os.Signal) (err error) {
	if err := cfg.Validate(); err != nil {
		return err
	}
	if err := setaside.CheckFinished(cfg.journalDir()); err != nil {
		return err
	}
	log, err := NewLogger(cfg.Log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	for _, w := range append(cfg.Warnings(), cfg.HostWarnings()...) {
		log.Warn("the configuration may contain a mistake", zap.Error(w))
	}
	node, err := launchStore(ctx, &cfg, log.Logger)
	if err != nil {
		return err
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	watching, endWatch := context.WithCancel(ctx)
	defer endWatch()
	watcher.Go(func() { logDiskAlarms(watching, cfg.diskMonitor(), cfg.Disk, log.Logger) })
	log.Info("running as a witness", zap.String("cluster", cfg.Cluster), zap.String("member", string(cfg.Name)))
	if signals != nil {
		notify(log.Logger, daemon.SdNotifyReady)
	}
	for {
		var s os.Signal
		select {
		case s = <-signals:
		case <-ctx.Done():
		}
		if s == syscall.SIGHUP {
			reloadWitness(log, path)
			continue
		}
		if s == syscall.SIGUSR1 || errors.Is(context.Cause(ctx), ha.ErrLeave) {
			node.Detach()
			return nil
		}
		return node.Stop(context.WithoutCancel(ctx))
	}
}

func reloadWitness(log *Logger, path string) {
	next, err := Load(path)
	if err == nil {
		err = log.Set(next.Log)
	}
	if err != nil {
		logProblems(log.Logger, zap.ErrorLevel, "cannot reload the configuration; keeping the old one", err)
		return
	}
	log.Info("reloaded the log settings; other changes need a restart")
}
