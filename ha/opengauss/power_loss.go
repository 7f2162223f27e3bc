// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The server rewrites postgresql.conf and the index of the audit trail in place, and syncs neither (guc.cpp:
// write_guc_file; pgaudit.cpp: pgaudit_update_indexfile). A power loss can therefore leave them empty, or filled with zeros.

const auditIndex = "index_table_new"

// repairUnsyncedFiles repairs those files. The server must be stopped.
func (in *instance) repairUnsyncedFiles() {
	if err := in.restoreConf(); err != nil {
		in.log.Warn("cannot restore postgresql.conf", zap.Error(err))
	}
	if err := in.restartAuditTrail(); err != nil {
		in.log.Warn("cannot check the index of the audit trail", zap.Error(err))
	}
}

func isWhole(conf []byte) bool { return len(conf) > 0 && bytes.IndexByte(conf, 0) < 0 }

// hasLostContent is false for a file that cannot be read, which the start reports.
func hasLostContent(path string) bool {
	text, err := os.ReadFile(path)
	return err == nil && !isWhole(text)
}

// restoreConf replaces a postgresql.conf that has lost its content with the newest whole copy, if there is one.
func (in *instance) restoreConf() error {
	path := in.conf.Path()
	if !hasLostContent(path) {
		return nil
	}
	var newest fs.FileInfo
	var source string
	var content []byte
	for _, candidate := range []string{in.dir.RunPath(gsdata.StartedConf), path + ".bak", path + ".guc.bak"} {
		text, readErr := os.ReadFile(candidate)
		info, statErr := os.Stat(candidate)
		if readErr != nil || statErr != nil || !isWhole(text) || !bytes.HasSuffix(text, []byte("\n")) {
			continue
		}
		if newest == nil || info.ModTime().After(newest.ModTime()) {
			newest = info
			source, content = candidate, text
		}
	}
	if newest == nil {
		return nil
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	in.log.Warn("restoring postgresql.conf, which has lost its content; later changes by ALTER SYSTEM or gs_guc are missing",
		zap.String("from", source), zap.Time("written", newest.ModTime()))
	return in.dir.Write(target, content)
}

// keepConf saves the configuration with which a server starts, because the server's own backups are not synced either.
func (in *instance) keepConf() {
	text, err := os.ReadFile(in.conf.Path())
	if err == nil && isWhole(text) {
		err = in.dir.Write(in.dir.RunPath(gsdata.StartedConf), text)
	}
	if err != nil {
		in.log.Warn("cannot keep a copy of postgresql.conf", zap.Error(err))
	}
}

// restartAuditTrail sets the records aside if their index has lost its content. With zeros in the index, the auditor would
// fail every second, and a clean shutdown would wait for it indefinitely. With a new index, it would append to a file that
// no query reads.
func (in *instance) restartAuditTrail() error {
	c, _ := in.conf.Load() // the server reports an invalid file
	if c == nil {
		return nil
	}
	dir, _ := in.dir.Locate(cmp.Or(c.Effective()[auditParameter], gsdata.DefaultAuditDir))
	path := filepath.Join(dir, auditIndex)
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	var capacity [4]byte
	if _, err := f.Read(capacity[:]); capacity != [4]byte{} || (err != nil && !errors.Is(err, io.EOF)) {
		return err
	}
	aside := filepath.Join(dir, "unindexed-"+timeSuffix())
	in.log.Warn("the index of the audit trail has lost its content; setting the earlier records aside", zap.String("to", aside))
	return errors.Join(in.moveAuditFiles(dir, aside), atomicfile.SyncDir(dir))
}

// moveAuditFiles moves the index last, so that an interrupted move is repeated.
func (in *instance) moveAuditFiles(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := in.dir.MakeDir(to); err != nil {
		return err
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), "_adt") {
			continue
		}
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return os.Rename(filepath.Join(from, auditIndex), filepath.Join(to, auditIndex))
}
