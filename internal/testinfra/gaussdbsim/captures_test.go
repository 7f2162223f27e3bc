// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// capture describes the recorded output of a program on a real server, and how to run the same
// program here.
type capture struct {
	file string // relative to ha/opengauss/testdata or testdata
	exit int
	node int // node index
	line string
}

// chatter matches the output of a real server and its alarm module while gs_ctl starts the server.
// The comparison ignores this output; see README.md.
var chatter = regexp.MustCompile(`^\.*(0 (LOG|WARNING):|\d{4}-\d\d-\d\d .*\[unknown\]|.*0 \[BACKEND\]|\t(/opt|/lib|HOME|Use addr2line)|\t?$|.*BACKTRACELOG)`)

// masks hide values that vary between runs: times, PIDs, ports, WAL positions and poll counts.
var masks = []struct{ from, to string }{
	{`\[\d{4}-\d\d-\d\d [\d:.]+\]\[\d+\]`, "[TIME][PID]"},
	{`\b[0-9A-F]{1,8}/[0-9A-F]{1,8}\b`, "LSN"},
	{`PID: \d+`, "PID: N"},
	{`waitpid \d+`, "waitpid N"},
	{`((sender|receiver)_pid +: )\d+`, "${1}N"},
	{`127\.0\.0\.1:\d+`, "127.0.0.1:PORT"},
	{`\.{3,}`, "..."},
	{`(?m)^\.+\n?`, ""},
	{`\d+(st|nd|rd|th) line`, "Nth line"},
	{`\(\d+/\d+KB\)`, "(N/NKB)"},
	{`Progress: .*`, "Progress"},
	{`copy \d+MB \(total source directory size is \d+MB\)`, "copy NMB"},
	{`\[\d+, \d+\]`, "[CRC, CRC]"},
	{`diverge xlogfile is \w+`, "diverge xlogfile is FILE"},
	{`length is \d+`, "length is N"},
	{`success pid \d+`, "success pid N"},
	{`log directory guc is .*`, "log directory guc is DIR"},
	{`could not read WAL record at .*`, "could not read WAL record"},
	{`in mode \d`, "in mode N"},
	{`DATA/(n\d|absent)`, "DATA/nX"},
	{`\[dn\d\]`, "[dnX]"},
	{`current workdir is \(.*\)`, "current workdir is (DIR)"},
}

func mask(text string) string {
	for _, m := range masks {
		text = regexp.MustCompile(m.from).ReplaceAllString(text, m.to)
	}
	var lines []string
	for _, l := range strings.Split(text, "\n") {
		if !chatter.MatchString(l) && l != "" {
			lines = append(lines, l)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// maskReal applies the masks to the output of a real server.
func maskReal(text string) string {
	text = regexp.MustCompile(`\b2[67]\d{3}\b`).ReplaceAllString(text, "PORT")
	text = strings.NewReplacer("node1:", "HOST:", "[node1]", "[HOST]", "/opt/omm/app", "HOME").Replace(text)
	text = regexp.MustCompile(`/opt/omm/data/(d\d|n\d|nx|absent)`).ReplaceAllString(text, "DATA/n1")
	return mask(text)
}

// maskSim applies the masks to the output of the simulated programs.
func maskSim(nodes []*node, text string) string {
	if host, err := os.Hostname(); err == nil {
		text = strings.NewReplacer(host+":", "HOST:", "["+host+"]", "[HOST]").Replace(text)
	}
	text = strings.ReplaceAll(text, home, "HOME")
	for _, n := range nodes {
		text = strings.ReplaceAll(text, filepath.Dir(n.dir), "DATA")
	}
	text = mask(text) // before the ports, because a PID can have the same number
	for _, n := range nodes {
		for i := range 6 {
			text = regexp.MustCompile(`\b`+fmt.Sprint(n.port+i)+`\b`).ReplaceAllString(text, "PORT")
		}
	}
	return text
}

// TestCapturesOfInitdb compares the simulated gs_initdb's output with that of the real one. It
// ignores the output of the server that gs_initdb runs.
func TestCapturesOfInitdb(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "n1")
	nodes := []*node{{t: t, dir: dir, port: 1 << 20}}
	server := regexp.MustCompile(`(?m)(\.\.\. )?\d{4}-\d\d-\d\d .*WARNING: .*\n`)
	for _, c := range []capture{
		{"init.gs_initdb.weak-password.out", 1, 0, "-D|DIR|--nodename=dn1|-U|omm|-w|abc"},
		{"init.gs_initdb.out", 0, 0, "-D|DIR|--nodename=dn1|-U|omm|-w|Gauss_123|--locale=C|-E|UTF8"},
	} {
		b, err := os.ReadFile(filepath.Join("testdata", c.file))
		if err != nil {
			t.Fatal(err)
		}
		out := run(t, "gs_initdb", strings.Split(strings.ReplaceAll(c.line, "DIR", dir), "|")...)
		if out.exit != c.exit {
			t.Errorf("%s: exit %d; want %d", c.file, out.exit, c.exit)
		}
		want := maskReal(server.ReplaceAllStringFunc(string(b), func(s string) string {
			if strings.HasPrefix(s, "...") {
				return "... "
			}
			return ""
		}))
		want = strings.Replace(strings.ReplaceAll(want, "DATA/nx", "DATA/n1"), "The default database encoding has accordingly been set to \"SQL_ASCII\".\n", "", 1)
		if got := maskSim(nodes, out.text); got != want {
			t.Errorf("%s\n--- the simulated one\n%s--- the real one\n%s", c.file, got, want)
		}
	}
}
