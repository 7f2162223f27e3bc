// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cc runs the C compiler for tests that build a stand-in for a C library from source.
// Programs that use the SDK do not need it.
package cc

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
)

// ErrMissing means that no C compiler is installed.
var ErrMissing = errors.New("cc: no C compiler (cc, gcc or clang)")

// Compile runs cc -std=gnu11 -O2 -g -Wall -Wextra -Werror args. The error is ErrMissing or includes
// the compiler's output.
func Compile(ctx context.Context, args ...string) error {
	for _, name := range []string{"cc", "gcc", "clang"} {
		cc, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		args = append(strings.Fields("-std=gnu11 -O2 -g -Wall -Wextra -Werror"), args...)
		if out, err := exec.CommandContext(ctx, cc, args...).CombinedOutput(); err != nil {
			return fmt.Errorf("cc: %s %s: %w\n%s", name, strings.Join(args, " "), err, out)
		}
		return nil
	}
	return ErrMissing
}
