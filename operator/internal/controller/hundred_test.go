// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package controller_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// TestHundredClusters runs the operator's program with 100 resources of three members. No member runs, so
// the operator has no connections to stores, as with quiet clusters.
func TestHundredClusters(t *testing.T) {
	const clusters, limit = 100, 200 << 10 // KiB
	s, program := startServer(t, "--service-cluster-ip-range=10.79.0.0/20"), filepath.Join(t.TempDir(), "operator")
	if out, err := exec.Command("go", "build", "-o", program, "../../cmd/gausskit-operator").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	ports, err := freeport.Take(1)
	s.must(err)
	address := fmt.Sprint("127.0.0.1:", ports[0])
	operator := exec.Command(program, "-image=operator:1", "-health=0", "-metrics="+address, "-kubeconfig="+s.lab.Kubeconfig())
	operator.Env = append(operator.Environ(), "GOGC=100") // make raises it for the compiler
	s.must(operator.Start())
	defer func() { _, _ = operator.Process.Kill(), operator.Wait() }() // it has no result
	for i := range clusters {
		c := &api.Cluster{Spec: api.Spec{Image: "postgres:15", Storage: api.Storage{Size: resource.MustParse("1Gi")}}}
		c.Namespace, c.Name = s.namespace, fmt.Sprint("c", i, "x")
		s.must(s.client.Create(t.Context(), c))
		s.answerProbe(c.Name, c.Spec.Image, podfs.Probe{Major: "15"})
		s.awaitMembers(c.Name)
	}
	sum := func(pattern string) (total int) {
		response, err := http.Get("http://" + address + "/metrics")
		s.must(err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		s.must(err)
		for _, m := range regexp.MustCompile(`(?m)^`+pattern+` (\d+)$`).FindAllSubmatch(text, -1) {
			value, _ := strconv.Atoi(string(m[1])) // it consists of digits
			total += value
		}
		return total
	}
	const writes, passes = `rest_client_requests_total\{.*method="(?:POST|PUT|PATCH|DELETE)".*`, `controller_runtime_reconcile_total\{.*`
	awaitPasses := func(n int) {
		want := sum(passes) + n
		testkit.Await(t, 2*time.Minute, "further passes", func() bool { return sum(passes) >= want })
	}
	awaitPasses(2 * clusters)
	before := sum(writes)
	if awaitPasses(10 * clusters); before == 0 || sum(writes) != before {
		t.Errorf("the operator's writes went from %d to %d, want some at first and no more", before, sum(writes))
	}
	status, err := os.ReadFile(fmt.Sprint("/proc/", operator.Process.Pid, "/status"))
	s.must(err)
	peak, _ := strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s+(\d+)`).FindSubmatch(status)[1])) // it consists of digits
	if t.Logf("RESULT the operator's peak memory with %d clusters is %d MiB", clusters, peak>>10); peak > limit {
		t.Errorf("the peak memory is %d KiB, want at most %d", peak, limit)
	}
}
