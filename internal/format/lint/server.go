// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/message/problem"
)

// valuesFile is the file name in findings about settings from the command line.
const valuesFile = "--value"

// server is a postgresql.conf with the files that it includes.
type server struct {
	name, path string
	config     *conf.Config
	settings   conf.Settings // with evident mistakes corrected
	flawed     flaws
	incomplete bool  // a file could not be read, so any parameter may have another value
	home       *home // the member's DSS_HOME, if it was given
}

// SettingLine returns the line of postgresql.conf for name=value.
func SettingLine(setting string) (string, error) {
	name, value, ok := strings.Cut(setting, "=")
	quoted, err := conf.Quote(value)
	if !ok || err != nil {
		return "", errors.Join(fmt.Errorf("%q: want name=value", setting), err)
	}
	return strings.TrimSpace(name) + " = " + quoted + "\n", nil
}

// Values checks settings that are given as the text of a postgresql.conf.
func (l *Linter) Values(text string) error {
	return l.server(valuesFile, valuesFile, func(path string) ([]byte, error) {
		if path == valuesFile {
			return []byte(text), nil
		}
		return l.read(path)
	})
}

func (l *Linter) serverFile(path, member string) error {
	if version, err := os.ReadFile(filepath.Join(filepath.Dir(path), "PG_VERSION")); err == nil {
		// openGauss always writes 9.2 to PG_VERSION.
		if n, err := strconv.Atoi(strings.TrimSpace(string(version))); err == nil && n >= 10 {
			return fmt.Errorf("%s belongs to PostgreSQL %d, but lint checks only openGauss files; on that server, run SELECT * FROM pg_file_settings", path, n)
		}
	}
	return l.server(path, member, l.read)
}

func (l *Linter) server(path, member string, read func(string) ([]byte, error)) error {
	s := &server{name: member, path: path, flawed: flaws{}}
	unreadable, unparsed := map[string]error{}, false
	config, err := conf.LoadFunc(path, func(path string) ([]byte, error) {
		raw, err := read(path)
		if err != nil {
			unreadable[path] = err
			return nil, err
		}
		unparsed = unparsed || conf.Parse(path, string(raw)).Err() != nil
		l.corrected[path] = l.correctFile(s, path, l.decode(path, raw, fileRejected))
		return []byte(l.corrected[path]), nil
	})
	if config == nil {
		return unreadable[path]
	}
	s.config, s.settings = config, config.Effective()
	l.servers = append(l.servers, s)
	for f := range config.Files() {
		l.unparsed[f.Name()] = unparsed || err != nil
		l.includes(s, f, unreadable)
	}
	if nested, ok := errors.AsType[*conf.SyntaxError](err); ok { // all other syntax errors have been corrected
		l.add(l.at(nested.File, nested.Line, "").saying(nested.Reason, advice{fileRejected, "remove the include that leads back to an earlier file"}))
		s.incomplete = true
		return nil
	}
	if strings.TrimSpace(strings.Join(l.lines[path], "")) == "" {
		l.add(Finding{Warning: true, File: path}.saying("the file is empty",
			advice{"every parameter has its default value", "restore the file, or copy it again"}))
	}
	for _, p := range conf.Lint(config, l.release) {
		l.parameter(s, p)
	}
	l.unchecked = append(l.unchecked, conf.Unchecked(config)...)
	l.checkChannels(s)
	if !s.incomplete {
		l.checkRedo(s)
		l.checkCombinations(s)
		l.checkHeartbeatPorts(s)
		l.checkStandbyLimits(s)
		l.checkDCF(s)
		l.checkDMS(s)
	}
	return nil
}

// includes reports the files that f includes but that could not be read.
func (l *Linter) includes(s *server, f *conf.File, unreadable map[string]error) {
	for setting := range f.Settings() {
		is, optional := setting.IsInclude()
		path := setting.Value
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(f.Name()), path)
		}
		err := unreadable[path]
		if !is || err == nil || (optional && errors.Is(err, fs.ErrNotExist)) {
			continue
		}
		s.incomplete = true
		l.add(l.at(setting.File, setting.Line, setting.Name).saying(err.Error(),
			advice{fileRejected, "correct the path, or use include_if_exists for an optional file"}))
	}
}

// read-only
var parameterAdvice = map[conf.Reason]advice{
	conf.ReasonUnknown:     {fileRejected, "remove the line, or pass the server's version with --release"},
	conf.ReasonValue:       {valueRejected, "use one of the allowed values"},
	conf.ReasonDuplicate:   {"this line has no effect", "remove one of the lines"},
	conf.ReasonUnprotected: {"the primary's value replaces this member's own", "write the name in lower case, followed by ="},
	conf.ReasonLong:        {"standbys do not receive the primary's configuration", "shorten the value or its comment"},
	conf.ReasonQuote:       {"the value works now, but these tools cannot change it safely", "edit this line only by hand, or move a command into a script"},
	conf.ReasonDebug:       {"a release build does not start", "remove the line"},
	conf.ReasonUnlisted:    {"the server may not start", "look the parameter up in the manual of your release"},
}

// parameter reports a problem of package conf.
func (l *Linter) parameter(s *server, p conf.Problem) {
	name := strings.ToLower(p.Name)
	f := l.at(p.File, p.Line, p.Name).saying(p.Detail, parameterAdvice[p.Reason])
	f.Warning = !p.Reason.IsFatal()
	f.minor = f.Warning
	if p.Reason == conf.ReasonUnknown && conf.Known(name) == 0 {
		f.Problem, f.Fix = "openGauss has no such parameter", "remove the line"
		f.Source = "" // the value of an unknown parameter may be a secret
	}
	if p.Reason == conf.ReasonDuplicate && strings.Contains(name, "replconninfo") {
		f.field, f.Fix = slotNumber, "give each channel its own number, or remove one of the lines"
	}
	effective, _ := s.config.Get(name)
	if !f.Warning && effective.File == p.File && effective.Line == p.Line {
		s.flawed[name] = true
		if p.Reason == conf.ReasonValue {
			f.Fix = cmp.Or(l.valueFix(name, effective.Value), problem.If(name == standbyNames, standbyNamesForm), f.Fix)
		}
	}
	if f.Warning || !l.hasError(f) {
		l.add(f)
	}
}

// valueFix suggests a valid value that is close to an invalid one, or returns "".
func (l *Linter) valueFix(name, value string) string {
	p, _ := conf.ParamByName(name)
	lower := strings.ToLower(ascii(value))
	unit := strings.TrimLeft(lower, "0123456789")
	units := map[string]string{
		"k": "kB", "kb": "kB", "kib": "kB", "m": "MB", "mb": "MB", "mib": "MB", "g": "GB", "gb": "GB", "gib": "GB",
		"ms": "ms", "s": "s", "sec": "s", "seconds": "s", "min": "min", "mins": "min", "minutes": "min", "h": "h", "hours": "h", "d": "d", "days": "d",
	}
	number, unit := strings.TrimSuffix(lower, unit), strings.TrimSpace(unit)
	d, _ := dcf.ParamByName(name) // DCF parameters have a unit, but are written without it
	dcfUnit := strings.ToLower(d.Unit.String())
	for _, candidate := range []string{
		problem.If(units[unit] != "", number+units[unit]),
		problem.If(unit == "m", number+"min"),
		problem.If(unit != "" && unit == dcfUnit, number),
		map[string]string{"replica": "hot_standby", "enable": "on", "enabled": "on", "disable": "off", "disabled": "off"}[lower],
		nearest(lower, append(strings.Split(p.Values, "|"), "on", "off", "true", "false")),
	} {
		if candidate != "" && l.accepts(name+" = "+candidate) {
			return instead(candidate, value)
		}
	}
	return ""
}

// accepts reports whether the server accepts a line.
func (l *Linter) accepts(line string) bool {
	c, err := conf.LoadFunc("", func(path string) ([]byte, error) { return []byte(problem.If(path == "", line)), nil })
	return err == nil && !slices.ContainsFunc(conf.Lint(c, l.release), func(p conf.Problem) bool { return p.Reason.IsFatal() })
}

// setting returns the location of a server's parameter.
func (l *Linter) setting(s *server, name string) Finding {
	if set, ok := s.config.Get(name); ok {
		return l.at(set.File, set.Line, name)
	}
	return Finding{File: s.path, Key: name}
}

// named returns the server with the given name. A problem of the whole cluster has no name, and is
// reported for the first server.
func named(servers []*server, name string) *server {
	return servers[max(0, slices.IndexFunc(servers, func(s *server) bool { return s.name == name }))]
}

// anyFlawed reports whether the value of one of the parameters is unreliable on some server.
func (l *Linter) anyFlawed(names ...string) bool {
	return slices.ContainsFunc(l.servers, func(s *server) bool { return s.incomplete || s.flawed.has(names...) })
}

// read-only
var differenceAdvice = map[conf.Rule]advice{
	conf.RuleSynced:   {"configuration sync replaces a standby's value with the primary's", sameValue},
	conf.RuleEqual:    {"the cluster can fail, now or after the next failover", sameValue},
	conf.RuleNotLower: {"a standby with a lower value than the primary does not replay WAL", "use the highest value on all members"},
	conf.RuleDistinct: {"the cluster cannot distinguish the members", "give each member its own value"},
}

// compareParameters reports a difference between members at the member that deviates.
func (l *Linter) compareParameters() {
	var members []conf.Member
	for _, s := range l.servers {
		members = append(members, conf.Member{Name: s.name, Settings: s.settings})
	}
	syncIsOff := !slices.ContainsFunc(l.servers, func(s *server) bool { return !strings.EqualFold(s.settings["sync_config_strategy"], "none_node") })
	for _, d := range conf.Diff(members) {
		if l.anyFlawed(d.Name) || (syncIsOff && d.Name == "unix_socket_directory") { // gausskit gives each member its own
			continue
		}
		common := problem.Most(d.Values, func(a, b string) bool { return a == b })
		odd := 0
		for i, value := range d.Values {
			if (value == d.Values[common]) == (d.Rule == conf.RuleDistinct) {
				odd = i
			}
		}
		f := l.setting(l.servers[odd], d.Name).saying(d.Detail, differenceAdvice[d.Rule])
		f.Warning = d.Rule == conf.RuleSynced
		if f.Warning {
			// These can be any parameters, so their values may be secrets.
			f.Problem = "differs from the value of " + l.servers[common].name
		}
		if f.Warning && syncIsOff && !l.servers[odd].usesDCF() { // a DCF node takes the leader's file in any case
			f.Effect = "clients get a different value after a change of the primary"
		}
		if effect := l.harmlessDifference(d); effect != "" {
			f.Warning, f.Effect = true, effect
		}
		l.addOnce(f)
	}
}

// harmlessDifference returns the effect of a difference with which real servers replicate, or "".
func (l *Linter) harmlessDifference(d conf.Difference) string {
	const changes = "replication works, but the cluster behaves differently after a failover"
	switch d.Name {
	case "hot_standby", "synchronous_commit", "most_available_sync", "full_page_writes", "password_encryption_type", "stream_cluster_run_mode":
		return changes
	case "wal_level":
		tooLow := func(v string) bool { return !strings.EqualFold(v, "hot_standby") && !strings.EqualFold(v, "logical") }
		return problem.If(!slices.ContainsFunc(d.Values, tooLow), changes)
	case "application_name":
		isPair := len(l.servers) == 2 && len(l.servers[0].links()) == 1
		return problem.If(isPair, "replication works, but a third member could not tell these two apart")
	}
	return ""
}
