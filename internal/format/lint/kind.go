// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"errors"
	"regexp"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// kind is the format of a file, as a phrase for messages.
type kind string

const (
	kindServer kind = "a postgresql.conf"
	kindHBA    kind = "a pg_hba.conf"
	kindInst   kind = "a dss_inst.ini"
	kindGroups kind = "a dss_vg_conf.ini"
	kindXML    kind = "a cluster's XML file"
	kindCM     kind = "a file of the cluster manager"
	kindOther  kind = "the configuration of another program"
)

// read-only
var kindsByName = []struct {
	part string
	kind kind
}{
	{"pg_hba", kindHBA}, {"dss_inst", kindInst}, {"dss_vg", kindGroups}, {"postgresql", kindServer}, {".xml", kindXML},
	{"cm_server", kindCM}, {"cm_agent", kindCM}, {"mot.conf", "the configuration of MOT"}, {"pg_ident", "a map of user names"},
}

var groupLine = regexp.MustCompile(`^[\w.-]+:/\S+$`) // read-only

// kindOf returns the format that the name of a file shows, or else the one that most of its lines have.
func kindOf(name string, raw []byte) kind {
	for _, k := range kindsByName {
		if strings.Contains(strings.ToLower(name), k.part) {
			return k.kind
		}
	}
	text, _ := plaintext.Decode(raw) // the reader of the file reports its encoding
	if strings.HasPrefix(strings.TrimSpace(text), "<") {
		return kindXML
	}
	votes, total := map[kind]int{}, 0
	for line := range strings.Lines(strings.ReplaceAll(text, "\r", "\n")) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			votes[kindOfLine(line)]++
			total++
		}
	}
	const fewLines = 4 // so many unknown names may all be mistakes
	for _, k := range []kind{kindHBA, kindInst, kindGroups, kindOther} {
		if 3*votes[k] > 2*total && (k != kindOther || votes[k] > fewLines) {
			return k
		}
	}
	return kindServer
}

// kindOfLine returns "" if the line belongs to no format.
func kindOfLine(line string) kind {
	name, separator, _ := splitLine(line)
	_, isRule, _ := conf.ParseHBARule(line)
	switch {
	case isRule:
		return kindHBA
	case name == strings.ToUpper(name) && dss.ParamReleases(name) != 0:
		return kindInst
	case isSetting(line):
		return kindServer
	case groupLine.MatchString(line):
		return kindGroups
	case separator == "=":
		return kindOther
	}
	return ""
}

// installation checks the XML file from which OM installs a cluster.
func (l *Linter) installation(path string, raw []byte) error {
	_, err := gssdr.ParseInstallation(path, raw)
	invalid, ok := errors.AsType[*gssdr.InputError](err)
	if !ok {
		return err
	}
	for _, p := range invalid.Problems {
		at := Finding{File: path, Line: p.Line, Key: p.Field}
		l.add(at.saying(join(": ", quote(p.Got), p.What),
			advice{"the file does not describe a cluster that gausskit can use", cmp.Or(p.Mend, "correct the value")}))
	}
	return nil
}
