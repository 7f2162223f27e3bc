// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/deploy/archive"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// server returns the smallest program for arm64 that package elf reads.
func server(t testing.TB) string {
	var b bytes.Buffer
	header := elf.Header64{Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Machine: uint16(elf.EM_AARCH64), Version: 1}
	testkit.Must(t, binary.Write(&b, binary.LittleEndian, header))
	return b.String()
}

// pack returns a tar.gz file with pairs of a name and its content. Content that begins with "->" makes a link.
func pack(t testing.TB, pairs ...string) string {
	var b bytes.Buffer
	zipper := gzip.NewWriter(&b)
	w := tar.NewWriter(zipper)
	for i := 0; i < len(pairs); i += 2 {
		h := &tar.Header{Name: pairs[i], Mode: 0o700, Size: int64(len(pairs[i+1]))}
		if target, ok := strings.CutPrefix(pairs[i+1], "->"); ok {
			h = &tar.Header{Name: pairs[i], Typeflag: tar.TypeSymlink, Linkname: target}
		}
		testkit.Must(t, w.WriteHeader(h))
		_, err := w.Write([]byte(pairs[i+1])[:h.Size])
		testkit.Must(t, err)
	}
	testkit.Must(t, w.Close(), zipper.Close())
	return b.String()
}

func open(t testing.TB, content string) (*archive.Archive, error) {
	path := filepath.Join(t.TempDir(), "archive")
	testkit.Must(t, os.WriteFile(path, []byte(content), 0o600))
	a, err := archive.Open(path)
	if err == nil {
		t.Cleanup(a.Close)
	}
	return a, err
}

func unpack(a *archive.Archive, dir string) error {
	content, prefix := a.Content()
	return archive.Unpack(content, prefix, dir)
}

func TestLayoutsOfTheDistribution(t *testing.T) {
	plain := pack(t, "./bin/gaussdb", server(t), "./lib/libpq.so", "->libpq.so.5", "./lib/libpq.so.5", "library")
	for name, content := range map[string]string{
		"server":        plain,
		"one directory": pack(t, "README", "text", "app/lib/libpq.so.5", "library", "app/lib/libpq.so", "->libpq.so.5", "app/bin/gaussdb", server(t)),
		"all":           pack(t, "openGauss-OM-6.0.2.tar.gz", strings.Repeat("x", 3<<20), "openGauss-Server-6.0.2.tar.bz2", plain, "upgrade_sql.tar.gz", "x"),
	} {
		a, err := open(t, content)
		testkit.Must(t, err)
		dir := t.TempDir()
		testkit.Must(t, unpack(a, dir), unpack(a, dir)) // also over an earlier attempt
		library, err := os.ReadFile(dir + "/lib/libpq.so")
		info, missing := os.Stat(dir + "/" + archive.Server)
		testkit.Must(t, err, missing)
		if a.Machine != "arm64" || a.Build != archive.BuildOf(info.Size()) || info.Mode().Perm()&0o100 == 0 || string(library) != "library" {
			t.Errorf("%s: got the archive %+v, the mode %v and the library %q; want an executable for arm64", name, a, info.Mode(), library)
		}
	}
}

func TestDamageIsFound(t *testing.T) {
	whole := pack(t, "bin/gaussdb", server(t), "lib/libpq.so.5", "library")
	for name, content := range map[string]string{
		"empty": "", "a web page": "<html>Not Found</html>", "cut": whole[:len(whole)-4], "checksum": whole[:len(whole)-8] + "12345678",
		"no server": pack(t, "script/gs_om", "text"), "no program": pack(t, "bin/gaussdb", "text"), "outside": pack(t, "../x", "text", "bin/gaussdb", server(t)),
	} {
		if _, err := open(t, content); err == nil || !strings.Contains(err.Error(), "is damaged") {
			t.Errorf("%s: Open = %v, want a damaged archive", name, err)
		}
	}
}

func TestLinksDoNotLeadOutside(t *testing.T) {
	outside := t.TempDir()
	a, err := open(t, pack(t, "bin/gaussdb", server(t), "lib", "->"+outside, "lib/file", "text"))
	testkit.Must(t, err)
	err = unpack(a, t.TempDir())
	if written, _ := os.ReadDir(outside); err == nil || len(written) > 0 {
		t.Errorf("Unpack = %v and wrote %v outside, want an error", err, written)
	}
}

func FuzzOpen(f *testing.F) {
	f.Add(pack(f, "bin/gaussdb", server(f)))
	f.Fuzz(func(t *testing.T, content string) {
		if a, err := open(t, content); err == nil && a.Machine == "" {
			t.Error("Open accepted an archive without a server")
		}
	})
}
