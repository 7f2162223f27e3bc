// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/copycheck"
)

// CheckReadable returns an error if the server cannot read a file that another member needs for a build. If ctx is
// done first, the result covers the files that were checked until then.
func (e *Engine) CheckReadable(ctx context.Context) error {
	return e.sendable.Unreadable(ctx, e.copySource())
}

func (e *Engine) copySource() copycheck.Source {
	src := copycheck.Source{DataDir: e.cfg.DataDir, User: e.programs.current().User}
	loaded, _ := e.conf.Load() // other checks report an invalid configuration
	if loaded == nil {
		src.Skips = func(string) bool { return true }
		return src
	}
	src.Skips = buildFilter{dataDir: e.cfg.DataDir, settings: loaded.Effective()}.skips
	return src
}

// What a full build leaves out (basebackup.cpp: sendDir, IsSkipDir and IsSkipPath).
var ( // read-only
	unsentPaths = []string{
		"pg_xlog", "pg_replslot", "pg_location", "full_upgrade_bak", "postmaster.pid", "postmaster.opts", "gs_gazelle.conf", "pg_ctl.lock",
		"postgresql.conf", "postgresql.conf.lock", "postgresql.conf.bak", "postgresql.conf.bak.old", "client.crt", "client.key", "gaussdb.state",
		"gs_build.pid", "disc_readonly_test", "delay_xlog_recycle", "delay_ddl_recycle", "global/config_exec_params", "mot.ctrl",
	}
	unsentPathPrefixes = []string{"global/pg_dw", "pg_rewind_bak", "pg_rewind_filemap", "chkpt_"}
	unsentNames        = []string{"backup_label", "disable_conn_file", "postgresql.conf.guc.bak", "pg_errorinfo", "server.key.cipher", "server.key.rand"}
	unsentNamePrefixes = []string{"pgsql_tmp", "standby_read"}
	// The server compares these settings with plain names. The values are their defaults.
	unsentSettings = map[string]string{
		"log_directory": "pg_log", "ssl_cert_file": "server.crt", "ssl_key_file": "server.key", "ssl_ca_file": "", "ssl_crl_file": "",
	}
)

// buildFilter selects the files that a server with the given settings sends for a full build.
type buildFilter struct {
	dataDir  string
	settings map[string]string
}

func (f buildFilter) skips(name string) bool {
	base := path.Base(name)
	if path.Dir(path.Dir(name)) == gsdata.TablespaceLinks {
		return !strings.HasPrefix(base, "PG_") || !strings.HasSuffix(base, "_"+f.settings[gsconf.NodeParameter])
	}
	for setting, standard := range unsentSettings {
		if base == cmp.Or(f.settings[setting], standard) {
			return true
		}
	}
	byPath := slices.Contains(unsentPaths, name) || hasAnyPrefix(name, unsentPathPrefixes)
	byName := slices.Contains(unsentNames, base) || hasAnyPrefix(base, unsentNamePrefixes)
	return byPath || byName || f.holdsDCFLog(name)
}

// holdsDCFLog reports whether an entry is one of DCF's directories, or is above one (IsDCFPath).
func (f buildFilter) holdsDCFLog(name string) bool {
	return slices.ContainsFunc([]string{"dcf_data_path", "dcf_log_path"}, func(setting string) bool {
		return f.settings[setting] != "" && engine.Within(filepath.Join(f.dataDir, name), f.settings[setting])
	})
}

func hasAnyPrefix(text string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}
