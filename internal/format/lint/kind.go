// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/host/smallfile"
)

// kind is the format of a file, as a phrase for messages.
type kind string

const (
	kindServer kind = "a postgresql.conf"
	kindHBA    kind = "a pg_hba.conf"
	kindInst   kind = "a dss_inst.ini"
	kindGroups kind = "a dss_vg_conf.ini"
	kindXML    kind = "a cluster's XML file"
	kindSites  kind = "a JSON file of gs_sdr or gs_ddr"
	kindOwn    kind = "a member file or a monitor file of gausskit"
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

var (
	groupLine = regexp.MustCompile(`^[\w.-]+:/\S+$`)                               // read-only
	sitesKey  = regexp.MustCompile(`(?is)^\s*\{.*"(local|remote)ClusterConf"\s*:`) // read-only
)

func hasOwnExtension(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

// IsOwnFile reports whether a path is a member file or a monitor file, which this package does not check.
func IsOwnFile(path string) bool {
	if info, err := os.Stat(path); err != nil || info.IsDir() || !hasOwnExtension(path) {
		return false
	}
	raw, _ := smallfile.Read(path, maxSize) // the file's loader reports the error
	return kindOf(filepath.Base(path), raw) == kindOwn
}

// kindOf returns the format that the name of a file shows, or else the one that most of its lines have.
func kindOf(name string, raw []byte) kind {
	text, _ := plaintext.Decode(raw) // the reader of the file reports its encoding
	if sitesKey.MatchString(text) {
		return kindSites
	}
	if hasOwnExtension(name) {
		return kindOwn
	}
	for _, k := range kindsByName {
		if strings.Contains(strings.ToLower(name), k.part) {
			return k.kind
		}
	}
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
