// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo

package fakeclock_test

import (
	"fmt"
	_ "net" // makes this program dynamically linked
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/fakeclock"
)

func TestProgramsSeeTheOffset(t *testing.T) {
	if os.Getenv("GAUSSKIT_FAKE_CLOCK") != "" {
		fmt.Println(time.Now().Unix())
		return
	}
	clock := fakeclock.New(t)
	for _, offset := range []time.Duration{0, 720 * time.Hour, -time.Hour} {
		clock.Set(offset)
		for _, program := range [][]string{{"date", "+%s"}, {os.Args[0], "-test.run=" + t.Name()}} {
			cmd := exec.Command(program[0], program[1:]...)
			cmd.Env = append(os.Environ(), clock.Env()...)
			earliest := time.Now().Add(offset).Unix()
			out, err := cmd.CombinedOutput()
			var got int64
			_, _ = fmt.Sscan(string(out), &got)
			if err != nil || got < earliest || got > time.Now().Add(offset).Unix() {
				t.Errorf("with the offset %v, %s printed %q, %v; want about %d", offset, program[0], out, err, earliest)
			}
		}
	}
}
