// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"
)

// maxDepth is the maximum nesting depth of includes (guc-file.l).
const maxDepth = 10

// Config is a configuration file together with all files that it includes. As in the server, they
// form one list of settings that is applied in order.
type Config struct {
	files []*File
	all   []Setting
}

// Load reads the file at path and all files that it includes. The returned error lists every line
// that the server would reject and every included file that cannot be read. The Config holds
// whatever could be read, and is nil only if path itself is unreadable.
func Load(path string) (*Config, error) { return LoadFunc(path, os.ReadFile) }

// LoadFunc is like [Load] but reads files with the given function.
func LoadFunc(path string, read func(path string) ([]byte, error)) (*Config, error) {
	text, err := read(path)
	if err != nil {
		return nil, fmt.Errorf("conf: %w", err)
	}
	var c Config
	err = c.add(Parse(path, string(text)), read, 0)
	return &c, err
}

func (c *Config) add(f *File, read func(string) ([]byte, error), depth int) error {
	c.files = append(c.files, f)
	errs := []error{f.Err()}
	for s := range f.Settings() {
		is, optional := s.IsInclude()
		if !is {
			c.all = append(c.all, s)
			continue
		}
		if depth == maxDepth {
			errs = append(errs, &SyntaxError{s.File, s.Line, "", fmt.Sprintf("files include each other more than %d deep", maxDepth)})
			continue
		}
		path := s.Value
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(f.name), path)
		}
		text, err := read(path)
		switch {
		case optional && errors.Is(err, fs.ErrNotExist):
		case err != nil:
			errs = append(errs, fmt.Errorf("conf: %s:%d: include: %w", s.File, s.Line, err))
		default:
			errs = append(errs, c.add(Parse(path, string(text)), read, depth+1))
		}
	}
	return errors.Join(errs...)
}

// Settings yields every line that sets a parameter, in the order in which the
// server applies them.
func (c *Config) Settings() iter.Seq[Setting] {
	return func(yield func(Setting) bool) {
		for _, s := range c.all {
			if !yield(s) {
				return
			}
		}
	}
}

// Files yields the configuration files. Each file comes before the files that it includes.
func (c *Config) Files() iter.Seq[*File] {
	return func(yield func(*File) bool) {
		for _, f := range c.files {
			if !yield(f) {
				return
			}
		}
	}
}

// Get returns the effective line for a parameter, which is the last one. The name is
// case-insensitive.
func (c *Config) Get(name string) (Setting, bool) {
	for i := len(c.all) - 1; i >= 0; i-- {
		if strings.EqualFold(c.all[i].Name, name) {
			return c.all[i], true
		}
	}
	return Setting{}, false
}

// Effective returns the effective value of every parameter that is set, keyed by lower-case name.
func (c *Config) Effective() Settings {
	e := make(Settings, len(c.all))
	for _, s := range c.all {
		e[strings.ToLower(s.Name)] = s.Value
	}
	return e
}

// Settings holds a member's values, keyed by lower-case parameter name.
type Settings map[string]string

// Value returns the typed value of a parameter, or its compiled-in default if it is not set. The
// error wraps [ErrInvalid] if the parameter is not in [Params] or the server would reject the
// value.
func (s Settings) Value(name string) (Value, error) {
	p, ok := ParamByName(name)
	if !ok {
		return Value{}, fmt.Errorf("%w: %s: unknown parameter", ErrInvalid, name)
	}
	text, ok := s[p.Name]
	if !ok {
		text = p.Default
	}
	return p.Parse(text)
}
