// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package prewarm_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/engine/prewarm"
)

func layout() prewarm.Layout { return prewarm.Layout{BlockSize: 8192, SegmentBlocks: 131072} }

func TestLoad(t *testing.T) {
	var run strings.Builder
	for block := range 70 {
		fmt.Fprintf(&run, "5,1663,10,0,%d\n", block)
	}
	for _, c := range []struct {
		list, file string
		want       []int64 // blocks of each request
	}{
		{"5,1663,10,0,7\n5,1663,10,0,3\n5,1663,10,0,4\n", "base/5/10", []int64{2, 1}},
		{run.String(), "base/5/10", []int64{16, 16, 16, 16, 6}},
		{"5,1663,10,0,262144\n", "base/5/10.2", []int64{1}},
		{"5,1663,10,1,0\n", "base/5/10_fsm", []int64{1}},
		{"0,1664,10,2,0\n", "global/10_vm", []int64{1}},
		{"5,99,10,0,0\n", "pg_tblspc/99/PG_15_202209061/5/10", []int64{1}},
		{"5,1663,11,0,0\n5,98,10,0,0\n5,1663,10,3,0\n", "base/5/10", nil},
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, c.file)
		list, err := prewarm.Parse(strings.NewReader("<<1>>\n"+c.list), layout())
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		var got []int64
		err = list.Load(dir, func(n int64) error {
			got = append(got, n/8192)
			return nil
		})
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("Load requested %v blocks of %s, error %v; want %v", got, c.file, err, c.want)
		}
		stop := errors.New("stop")
		if err := list.Load(dir, func(int64) error { return stop }); c.want != nil && !errors.Is(err, stop) {
			t.Errorf("Load() = %v, want the error of its callback", err)
		}
	}
}

func TestParseRejectsDamage(t *testing.T) {
	for _, line := range []string{"1,2,3,4", "1,2,3,4,5,6", "1,2,3,4,-5", "1,2,../3,4,5", "1,2,3,4,4294967296", "<<1>>"} {
		if _, err := prewarm.Parse(strings.NewReader("<<1>>\n"+line+"\n"), layout()); err == nil {
			t.Errorf("Parse accepted the line %q", line)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("<<2>>\n5,1663,10,0,4294967295\n0,1664,1,9,0\n")
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := prewarm.Parse(strings.NewReader(text), layout())
		if err := list.Load(dir, func(int64) error { return errors.New("found a block") }); err != nil {
			t.Errorf("Load() = %v in an empty directory, want nil", err)
		}
	})
}
