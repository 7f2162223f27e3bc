// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

// ErrConfig matches the error for a configuration that is unparsable or invalid. That error has one
// [Problem] per mistake.
var ErrConfig = errors.New("member: invalid configuration")

// Problem is one error or warning in a configuration.
type Problem struct {
	File   string // empty if the configuration was not read from a file
	Line   int    // starts at 1; 0 means the whole file
	Column int    // starts at 1
	Key    string // such as "store.endpoints[0]"; may be empty
	Text   string // what is wrong, and how to fix it
}

// Error returns "FILE:LINE:COLUMN: KEY: TEXT", a format that editors recognize.
func (p *Problem) Error() string { return (*configfile.Problem)(p).Error() }

// Is makes each problem match [ErrConfig].
func (p *Problem) Is(target error) bool { return target == ErrConfig }

// origin describes the text that a configuration was parsed from. It is nil for a configuration
// that a program has filled in.
type origin configfile.Document

// problem returns a Problem at a key's position in the file.
func (o *origin) problem(key, format string, args ...any) *Problem {
	return (*Problem)((*configfile.Document)(o).Problem(key, format, args...))
}

// has reports whether the file mentions a key.
func (o *origin) has(key string) bool { return (*configfile.Document)(o).Has(key) }

// DefaultFile is the default path of the gausskit command's configuration.
const DefaultFile = "/etc/gausskit/member.yaml"

const (
	maxFile     = configfile.MaxSize
	maxProblems = configfile.MaxProblems
)

// Load reads and validates a member's configuration from a YAML or JSON file. A validation error
// lists every problem with its line, and matches [ErrConfig]. A file system error does not match
// ErrConfig. If the file omits name or address, they come from the environment variables
// GAUSSKIT_NAME and GAUSSKIT_ADDRESS.
func Load(path string) (Config, error) {
	text, err := readConfig(path)
	if err != nil {
		return Config{}, err
	}
	return Parse(path, text)
}

func readConfig(path string) ([]byte, error) {
	text, err := readFile(path, maxFile)
	if errors.Is(err, configfile.ErrTooLarge) {
		return nil, &Problem{File: path, Text: errors.Unwrap(err).Error()}
	}
	if err != nil {
		return nil, fmt.Errorf("member: configuration: %w", err)
	}
	return text, nil
}

// Parse is like [Load], but reads the configuration from text. The name argument is used as the
// file name in errors.
func Parse(name string, text []byte) (Config, error) {
	format := configfile.Format{
		MaxNodes:    50_000,
		JSON:        []reflect.Type{reflect.TypeFor[Secret](), reflect.TypeFor[ha.FailBack]()},
		Durations:   []reflect.Type{reflect.TypeFor[ha.Duration]()},
		LowerCase:   []reflect.Type{reflect.TypeFor[ha.MemberID]()},
		KeepsCase:   func(key string) bool { return key == "http.tags" || key == "server.env" }, // server and libpq parameter names are case-insensitive
		KeepsSpaces: keepsSpaces,
		JoinsList:   func(key string) bool { return strings.HasPrefix(key, serverParameter) },
	}
	var c Config
	doc, unreadable := format.Parse(name, text, &c)
	if unreadable != nil {
		return Config{}, (*Problem)(unreadable)
	}
	c.Cluster, c.origin = strings.ToLower(c.Cluster), (*origin)(doc) // names are lower case
	c.Name = cmp.Or(c.Name, ha.MemberID(strings.ToLower(os.Getenv("GAUSSKIT_NAME"))))
	if !c.Witness {
		c.Address = cmp.Or(c.Address, os.Getenv("GAUSSKIT_ADDRESS"))
		c.Server.UpgradePrograms = cmp.Or(c.Server.UpgradePrograms, os.Getenv("GAUSSKIT_UPGRADE_PROGRAMS"))
	}
	return c, joined(exported(doc.Problems(func() (list []*configfile.Problem) {
		for _, p := range c.problems() {
			list = append(list, (*configfile.Problem)(p))
		}
		return list
	})))
}

func exported(found []*configfile.Problem) []*Problem {
	list := make([]*Problem, len(found))
	for i, p := range found {
		list[i] = (*Problem)(p)
	}
	return list
}

func joined(found []*Problem) error {
	errs := make([]error, len(found))
	for i, p := range found {
		errs[i] = p
	}
	return errors.Join(errs...)
}
