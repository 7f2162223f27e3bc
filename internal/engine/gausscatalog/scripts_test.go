// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

// patchSpan leads from 5.0.0 to 5.0.3.
func patchSpan() Span { return Span{92848, 92862} }

// release returns scripts of all kinds with the given numbers, counted from 92000. Each has a line that names it.
func release(numbers ...int) fstest.MapFS {
	files := fstest.MapFS{"upgrade_sql/upgrade_catalog_maindb/._upgrade_catalog_maindb_92_852.sql": {Data: []byte("-- run metadata")}}
	for _, n := range numbers {
		for _, kind := range []string{upgradeBefore, rollbackBefore, upgradeAfter, rollbackAfter} {
			for _, db := range []string{"main", "other"} {
				name := fmt.Sprintf("upgrade_sql/%s_catalog_%sdb/%s_catalog_%[2]sdb_%[4]d_%03[5]d.sql", strings.TrimSuffix(kind, "-post"), db, kind, 92+n/1000, n%1000)
				files[name] = &fstest.MapFile{Data: fmt.Appendf(nil, "drop view if exists Information_Schema.tables cascade;\n-- run %s/%s/%d", kind, db, n)}
			}
		}
	}
	return files
}

func archive(t testing.TB, files fstest.MapFS) []byte {
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	w := tar.NewWriter(zipped)
	if err := errors.Join(w.AddFS(files), w.Close(), zipped.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func install(t *testing.T, files fstest.MapFS) string {
	home := t.TempDir()
	if err := os.CopyFS(home, files); err != nil {
		t.Fatal(err)
	}
	return home
}

func scriptsIn(input []byte) string {
	var names []string
	for _, m := range regexp.MustCompile(`(?m)^-- run (.*)$`).FindAllSubmatch(input, -1) {
		names = append(names, string(m[1]))
	}
	return strings.Join(names, " ")
}

func TestSelectionAndOrder(t *testing.T) {
	files := release(848, 852, 856, 862, 863)
	packed, err := Load(install(t, fstest.MapFS{Archive: {Data: archive(t, files)}}), patchSpan())
	unpacked, err2 := Load(install(t, files), patchSpan())
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	if packed.Digest() != unpacked.Digest() {
		t.Error("the archive and its directory have different digests")
	}
	for database, kind := range map[string]string{"postgres": "main", "orders": "other"} {
		want := strings.ReplaceAll("rollback/X/862 rollback/X/856 rollback/X/852 upgrade/X/852 upgrade/X/856 upgrade/X/862", "X", kind)
		kinds, to := route(Prepare, untouched)
		if got := scriptsIn(packed.transaction(database, kinds, to)); got != want {
			t.Errorf("the scripts for %s are %s, want %s", database, got, want)
		}
	}
}

func TestUnusableScripts(t *testing.T) {
	whole := archive(t, release(852, 856, 862))
	twice := release(852, 856, 862)
	twice["upgrade_sql/copy/upgrade_catalog_maindb/upgrade_catalog_maindb_92_852.sql"] = &fstest.MapFile{}
	for want, files := range map[string]fstest.MapFS{
		"copy upgrade_sql.tar.gz": {},
		"another release":         release(852, 856),
		"occurs twice":            twice,
		"unexpected EOF":          {Archive: {Data: whole[:len(whole)-3]}},
		"invalid header":          {Archive: {Data: []byte("<html>Not found</html>")}},
	} {
		if _, err := Load(install(t, files), patchSpan()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Load = %v, want an error with %q", err, want)
		}
	}
	if err := CheckUndo(Span{92862, 92974}, t.TempDir()); err == nil {
		t.Error("an upgrade from 5.0.3 to 6.0 passes without the scripts of 5.0.3")
	}
	if err := CheckUndo(Span{92854, 92862}, t.TempDir()); err != nil {
		t.Errorf("CheckUndo within a series: %v; want no error", err)
	}
}

func TestScriptsOfAnEarlierReleaseAreRefused(t *testing.T) {
	of602 := []int{941, 954, 962, 964, 967, 974, 1025, 1030}
	for _, c := range []struct {
		span    Span
		numbers []int
		usable  bool
	}{
		{Span{92954, 92974}, of602, true},
		{Span{92974, 93042}, of602, false},
		{Span{92974, 93060}, of602, false},
		{Span{92954, 92980}, of602, false}, // a later patch release
		{Span{92954, 92980}, append([]int{978}, of602...), true},
		{Span{92974, 93060}, []int{1025, 1042}, false},
		{Span{92974, 93060}, []int{1025, 1042, 1060}, true},
		{Span{92854, 92861}, []int{856, 860}, true}, // 5.0.2 has no script of its own number
	} {
		if _, err := Load(install(t, release(c.numbers...)), c.span); (err == nil) != c.usable {
			t.Errorf("Load(%v) with the scripts %v = %v, want usable = %v", c.span, c.numbers, err, c.usable)
		}
	}
	home := install(t, release(1060))
	scripts, err := Load(home, Span{92974, 93060})
	if err != nil || scripts.CheckOrigin(home) == nil || scripts.CheckOrigin(install(t, release(of602...))) != nil {
		t.Errorf("CheckOrigin must refuse exactly the old directory with the same scripts; Load: %v", err)
	}
}

func TestDamagedArchivesNeverGiveOtherScripts(t *testing.T) {
	whole, random := archive(t, release(852, 856, 862)), rand.New(rand.NewPCG(1, 2))
	want := &Scripts{Span: patchSpan()}
	if err := want.readArchive(bytes.NewReader(whole)); err != nil {
		t.Fatal(err)
	}
	for range 200 {
		damaged, at := bytes.Clone(whole), random.IntN(len(whole))
		damaged[at] ^= 1 << random.IntN(8)
		if got := (&Scripts{Span: patchSpan()}); got.readArchive(bytes.NewReader(damaged)) == nil && got.Digest() != want.Digest() {
			t.Errorf("a changed byte at %d gives other scripts, want an error", at)
		}
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(archive(f, release(848, 852)))
	f.Fuzz(func(t *testing.T, data []byte) {
		s := &Scripts{Span: patchSpan()}
		_ = s.readArchive(bytes.NewReader(data))
		for _, c := range s.list {
			if c.number <= s.From || c.number > s.To || c.name != filepath.Base(c.name) {
				t.Errorf("the script %q was selected for %v", c.name, s.Span)
			}
		}
	})
}
