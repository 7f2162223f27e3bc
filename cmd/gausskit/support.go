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
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/message/redact"
)

func (p *program) supportBundleCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "support-bundle [FILE]",
		Short: "Collect status, history, settings, versions and recent logs, without secrets or rows",
		Long: "Collect status, history, settings, versions and this host's recent logs in a new tar.gz file. The cluster need not be running.\n" +
			"Secrets, the arguments of programs, and server messages that can contain statements or rows are omitted. Names and addresses are kept.",
		Example: "  gausskit support-bundle\n  gausskit support-bundle /tmp/m1.tar.gz",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage(fmt.Errorf("%s takes one file name, but got %d", cmd.CommandPath(), len(args)))
			}
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			path := cmp.Or(p.options.config, defaultConfig)
			cfg, err := member.Load(path) // the check in the bundle reports mistakes
			if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
				return usage(err)
			}
			secrets, err := secretsOf(&cfg)
			if err != nil {
				return fmt.Errorf("cannot read a secret to remove it from the bundle; run this command as root: %w", err)
			}
			name := "gausskit-support-" + time.Now().UTC().Format("20060102T150405Z") + ".tar.gz"
			if len(args) > 0 {
				name = args[0]
			}
			files := p.commandOutputs(cmd.Context(), path, secrets)
			maps.Copy(files, hostFiles(cmd.Context(), &cfg, secrets))
			if text, err := json.Marshal(cfg); err == nil {
				files["member.json"] = secrets.JSON(string(text))
			}
			if err := writeArchive(name, files); err != nil {
				return fmt.Errorf("cannot write the bundle: %w", err)
			}
			_, err = fmt.Fprintf(p.out, "wrote %s; read it before you send it\n", name)
			return err
		},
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
		header := tar.Header{Name: "gausskit-support/" + name, Mode: 0o600, Size: int64(len(files[name])), ModTime: time.Now()}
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
