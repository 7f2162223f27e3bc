// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/sql"
)

// Hold writes rows that do not fit into work_mem to a temporary file, as a real
// server does.
func (e *env) Hold(rows int) error {
	const rowBytes = 16
	if int64(rows)*rowBytes > e.c.workMem() {
		return e.c.s.spill(rows * rowBytes)
	}
	return nil
}

// workMem returns the memory limit of a query, in bytes.
func (c *session) workMem() int64 {
	const fallback = 64 << 20
	p := conf.Param{Name: "work_mem", Kind: conf.KindInt, Unit: conf.UnitKB, Max: 1 << 31}
	v, err := p.Parse(c.show(p.Name))
	if err != nil {
		return fallback
	}
	return int64(v.Bytes())
}

// spill writes a temporary file and removes it.
func (s *Server) spill(bytes int) error {
	dir := filepath.Join(string(s.dir), "base", "pgsql_tmp")
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return cannotSpill(dir, err)
	}
	f, err := os.CreateTemp(dir, "pgsql_tmp")
	if err != nil {
		return cannotSpill(filepath.Join("base", "pgsql_tmp"), err)
	}
	_, err = f.WriteString(strings.Repeat("x", bytes))
	if err := errors.Join(err, f.Close(), os.Remove(f.Name())); err != nil {
		return cannotSpill(f.Name(), err)
	}
	return nil
}

// cannotSpill returns the error of a server whose disk is full or rejects writes.
func cannotSpill(name string, err error) error {
	code := "58030"
	switch {
	case errors.Is(err, fs.ErrPermission):
		code = "42501"
	case strings.Contains(err.Error(), "no space left"):
		code = "53100"
	}
	return sql.Errorf(code, "could not create temporary file %q: %v", name, err)
}
