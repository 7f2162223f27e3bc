// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"errors"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// errWords is the error for a line that a shell cannot parse.
var errWords = errors.New("respool: unterminated quote")

// splitWords splits a line as a POSIX shell does. It handles white space, quotes and backslashes,
// but performs no expansion.
func splitWords(line string) ([]string, error) {
	var words []string
	var word strings.Builder
	inWord := false
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case c == '\'':
			end := strings.IndexByte(line[i+1:], '\'')
			if end < 0 {
				return words, errWords
			}
			word.WriteString(line[i+1 : i+1+end])
			i += end + 1
			inWord = true
		case c == '"':
			inWord = true
			for i++; i < len(line) && line[i] != '"'; i++ {
				if line[i] == '\\' && i+1 < len(line) && strings.IndexByte("\"\\$`", line[i+1]) >= 0 {
					i++
				}
				word.WriteByte(line[i])
			}
			if i == len(line) {
				return words, errWords
			}
		case c == '\\' && i+1 < len(line):
			i++
			word.WriteByte(line[i])
			inWord = true
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		case c == '#' && !inWord:
			return words, nil
		default:
			word.WriteByte(c)
			inWord = true
		}
	}
	if inWord {
		words = append(words, word.String())
	}
	return words, nil
}

// initLine is a parsed gs_initdb command.
type initLine struct {
	given   bool
	err     error
	program string            // "" if the line has only options
	options map[string]string // keyed by long name, if the option has one
	stray   []string          // words that belong to no option
}

// initLong maps each short option of gs_initdb to its long name and records whether the option
// takes a value (long_options in initdb.cpp).
var initLong = map[string]struct {
	name  string
	value bool
}{
	"-D": {"pgdata", true}, "-U": {"username", true}, "-w": {"pwpasswd", true}, "-C": {"enpwdfiledir", true}, "-I": {"instance-id", true},
	"-g": {"xlogpath", true}, "-X": {"xlogdir", true}, "-E": {"encoding", true}, "-A": {"auth", true}, "-L": {"", true}, "-T": {"text-search-config", true},
	"-W": {"pwprompt", false}, "-n": {"noclean", false}, "-d": {"debug", false}, "-s": {"show", false}, "-c": {"enable-dcf", false}, "-N": {"nosync", false}, "-S": {"security", false},
}

// noValue lists the long options that take no value.
var noValue = map[string]bool{
	"enable-dss":       true,
	"enable-ss-dorado": true,
	"pwprompt":         true,
	"noclean":          true,
	"debug":            true,
	"show":             true,
	"enable-dcf":       true,
	"no-locale":        true,
}

// parseInit parses a gs_initdb command, or just its options.
func parseInit(line string) initLine {
	words, err := splitWords(line)
	l := initLine{given: len(words) > 0, err: err, options: map[string]string{}}
	if len(words) > 0 && !strings.HasPrefix(words[0], "-") {
		l.program, words = words[0], words[1:]
	}
	for i := 0; i < len(words); i++ {
		w := words[i]
		next := func() string {
			i++
			if i < len(words) {
				return words[i]
			}
			return ""
		}
		switch {
		case strings.HasPrefix(w, "--"):
			name, value, ok := strings.Cut(w[2:], "=")
			if !ok && !noValue[name] {
				value = next()
			}
			l.options[name] = value
		case strings.HasPrefix(w, "-") && len(w) > 1:
			o, ok := initLong[w[:2]]
			if !ok {
				l.stray = append(l.stray, w)
				continue
			}
			value := w[2:]
			if o.value && value == "" {
				value = next()
			}
			l.options[o.name] = value
		default:
			l.stray = append(l.stray, w)
		}
	}
	return l
}

func (l initLine) option(name string) (string, bool) {
	v, ok := l.options[name]
	return v, ok
}

// settings returns what gs_initdb writes into postgresql.conf (ss_initdb.cpp).
func (l initLine) settings(r release.Release) dms.Settings {
	s := dms.Settings{}
	vg, isVG := l.option("vgname")
	socket, isSocket := l.option("socketpath")
	if _, dss := l.option("enable-dss"); !dss && !isVG && !isSocket {
		return s
	}
	s[dms.ParamEnableDSS], s[dms.ParamEnableDMS] = "on", "on"
	s["enable_double_write"] = "off"
	if conf.Known("enable_segment").Has(r) {
		s["enable_segment"] = "on"
	}
	data, log, two := strings.Cut(vg, ",")
	if !two {
		log = data
	}
	if conf.Known(dms.ParamDataVG).Has(r) {
		s[dms.ParamDataVG], s[dms.ParamXLogVG] = data, log
	} else {
		s[dms.ParamVG] = data
	}
	if isSocket {
		s[dms.ParamSocket] = socket
	}
	for option, name := range map[string]string{"instance-id": dms.ParamInstanceID, "dms_url": dms.ParamURL, "xlogpath": "xlog_file_path"} {
		if v, ok := l.option(option); ok {
			s[name] = v
		}
	}
	if _, dorado := l.option("enable-ss-dorado"); dorado && conf.Known(dms.ParamDisasterMode).Has(r) {
		s[dms.ParamDisasterMode] = "dorado"
	}
	return s
}
