// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// errChanged means that another process modified the file concurrently.
var errChanged = errors.New("the file was modified concurrently")

func (s *Site) shell(ctx context.Context, n *Node, stdin []byte, script string, args ...string) (plan.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	r, err := s.run(ctx, n, stdin, append([]string{"sh", "-euc", script, "sh"}, args...)...)
	if err == nil && r.Exit != 0 && r.Exit != scripts.NotThere {
		err = fmt.Errorf("%s: %w", n.Name, &plan.ExitError{Program: "sh", Exit: r.Exit, Line: causeLine(string(r.Stderr))})
	}
	return r, err
}

// read returns the content of a file on a node. ok is false if the file does not exist.
func (s *Site) read(ctx context.Context, n *Node, path string) (text []byte, ok bool, err error) {
	r, err := s.shell(ctx, n, nil, scripts.ReadFile, path)
	if err != nil {
		return nil, false, fmt.Errorf("read %s: %w", path, err)
	}
	return r.Stdout, r.Exit == 0, nil
}

// write writes a file on a node, readable only by its owner.
func (s *Site) write(ctx context.Context, n *Node, path string, text []byte) error {
	if _, err := s.shell(ctx, n, text, scripts.WriteFile, path, ""); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// remove removes files and directories on a node.
func (s *Site) remove(ctx context.Context, n *Node, paths ...string) error {
	_, err := s.shell(ctx, n, nil, scripts.RemoveFiles, paths...)
	return err
}

// edit changes an existing file. It starts again if the file is replaced in the meantime, as it is
// on a standby whenever the primary reloads its own configuration files.
func (s *Site) edit(ctx context.Context, n *Node, path string, change func(text string) (string, error)) error {
	const tries = 3
	for try := 1; ; try++ {
		if err := s.editOnce(ctx, n, path, change); !errors.Is(err, errChanged) || try == tries {
			return err
		}
	}
}

func (s *Site) editOnce(ctx context.Context, n *Node, path string, change func(text string) (string, error)) error {
	old, ok, err := s.read(ctx, n, path)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("%s: %s does not exist", n.Name, path)
	}
	text, err := change(string(old))
	if err != nil || text == string(old) {
		return err
	}
	sum := sha256.Sum256(old)
	r, err := s.shell(ctx, n, []byte(text), scripts.ReplaceFile, path, hex.EncodeToString(sum[:]))
	if err == nil && r.Exit == scripts.NotThere {
		err = fmt.Errorf("%s: %w", n.Name, errChanged)
	}
	if err != nil {
		return fmt.Errorf("change %s: %w", path, err)
	}
	return nil
}
