// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// forgetful is a cluster whose engines report neither Timeline nor Streaming.
type forgetful struct{ hatest.EngineCluster }

func (c forgetful) Member(i int) hatest.EngineMember {
	return forgetfulMember{c.EngineCluster.Member(i)}
}

type forgetfulMember struct{ hatest.EngineMember }

func (m forgetfulMember) Engine() ha.Engine { return forgetfulEngine{m.EngineMember.Engine()} }

type forgetfulEngine struct{ ha.Engine }

func (e forgetfulEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.Engine.Observe(ctx)
	o.Timeline, o.Streaming = 0, false
	return o, err
}

// TestEngineFailureStatesItsRule runs the suite in a child process, where it fails.
func TestEngineFailureStatesItsRule(t *testing.T) {
	const child = "GAUSSKIT_TEST_FORGETFUL_ENGINE"
	if os.Getenv(child) != "" {
		hatest.TestEngine(t, func(t testing.TB) hatest.EngineCluster { return forgetful{newServerLab(t)} })
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$/ObserveChangesNothing", "-test.timeout=8s")
	cmd.Env = append(os.Environ(), child+"=1")
	out, _ := cmd.CombinedOutput()
	for _, want := range []string{
		"a cleanly stopped server: Timeline = 0, want a value other than 0\n",
		"the last observation of a standby: Streaming = false, want true\n",
		"the rule of ha.Engine: Observe fills the required fields",
	} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the suite printed\n%swant %q", out, want)
		}
	}
}
