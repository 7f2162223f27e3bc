// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// File is the content of a file. The name appears in errors.
type File struct {
	Name string
	Text []byte
}

// Source is the configuration of one Patroni member.
type Source struct {
	// Local holds patroni.yml. If there are several files, later ones override earlier ones.
	Local []File
	// Dynamic is the cluster's dynamic configuration, as YAML or JSON.
	Dynamic File
	// HBA is the text of pg_hba.conf. It is used if Patroni does not manage that file.
	HBA string
	// Env returns the value of a variable in Patroni's environment. It may be nil.
	Env func(name string) string

	canOpen func(device string) bool // set by Load
}

// Load reads a member's configuration. As with Patroni, path is a file or a directory of YAML files.
// The dynamic argument names a file with the output of patronictl show-config. If it is empty, Load
// reads the copy of the dynamic configuration that Patroni keeps in the data directory.
func Load(path, dynamic string, env func(string) string) (Source, error) {
	s, paths := Source{Env: env}, []string{path}
	if entries, err := os.ReadDir(path); err == nil {
		paths = nil
		for _, e := range entries {
			if ext := filepath.Ext(e.Name()); !e.IsDir() && (ext == ".yml" || ext == ".yaml") {
				paths = append(paths, filepath.Join(path, e.Name()))
			}
		}
	}
	for _, name := range paths {
		text, err := configfile.ReadFile(name, configfile.MaxSize)
		if err != nil {
			return Source{}, fmt.Errorf("patroni: cannot read the configuration: %w", err)
		}
		s.Local = append(s.Local, File{name, text})
	}
	local, err := s.local()
	if err != nil {
		return Source{}, fmt.Errorf("patroni: %w", err)
	}
	dataDir, _ := local.take("postgresql.data_dir").(string)
	if dataDir == "" {
		return Source{}, fmt.Errorf("patroni: %s is not the configuration of a Patroni member: postgresql.data_dir is missing", path)
	}
	s.Dynamic.Name = cmp.Or(dynamic, filepath.Join(dataDir, "patroni.dynamic.json"))
	if s.Dynamic.Text, err = configfile.ReadFile(s.Dynamic.Name, configfile.MaxSize); err != nil {
		return Source{}, fmt.Errorf("patroni: cannot read the dynamic configuration (a file with the output of patronictl show-config also works): %w", err)
	}
	rules, _ := configfile.ReadFile(filepath.Join(dataDir, "pg_hba.conf"), configfile.MaxSize) // Convert reports missing rules
	s.HBA, s.canOpen = string(rules), func(device string) bool { return writableBy(device, dataDir) }
	return s, nil
}

// local merges the member's files and environment variables.
func (s *Source) local() (tree, error) {
	all := tree{}
	for _, f := range s.Local {
		t, err := parse(f)
		if err != nil {
			return nil, err
		}
		all.merge(t)
	}
	if s.Env != nil {
		all.merge(environment(s.Env))
	}
	return all, nil
}

// YAML returns the text of the member file. It contains no database or etcd passwords.
func (r *Result) YAML() ([]byte, error) { return yaml.Dump(r.Config, yaml.WithLineWidth(-1)) }

// Write saves the member file and its secret files, readable only by their owner. If the caller is
// root, the files get the owner of the data directory. Write changes nothing if one of the files
// already exists with other content.
func (r *Result) Write() error {
	failed := func(err error) error { return fmt.Errorf("patroni: cannot write the member file: %w", err) }
	text, err := r.YAML()
	if err != nil {
		return failed(err)
	}
	files := map[string]string{r.path: string(text)}
	for path, secret := range r.secrets {
		files[path] = *secret + "\n"
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		old, err := configfile.ReadFile(path, configfile.MaxSize)
		if err == nil && string(old) != files[path] {
			err = fmt.Errorf("%s: %w with other content; move it away first", path, fs.ErrExist)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return failed(err)
		}
	}
	var owner atomicfile.Owner
	if data, err := os.Stat(r.Config.DataDir); err == nil && os.Geteuid() == 0 {
		owner = atomicfile.OwnerOf(data)
	}
	if err := os.MkdirAll(filepath.Dir(r.path), 0o755); err != nil {
		return failed(err)
	}
	for path, text := range files {
		if err := atomicfile.Write(path, []byte(text), 0o600, owner); err != nil {
			return failed(err)
		}
	}
	return nil
}
