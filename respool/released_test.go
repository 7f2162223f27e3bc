// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"errors"
	"testing"

	"github.com/gausskit/gausskit/respool"
)

// TestFingerprintsMatchTheRelease compares each plan with the fingerprint that release c33d067b computes
// for it. If the fingerprints differ, neither version can resume a plan that the other has started.
// Progress of that release has no outline (see plan.Progress), so never update the expected values.
func TestFingerprintsMatchTheRelease(t *testing.T) {
	const root = "/srv/x"
	all := plans(t, root)
	all["two-5.0.3"], all["two-stream"] = otherPairs(t)
	shared, agent, unmanaged := small(root), small(root), small(root)
	shared.Storage, shared.LockDir = respool.StorageShared, ""
	for i := range shared.Groups {
		shared.Groups[i].Size = 0
	}
	agent.Manager.Socket = root + "/app/bin/agent.socket"
	unmanaged.Manager.Kind = respool.ManagerNone
	var errs [4]error
	all["shared"], errs[0] = shared.Plan()
	all["agent"], errs[1] = agent.Plan()
	all["unmanaged"], errs[2] = unmanaged.Plan()
	all["copy"], errs[3] = managedPair(root).CopyPlan()
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"agent":       "90b51d362f15d623",
		"copy":        "42cffbb96bfeca8e",
		"one":         "a755c7a4114c8f37",
		"shared":      "dfee5ea8348fa06f",
		"simulated":   "d367ecad36c65afa",
		"stopped":     "ceef5f68ab2fc7b9",
		"two":         "b166c97cec0ac2db",
		"two-5.0.3":   "973713695e97de8a",
		"two-stopped": "8dd0b87e39c18cec",
		"two-stream":  "9b30eb8472552560",
		"unmanaged":   "0f1095f73ea2ad16",
	}
	for name, p := range all {
		if got := p.Fingerprint(); got != want[name] {
			t.Errorf("%s: got %q; want the fingerprint of the released plan", name, got)
		}
	}
}
