// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package opengauss_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	hamember "github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// runExample runs an example that needs real servers, and compares its output with its comment "It prints".
func runExample(t *testing.T, example func(), source string) {
	t.Helper()
	out, err := os.Create(filepath.Join(t.TempDir(), "stdout"))
	testkit.Must(t, err)
	defer out.Close()
	stdout := os.Stdout
	os.Stdout = out
	example()
	os.Stdout = stdout

	got, err := os.ReadFile(out.Name())
	testkit.Must(t, err)
	text, err := os.ReadFile(source)
	testkit.Must(t, err)
	if want := regexp.MustCompile(`It prints:\s+// (.*\n)`).FindSubmatch(text); want == nil || string(got) != string(want[1]) {
		t.Errorf("the example in %s printed %q, want %q", source, got, want)
	}
}

func needInstalled(t *testing.T, file string) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(os.Getenv("GAUSSHOME"), file)); os.Getenv("GAUSSHOME") == "" || err != nil {
		t.Skipf("GAUSSHOME does not name an openGauss installation with %s", file)
	}
}

func TestExampleOfStreaming(t *testing.T) {
	needInstalled(t, "share/postgresql/postgres.bki")
	runExample(t, ExampleNew, "example_streaming_test.go")
}

func TestExampleOfDCF(t *testing.T) {
	needInstalled(t, "lib/libdcf.so")
	runExample(t, ExampleNew_dcf, "example_dcf_test.go")
}

func TestExampleOfSharedStorage(t *testing.T) {
	needInstalled(t, "bin/dssserver")
	dir, err := makeDir()
	testkit.Must(t, err)
	defer os.RemoveAll(dir)
	_, err = hamember.InitContext(t.Context(), filepath.Join(dir, "m1.yaml"), hamember.InitOptions{
		Cluster: "orders", Engine: hamember.OpenGauss, Programs: os.Getenv("GAUSSHOME"), Port: 27400, StorageTrial: true,
	})
	testkit.Must(t, err)
	t.Setenv("POOL", dir)
	runExample(t, ExampleNewShared, "example_shared_test.go")
}
