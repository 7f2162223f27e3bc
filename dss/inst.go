// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Inst is the parsed dss_inst.ini of one instance. Unchanged parts are preserved byte for byte,
// including comments, order and spacing.
type Inst struct {
	document
	included map[int]*Inst // files named by IFILE lines, by line index
	failed   map[int]error // IFILE lines whose file could not be read
}

// Setting is a configuration file line that sets a parameter.
type Setting struct {
	File  string
	Line  int    // from 1
	Name  string // in upper case, as the server reads it
	Value string
}

// ParseInst parses a file. name is used in messages. Parsing never fails; [Inst.Lint] reports what
// a server would reject. Included files are not read; see [OpenInst].
func ParseInst(name, text string) *Inst {
	return &Inst{document: parseDocument(name, text, '=')}
}

// OpenInst reads the file at path and the files that it includes (IFILE, one level deep). It
// returns an error only if the main file cannot be read. [Inst.Lint] reports problems with included
// files.
func OpenInst(path string) (*Inst, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("dss: %w", err)
	}
	return loadInst(path, string(text)), nil
}

// loadInst parses a file and reads the files that it includes.
func loadInst(path, text string) *Inst {
	c := ParseInst(path, text)
	for i := range c.lines {
		if !c.isInclude(i) {
			continue
		}
		file := c.valueOf(i)
		if !filepath.IsAbs(file) {
			file = filepath.Join(filepath.Dir(path), file)
		}
		text, err := os.ReadFile(file)
		if err != nil {
			if c.failed == nil {
				c.failed = map[int]error{}
			}
			c.failed[i] = err
			continue
		}
		if c.included == nil {
			c.included = map[int]*Inst{}
		}
		c.included[i] = ParseInst(file, string(text))
	}
	return c
}

func (c *Inst) isInclude(i int) bool {
	return c.lines[i].active && upper(c.keyOf(i)) == nameInclude
}

// Settings yields the lines that set a parameter, in the order in which the server reads them. The
// lines of an included file take the place of its IFILE line.
func (c *Inst) Settings() iter.Seq[Setting] {
	return func(yield func(Setting) bool) {
		for i := range c.lines {
			switch {
			case c.included[i] != nil:
				for s := range c.included[i].Settings() {
					if !yield(s) {
						return
					}
				}
			case c.lines[i].active && !c.isInclude(i):
				if !yield(c.setting(i)) {
					return
				}
			}
		}
	}
}

func (c *Inst) setting(i int) Setting {
	return Setting{c.name, i + 1, upper(c.keyOf(i)), c.valueOf(i)}
}

// Get returns the effective line for a parameter, which is the last one in the order of
// [Inst.Settings]. The name is case-insensitive.
func (c *Inst) Get(name string) (Setting, bool) {
	name = upper(name)
	var last Setting
	found := false
	for s := range c.Settings() {
		if s.Name == name {
			last, found = s, true
		}
	}
	return last, found
}

// Value returns the parameter's value from the file or, if it is not set, its default in the given
// release. Any error is of type [Problems].
func (c *Inst) Value(name string, r release.Release) (Value, error) {
	p, ok := ParamByName(name, r)
	if !ok {
		return Value{}, Problems{{Reason: ReasonUnknownKey, File: c.name, Key: upper(name), Offset: -1, Detail: unknownDetail(name, r)}}
	}
	s, ok := c.Get(name)
	if !ok {
		return p.Parse(p.Default)
	}
	v, err := p.Parse(s.Value)
	return v, at(err, s)
}

// at adds a setting's location to the problems in err.
func at(err error, s Setting) error {
	var found Problems
	if !errors.As(err, &found) {
		return err
	}
	return found.at(s)
}

func (ps Problems) at(s Setting) Problems {
	for i := range ps {
		ps[i].File, ps[i].Line = s.File, s.Line
	}
	return ps
}

// newest is the release used to read parameters that are common to all releases.
const newest = release.V700RC2

// InstanceID returns the value of INST_ID. Any error is of type [Problems].
func (c *Inst) InstanceID() (int, error) {
	v, err := c.Value(nameInstance, newest)
	return int(v.Int()), err
}

// Nodes returns the parsed value of DSS_NODES_LIST. Any error is of type [Problems].
func (c *Inst) Nodes() (Nodes, error) {
	s, ok := c.Get(nameNodes)
	if !ok {
		s.Value = lookup(nameNodes).Default
	}
	nodes, err := ParseNodes(s.Value)
	if found, ok := errors.AsType[Problems](err); ok {
		for i := range found {
			found[i].Key = nameNodes
		}
	}
	return nodes, at(err, s)
}

// Socket returns the path of the server's socket, derived from LSNR_PATH. Add the prefix "UDS:" to
// use the path with dsscmd -U or ss_dss_conn_path.
func (c *Inst) Socket() (string, error) {
	v, err := c.Value(nameSocketDir, newest)
	if err != nil {
		return "", err
	}
	return SocketPath(v.Text()), nil
}

// ErrOverridden means that a change would have no effect, because a file included further down sets
// the parameter again.
var ErrOverridden = errors.New("dss: overridden by an included file")

// Set sets a parameter. It replaces the value in the existing line, or appends a new line.
// Duplicate lines in the same file, which would prevent the server from starting, are commented
// out. Set does not check whether the release supports the parameter or the value; [Inst.Lint] and
// [EditInst] do.
//
// Set returns [Problems] if the name or value cannot be written as a line, and an error wrapping
// [ErrOverridden] if an included file would override the value. On an error nothing is changed.
func (c *Inst) Set(name, value string) error {
	name = upper(name)
	if !isParamName(name) || name == nameInclude {
		return Problems{{Reason: ReasonNoKey, File: c.name, Key: name, Offset: -1, Detail: "want a name of letters, digits and '_'"}}
	}
	secret := lookup(name) != nil && lookup(name).Secret
	plain := Param{Name: name, Kind: kindAny, Secret: secret}
	if _, err := plain.Parse(value); err != nil {
		return at(err, Setting{File: c.name})
	}
	if span := trimmed(value, 0, len(value)); span.of(value) != value {
		p := Problem{Reason: ReasonBlank, File: c.name, Key: name, Text: value, Offset: -1, Detail: "spaces around a value are not preserved"}
		if secret {
			p.Text = ""
		}
		return Problems{p}
	}
	line := -1
	for i := range c.lines {
		if c.lines[i].active && !c.isInclude(i) && upper(c.keyOf(i)) == name {
			line = i
			break
		}
	}
	if line >= 0 {
		for i := line + 1; i < len(c.lines); i++ {
			if inc := c.included[i]; inc != nil {
				if s, ok := inc.Get(name); ok {
					return fmt.Errorf("%w: %s is set again in %s, line %d", ErrOverridden, name, s.File, s.Line)
				}
			}
		}
	}
	if line < 0 {
		c.add(name, value)
		return nil
	}
	c.setValue(line, value)
	for i := line + 1; i < len(c.lines); i++ {
		if c.lines[i].active && upper(c.keyOf(i)) == name {
			c.comment(i)
		}
	}
	return nil
}

// kindAny accepts any text that fits in a line.
const kindAny = numKinds

func isParamName(name string) bool {
	return name != "" && strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
}

// Unset restores a parameter's default by commenting out the lines of this file that set it. It
// returns the number of such lines.
func (c *Inst) Unset(name string) int {
	n := 0
	for i := range c.lines {
		if c.lines[i].active && !c.isInclude(i) && upper(c.keyOf(i)) == upper(name) {
			c.comment(i)
			n++
		}
	}
	return n
}

// Rename changes the name in the lines that set a parameter and keeps their values. For example,
// DISK_LOCK_FILE_PATH became _DISK_LOCK_FILE_PATH in 6.0.0. It returns the number of lines changed.
func (c *Inst) Rename(name, to string) int {
	n := 0
	for i := range c.lines {
		if l := c.lines[i]; l.active && !c.isInclude(i) && upper(c.keyOf(i)) == upper(name) {
			c.setLine(i, l.text[:l.key.from]+upper(to)+l.text[l.key.to:])
			n++
		}
	}
	return n
}

// unknownDetail returns the message for a parameter that release r does not support. The message
// lists the releases that do.
func unknownDetail(name string, r release.Release) string {
	if in := ParamReleases(name); in != 0 {
		return fmt.Sprintf("release %s does not have this parameter; it exists in %s", r, in)
	}
	return "no release knows it"
}

// renamed returns the name that release r uses for a parameter, if that differs from the given
// name.
func renamed(name string, r release.Release) (string, bool) {
	for _, pair := range [...][2]string{{nameOldLockPath, nameLockPath}, {nameLockPath, nameOldLockPath}} {
		if upper(name) == pair[0] && ParamReleases(pair[1]).Has(r) {
			return pair[1], true
		}
	}
	return "", false
}

// includeDetail returns why an included file could not be read, without repeating its name.
func includeDetail(err error) string {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		return path.Err.Error()
	}
	return err.Error()
}

func itoa(n int) string { return strconv.Itoa(n) }
