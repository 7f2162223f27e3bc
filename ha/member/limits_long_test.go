// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package member_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestSilentPipesTimeOut(t *testing.T) {
	idle, held := fifo(t), fifo(t)
	if _, err := member.NewLogger(member.Log{File: idle}); err == nil {
		t.Error("a log without a reader was opened")
	}
	writer, err := os.OpenFile(held, os.O_RDWR, 0)
	testkit.Must(t, err)
	defer writer.Close()
	errs, n := make(chan error), 0
	for _, path := range []string{idle, held} {
		for _, read := range readers(path) {
			n++
			go func() { errs <- read() }()
		}
	}
	for range n {
		if err := <-errs; err == nil || !strings.Contains(err.Error(), "a pipe without a writer") {
			t.Error(err)
		}
	}
}
