// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"compress/gzip"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var imagesTo = flag.String("images", "", "write the images for the tests of examples/dssls into this directory")

// TestWriteImages writes a group of two volumes, compressed:
//
//	go test ./dss/volume -run TestWriteImages -images "$PWD/examples/dssls/testdata"
func TestWriteImages(t *testing.T) {
	if *imagesTo == "" {
		t.Skip("needs the flag -images")
	}
	img := writeImage(groupSpec{
		name: "data", volumes: []int64{14, 12},
		tree: []item{
			dir("pg_xlog", file("000000010000000000000001", "write-ahead log\n"), dir("archive_status")),
			dir("base", dir("1", file("1247", "a table\n"), file("1249", ""))),
			file("postgresql.conf", "port = 5432\n"),
			link("current", "+data/pg_xlog/000000010000000000000001"),
			link("gone", "+data/nothing"),
			{name: "open", kind: RegularFile, data: []byte("x"), flags: FlagDeleted},
		},
		recycled: []item{file("1259", "a dropped table\n")},
		pending:  pendingSample(),
	})
	for i, v := range img.vols {
		if err := v.compress(filepath.Join(*imagesTo, fmt.Sprintf("data%d.img.gz", i))); err != nil {
			t.Fatal(err)
		}
	}
}

var controlTo = flag.String("control", "", "write the image for the tests of ha/opengauss into this directory")

// TestWriteControlImage writes a group with a database's control file:
//
//	go test ./dss/volume -run TestWriteControlImage -control "$PWD/ha/opengauss/testdata"
func TestWriteControlImage(t *testing.T) {
	if *controlTo == "" {
		t.Skip("needs the flag -control")
	}
	img := writeImage(groupSpec{name: "data", volumes: []int64{14}, tree: []item{
		file("pg_control", "\x01\x02\x03\x04\x05\x06\x07\x08"+strings.Repeat("\x00", 504)),
	}})
	if err := img.vols[0].compress(filepath.Join(*controlTo, "control.img.gz")); err != nil {
		t.Fatal(err)
	}
}

func (m *memory) compress(name string) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	z := gzip.NewWriter(f)
	_, err = io.Copy(z, io.NewSectionReader(m, 0, m.size))
	return errors.Join(err, z.Close(), f.Close())
}
