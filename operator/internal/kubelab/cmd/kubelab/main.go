// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command kubelab runs a command with a Kubernetes cluster on this machine, and injects faults into
// that cluster. Without arguments it prints its usage.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/operator/internal/kubelab"
)

const usage = `usage: kubelab run [-dir DIR] [-api-only] -- COMMAND...
  starts a cluster, runs COMMAND with KUBECONFIG and GAUSSKIT_KUBELAB set, and ends the cluster;
  with -dir, the logs remain in DIR/logs

within COMMAND:
  kubelab exec COMMAND...                       run in the network of the client node
  kubelab cut-off|reconnect|kill|restart NODE
  kubelab freeze-api|thaw-api|freeze-dns|thaw-dns
  kubelab import-binary IMAGE FILE
  kubelab import-postgres IMAGE BINDIR [PROGRAM...]
  kubelab volume-path|destroy-volume NAMESPACE CLAIM`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := dispatch(ctx, os.Args[1:])
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, err)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(max(exit.ExitCode(), 1))
	}
	os.Exit(1)
}

func dispatch(ctx context.Context, args []string) error {
	if len(args) > 0 && args[0] == "run" {
		return run(ctx, args[1:])
	}
	dir := os.Getenv(kubelab.EnvDir)
	if len(args) == 0 || dir == "" {
		return errors.New(usage)
	}
	lab, err := kubelab.Attach(dir)
	if err != nil {
		return err
	}
	name, args := args[0], args[1:]
	global := map[string]func(context.Context) error{
		"freeze-api": lab.FreezeAPI, "thaw-api": lab.ThawAPI, "freeze-dns": lab.FreezeDNS, "thaw-dns": lab.ThawDNS,
	}
	onNode := map[string]func(context.Context, string) error{
		"cut-off": lab.CutOff, "reconnect": lab.Reconnect, "kill": lab.Kill, "restart": lab.Restart,
	}
	switch {
	case global[name] != nil && len(args) == 0:
		return global[name](ctx)
	case onNode[name] != nil && len(args) == 1:
		return onNode[name](ctx, args[0])
	case name == "exec" && len(args) > 0:
		return foreground(lab.Command(ctx, args[0], args[1:]...))
	case name == "import-binary" && len(args) == 2:
		return lab.Import(ctx, kubelab.BinaryImage(args[0], args[1]))
	case name == "import-postgres" && len(args) >= 2:
		image, err := kubelab.PostgresImage(ctx, args[0], args[1], args[2:]...)
		if err != nil {
			return err
		}
		return lab.Import(ctx, image)
	case name == "destroy-volume" && len(args) == 2:
		return lab.DestroyVolume(ctx, args[0], args[1])
	case name == "volume-path" && len(args) == 2:
		path, err := lab.VolumePath(ctx, args[0], args[1])
		if err == nil {
			fmt.Println(path)
		}
		return err
	}
	return errors.New(usage)
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("run", flag.ContinueOnError)
	dir := flags.String("dir", "", "directory of the lab (default: a temporary one)")
	apiOnly := flags.Bool("api-only", false, "start no nodes")
	if err := flags.Parse(args); err != nil || flags.NArg() == 0 {
		return errors.New(usage)
	}
	if *dir == "" {
		temp, err := os.MkdirTemp("", "kubelab")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temp)
		*dir = temp
	}
	began := time.Now()
	starting, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	lab, err := kubelab.Start(starting, *dir, kubelab.Options{APIOnly: *apiOnly})
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "kubelab: ready after %.1f s in %s\n", time.Since(began).Seconds(), lab.Dir())
	cmd := exec.CommandContext(ctx, flags.Arg(0), flags.Args()[1:]...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+lab.Kubeconfig(), kubelab.EnvDir+"="+lab.Dir(), "KUBECACHEDIR="+lab.Dir()+"/cache")
	return errors.Join(foreground(cmd), lab.Close())
}

func foreground(cmd *exec.Cmd) error {
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 5 * time.Second
	return cmd.Run()
}
