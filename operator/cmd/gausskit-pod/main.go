// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command gausskit-pod is the operator's helper inside a member's Pod. It prepares the Pod, keeps the
// cluster's Services current, and moves backups and WAL. It is not meant to be run by hand.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"k8s.io/client-go/rest"

	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/podfs"
	"github.com/gausskit/gausskit/operator/internal/repository"
)

// options are the flags of all subcommands.
type options struct {
	engine     string
	repository string // this cluster's backups
	source     string // the backups to restore
	directory  string
	idFile     string
	libraries  string
	backupTool bool
	member     string
	keep       int
	time       time.Time
	args       []string
}

func main() {
	// The server's immediate shutdown sends SIGQUIT to its archive command, and Go would print all stacks.
	quit, _ := signal.NotifyContext(context.Background(), syscall.SIGQUIT)
	context.AfterFunc(quit, func() { os.Exit(128 + int(syscall.SIGQUIT)) })
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	err := run(ctx, os.Args[1:])
	stop()
	switch {
	case errors.Is(err, repository.ErrNotArchived): // every recovery ends this way
		os.Exit(1)
	case err != nil:
		fmt.Fprintln(os.Stderr, "gausskit-pod:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	commands := map[string]func(context.Context, options) error{
		"install": install, "keep-programs": keepPrograms, "member": runMember, "probe": probe, "endpoints": followEndpoints,
		"archive": archive, "fetch": fetch, "backup": backup, "restore": restore,
		"setup": setUp, "import": importDatabase, "watch": watch, "pooler": runPooler,
	}
	if len(args) == 0 || commands[args[0]] == nil {
		return errors.New("want one of the subcommands that the operator puts into a Pod")
	}
	var o options
	flags := flag.NewFlagSet(args[0], flag.ContinueOnError)
	flags.StringVar(&o.engine, "engine", "", "postgresql or opengauss")
	flags.StringVar(&o.repository, "repository", "", "directory with this cluster's backups")
	flags.StringVar(&o.source, "source", "", "directory with the backups to restore")
	flags.StringVar(&o.idFile, "id-file", podfs.RestoreID, "file in the data directory that holds the restore ID")
	flags.StringVar(&o.libraries, "libraries", "", "comma-separated libraries that the image must have")
	flags.BoolVar(&o.backupTool, "backup-tool", false, "whether the image must have the programs that a backup repository needs")
	flags.StringVar(&o.member, "member", "", "text of a member file that names this cluster's backup repository")
	flags.StringVar(&o.directory, "directory", "", "directory to create for the backup repository")
	flags.IntVar(&o.keep, "keep", 1, "number of backups to keep")
	flags.TextVar(&o.time, "time", time.Time{}, "time to recover to")
	if err := flags.Parse(args[1:]); err != nil {
		return err
	}
	o.args = flags.Args()
	return commands[args[0]](ctx, o)
}

func (o options) isOpenGauss() bool { return o.engine == "opengauss" }

func localManager() string { return "localhost:" + strconv.Itoa(podfs.HTTPPort) }

// followEndpoints takes the names of the write and the read Service as arguments.
func followEndpoints(ctx context.Context, o options) error {
	if len(o.args) != 2 {
		return errors.New("endpoints: want the names of two Services")
	}
	cfg, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	slices, err := endpoints.NewSlices(cfg, os.Getenv("POD_NAMESPACE"))
	if err != nil {
		return err
	}
	follower := endpoints.Follower{
		Slices: slices, Write: o.args[0], Read: o.args[1], Name: os.Getenv("POD_NAME"), PodIP: os.Getenv("POD_IP"), Node: os.Getenv("POD_NODE"),
		LocalManager: localManager(), PeersFile: filepath.Join(podfs.Config, podfs.PeersFile), Log: slog.Default(),
	}
	if o.isOpenGauss() {
		follower.PeersChanged = func(peers []podfs.Peer) error { return listPeers("/etc/hosts", peers) }
	}
	var reporting sync.WaitGroup
	defer reporting.Wait()
	if listener, err := net.Listen("tcp", fmt.Sprint(":", podfs.ReportPort)); err != nil {
		slog.Warn("cannot report to the operator", "error", err)
	} else {
		reporter := &endpoints.Reporter{Slices: slices, Write: follower.Write, LibrariesFile: podfs.LibrariesFile, WALProblemFile: podfs.WALProblemFile}
		reporting.Go(func() { reporter.Run(ctx, listener) })
	}
	follower.Run(ctx)
	return nil
}
