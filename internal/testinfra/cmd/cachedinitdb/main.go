// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command cachedinitdb takes the place of gs_initdb on the hosts of end-to-end tests:
//
//	cachedinitdb COPY_OF_GS_INITDB ARGUMENT...
//
// It runs the real program in $GAUSSHOME once for each set of options, and shares the result through package reuse.
// Each database then gets its own system identifier and password, so that no two clusters look related.
// Calls that differ from a manager's are passed on unchanged.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

const templatePassword = "Template_1"

func main() {
	if err := run(context.Background(), os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "cachedinitdb:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, program string, args []string) error {
	initdb := func(args ...string) error {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Args[0] = installed("gs_initdb") // it looks for the server beside this name
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		return cmd.Run()
	}
	if len(args) < 6 || args[0] != "-D" || !strings.HasPrefix(args[3], "--pwfile=") || args[4] != "-U" {
		return initdb(args...)
	}
	data, user := args[1], args[5]
	options := slices.Concat(args[2:3], args[4:])
	password, err := os.ReadFile(strings.TrimPrefix(args[3], "--pwfile="))
	if err != nil {
		return err
	}
	staged := filepath.Join(data, "staged") // the data directory exists, and may be a mount point
	key := fmt.Sprintf("%q", append([]string{installed("gs_initdb"), os.Getenv("LC_ALL"), os.Getenv("TZ")}, options...))
	err = reuse.Create(ctx, key, staged, func() error { return initdb(append([]string{"-D", staged, "-w", templatePassword}, options...)...) })
	if err != nil {
		return err
	}
	if err := moveUp(staged); err != nil {
		return err
	}
	if err := renewIdentifier(data); err != nil {
		return err
	}
	if err := setPassword(ctx, data, user, strings.TrimSuffix(string(password), "\n")); err != nil {
		return err
	}
	return allowCompressedTables(data)
}

func installed(program string) string { return filepath.Join(os.Getenv("GAUSSHOME"), "bin", program) }

// moveUp replaces a directory with its entries.
func moveUp(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Rename(filepath.Join(dir, e.Name()), filepath.Join(dir, "..", e.Name())); err != nil {
			return err
		}
	}
	return os.Remove(dir)
}

// setPassword starts the server, which also checks the new identifier.
func setPassword(ctx context.Context, data, user, password string) error {
	cmd := exec.CommandContext(ctx, installed("gaussdb"), "--single", "-D", data, "-c", "enable_dcf=off", "-c", "exit_on_error=on", "postgres")
	cmd.Stdin = strings.NewReader(fmt.Sprintf("ALTER ROLE %q IDENTIFIED BY %s REPLACE '%s';\n", user, quote.Literal(password), templatePassword))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot set the password: %w: %s", err, bytes.ReplaceAll(out, []byte(password), []byte("***")))
	}
	return nil
}

// allowCompressedTables sets the parameter that the untidy database needs, as an administrator would.
func allowCompressedTables(data string) error {
	file, err := os.OpenFile(filepath.Join(data, "postgresql.conf"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString("support_extended_features = on\n")
	return errors.Join(err, file.Close())
}
