// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology/recovery"
)

func TestHooksGetTextAsVariables(t *testing.T) {
	t.Setenv("PGPASSWORD", "secret")
	w, out := newWorld(false, 1, 0, 0).kill(0), filepath.Join(t.TempDir(), "out")
	j := recovery.NewJob(recovery.Record{Cluster: "orders", Plan: w.cluster.Plan(recovery.Request{Operation: recovery.Failover, Reason: "$(false) 'x'"})}, w.cluster)
	j.Alias = "a; b`c`"
	script := `printf '%s|' "$ORC_FAILED_HOST" "$ORC_SUCCESSOR_HOST:$ORC_SUCCESSOR_PORT" "$ORC_FAILURE_TYPE" "$ORC_REPLICA_HOSTS" $ORC_FAILURE_CLUSTER_ALIAS "$GAUSSKIT_REASON" "$PGPASSWORD" >"$0"`
	hooks := recovery.Hooks{AfterFailover: []recovery.Hook{{Run: []string{"/bin/false"}}, {Run: []string{"/bin/sh", "-c", script, out}, Timeout: time.Hour}}}
	if err := hooks.Run(t.Context(), recovery.AfterFailover, j); err == nil || !strings.Contains(err.Error(), "/bin/false") {
		t.Errorf("the first hook's error: %v", err)
	}
	if got, err := os.ReadFile(out); err != nil || string(got) != "s0|s1:1|DeadMaster|s1:1,s2:1|a__b_c_|$(false) 'x'||" {
		t.Errorf("got %q, %v; want the placeholders replaced, and nothing run by the shell", got, err)
	}
}

func TestFailedHookCancelsTheFailover(t *testing.T) {
	for _, moment := range []recovery.Moment{recovery.BeforeFailover, recovery.FenceHost} {
		w := newWorld(false, 0, 0).kill(0)
		w.cluster.Policy.Hooks = []recovery.Moment{recovery.BeforeFailover, recovery.FenceHost}
		j := recovery.NewJob(recovery.Record{Plan: w.cluster.Plan(recovery.Request{Operation: recovery.Failover})}, w.cluster)
		failing := []recovery.Hook{{Run: []string{"/bin/sh", "-c", `echo "not now" >&2; test $GAUSSKIT_HOOK != ` + string(moment)}, Timeout: time.Hour}}
		// The sqlOnly stub implements no operations, so any step on a server would fail the test.
		runner := recovery.Runner{Operator: sqlOnly{}, Hooks: recovery.Hooks{BeforeFailover: failing, Fence: failing}, Save: func(*recovery.Job) error { return nil }}
		if err := runner.Run(t.Context(), j); err != nil || j.Outcome != recovery.Failed || !strings.HasSuffix(j.Error, "not now") {
			t.Errorf("hook %s fails: Run = %v with record %+v; want a failed operation with the hook's message", moment, err, j.Record)
		}
	}
}
