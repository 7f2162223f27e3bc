// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/rollout"
	"github.com/gausskit/gausskit/internal/message/redact"
)

// bundleDir is the directory of all files in a support bundle.
const bundleDir = "gausskit-support/"

// supportCommand is "gausskit support-bundle".
type supportCommand struct {
	deployCommands

	clusterFile, since, until string
}

func (p *supportCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "support-bundle [FILE]",
		Short: "Collect status, history, settings, versions and recent logs, without secrets or rows",
		Long: "Collect status, history, settings, versions and this host's recent logs in a new tar.gz file. The cluster need not be running.\n" +
			"With --hosts, collect them over SSH from all hosts of a cluster file.\n" +
			"Secrets, the arguments of programs, and server messages that can contain statements or rows are omitted. Names and addresses are kept.",
		Example: "  gausskit support-bundle\n  gausskit support-bundle /tmp/m1.tar.gz\n  gausskit support-bundle --hosts cluster.yaml --since 2h",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage(fmt.Errorf("%s takes one file name, but got %d", cmd.CommandPath(), len(args)))
			}
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			during, err := parsePeriod(p.since, p.until, time.Now())
			if err != nil {
				return usage(err)
			}
			collect := p.thisHost
			if p.clusterFile != "" {
				collect = p.allHosts
			}
			files, err := collect(cmd.Context(), during)
			if err != nil {
				return err
			}
			name := "gausskit-support-" + time.Now().UTC().Format("20060102T150405Z") + ".tar.gz"
			if len(args) > 0 {
				name = args[0]
			}
			if err := writeArchive(name, files); err != nil {
				return fmt.Errorf("cannot write the bundle: %w", err)
			}
			_, err = fmt.Fprintf(p.out, "wrote %s; read it before you send it\n", name)
			return err
		},
	}
	cmd.Flags().StringVar(&p.clusterFile, "hosts", "", "collect from all hosts of this cluster `file`")
	cmd.Flags().StringVar(&p.since, "since", "", "collect the logs from this `time`: "+pastHelp)
	cmd.Flags().StringVar(&p.until, "until", "", "collect the logs up to this `time`")
	p.addSSHFlag(cmd)
	return cmd
}

func (p *supportCommand) thisHost(ctx context.Context, during period) (map[string]string, error) {
	path := cmp.Or(p.options.config, defaultConfig)
	cfg, err := member.Load(path) // the check in the bundle reports mistakes
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, usage(err)
	}
	secrets, err := secretsOf(&cfg)
	if err != nil {
		return nil, fmt.Errorf("cannot read a secret to remove it from the bundle; run this command as root: %w", err)
	}
	files := p.commandOutputs(ctx, path, secrets)
	maps.Copy(files, hostFiles(ctx, &cfg, secrets, during))
	if text, err := json.Marshal(cfg); err == nil {
		files["member.json"] = secrets.JSON(string(text))
	}
	return files, nil
}

// allHosts returns a directory for each host. It fails only if no host answers.
func (p *supportCommand) allHosts(ctx context.Context, during period) (map[string]string, error) {
	f, o, err := p.load(p.clusterFile)
	if err != nil {
		return nil, err
	}
	files, collected := map[string]string{}, 0
	err = rollout.Bundles(ctx, f, o, during.flags(), func(name string, bundle io.Reader, err error) {
		if err == nil {
			err = readArchive(bundle, name, files)
		}
		if err != nil {
			fmt.Fprintf(p.errOut, "warning: %s: %s\n", name, plain(err.Error()))
			files[name+"/error.txt"] = fmt.Sprintln(err)
			return
		}
		collected++
	})
	if err == nil && collected == 0 {
		err = errors.New("no host has sent a bundle")
	}
	return files, err
}

// readArchive adds the files of a bundle below a directory.
func readArchive(bundle io.Reader, dir string, files map[string]string) error {
	unzipped, err := gzip.NewReader(bundle)
	if err != nil {
		return err
	}
	for entries := tar.NewReader(unzipped); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		text, err := io.ReadAll(entries)
		if err != nil {
			return err
		}
		files[dir+"/"+filepath.Base(header.Name)] = string(text)
	}
}

// commandOutputs runs the commands that inspect the cluster. Each may wait for the store, so they run at the same time.
func (p *program) commandOutputs(ctx context.Context, path string, secrets redact.Secrets) map[string]string {
	commands := map[string]string{
		"version.txt": "version", "status.txt": "status", "status.json": "status -o json", "explain.txt": "explain",
		"history.txt": "history -n 100", "settings-history.txt": "history --settings", "settings.txt": "show-config",
		"server-settings.json": "show-config --server -o json", "store.txt": "store status", "check.txt": "member --check",
	}
	var (
		mu      sync.Mutex
		files   = map[string]string{}
		workers sync.WaitGroup
	)
	for name, line := range commands {
		workers.Go(func() {
			var out, errOut bytes.Buffer
			sub := program{helpers: p.helpers, in: io.MultiReader(), out: &out, errOut: &errOut, env: p.env, open: p.open}
			o := &p.options
			sub.run(ctx, append(strings.Fields(line), "--config="+path, "--etcd="+o.etcd, "--prefix="+o.prefix, "--cluster="+o.cluster))
			clean := secrets.Text
			if strings.HasSuffix(name, ".json") {
				clean = secrets.JSON
			}
			mu.Lock()
			defer mu.Unlock()
			files[name] = clean(out.String()) + secrets.Text(errOut.String())
		})
	}
	workers.Wait()
	return files
}

// writeArchive creates a private file. It does not replace an existing one.
func writeArchive(path string, files map[string]string) error {
	var packed bytes.Buffer
	zipper := gzip.NewWriter(&packed)
	archive := tar.NewWriter(zipper)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := tar.Header{Name: bundleDir + name, Mode: 0o600, Size: int64(len(files[name])), ModTime: time.Now()}
		if err := archive.WriteHeader(&header); err != nil {
			return err
		}
		if _, err := io.WriteString(archive, files[name]); err != nil {
			return err
		}
	}
	if err := errors.Join(archive.Close(), zipper.Close()); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(packed.Bytes())
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
