// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clib_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/testinfra/cc"
)

// sample compiles the C library in testdata and writes it to dir.
func sample(t *testing.T, dir string) string {
	t.Helper()
	if !clib.Enabled {
		t.Skip("built without cgo")
	}
	path := filepath.Join(dir, "libsample.so")
	err := cc.Compile(t.Context(), "-shared", "-fPIC", "-o", path, filepath.Join("testdata", "sample.c"))
	if errors.Is(err, cc.ErrMissing) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func TestMissingFunctionsAreErrorsOfTheirCalls(t *testing.T) {
	lib, err := clib.Open(sample(t, t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	defer lib.Close()
	var one, three, four, five clib.Func
	if err := lib.Resolve([]clib.Symbol{{Name: "sample_one", Func: &one}, {Name: "sample_three", Func: &three, Optional: true}}); err != nil {
		t.Fatal(err)
	}
	if one == nil || three != nil {
		t.Errorf("sample_one %v, sample_three %v", one, three)
	}
	err = lib.Resolve([]clib.Symbol{{Name: "sample_four", Func: &four}, {Name: "sample_one", Func: &one}, {Name: "sample_five", Func: &five}})
	var missing *clib.SymbolError
	if !errors.As(err, &missing) || strings.Join(missing.Names, " ") != "sample_four sample_five" || !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("error %v; want ErrUnsupported with the names sample_four and sample_five", err)
	}
	for _, name := range []string{"", "sample_three", "sample_one\x00"} {
		if f, err := lib.Lookup(name); f != nil || !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("Lookup(%q) = %v, %v; want ErrUnsupported", name, f, err)
		}
	}
}

func TestOpenFindsLibrariesOfGaussHome(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "lib"), 0o700); err != nil {
		t.Fatal(err)
	}
	path := sample(t, filepath.Join(home, "lib"))
	t.Setenv("GAUSSHOME", home)
	lib, err := clib.Open("libsample.so")
	if err != nil {
		t.Fatal(err)
	}
	if lib.Name() != path {
		t.Errorf("opened %s, want %s", lib.Name(), path)
	}
	if err := lib.Close(); err != nil {
		t.Error(err)
	}
}

func TestFind(t *testing.T) {
	home := t.TempDir()
	if err := os.MkdirAll(filepath.Join(home, "lib", "libthere.so"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ name, home, want string }{
		{"/a/libthere.so", home, "/a/libthere.so"},
		{"./libthere.so", home, "./libthere.so"},
		{"libthere.so", home, filepath.Join(home, "lib", "libthere.so")},
		{"libthere.so", "", "libthere.so"},
		{"libnot.so", home, "libnot.so"},
	} {
		if got := clib.Find(test.name, func(string) string { return test.home }); got != test.want {
			t.Errorf("Find(%q) with GAUSSHOME=%q: %s, want %s", test.name, test.home, got, test.want)
		}
	}
}

func TestOpenReportsTheCause(t *testing.T) {
	for _, name := range []string{"", "a\x00b", filepath.Join(t.TempDir(), "libnone.so")} {
		lib, err := clib.Open(name)
		if err == nil || lib != nil || !strings.HasPrefix(err.Error(), "clib: open library") {
			t.Errorf("Open(%q) = %v, %v; want an error about opening the library", name, lib, err)
		}
	}
	_, err := clib.Open("/nowhere/libnone.so")
	if clib.Enabled != !errors.Is(err, clib.ErrNoCgo) {
		t.Errorf("cgo %v: %v; want ErrNoCgo exactly without cgo", clib.Enabled, err)
	}
}

func ExampleOpen() {
	_, err := clib.Open("/nowhere/libdssapi.so")
	fmt.Println(err != nil)
	// Output: true
}
