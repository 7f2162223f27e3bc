// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// oracle asks the real programs about one kind of input.
type oracle struct {
	generate func(generator) []string
	ask      func(t *testing.T, texts []string) []bool
}

// each returns an oracle's ask function for a question about one text.
func each(works func(t *testing.T, text string) bool) func(*testing.T, []string) []bool {
	return func(t *testing.T, texts []string) (verdicts []bool) {
		for _, text := range texts {
			verdicts = append(verdicts, works(t, text))
		}
		return verdicts
	}
}

func (s *realServer) oracles(t *testing.T) map[string]oracle {
	return map[string]oracle{
		"settings": {func(g generator) []string {
			params := s.parameters(t)
			return distinct(1500, func() string { return g.setting(params) })
		}, each(s.accepts)},
		"combinations": {func(g generator) []string { return distinct(60, g.combination) }, each(s.starts)},
		"rules":        {func(g generator) []string { return distinct(1200, g.rule) }, s.acceptsRules},
		"channels":     {func(g generator) []string { return distinct(250, func() string { return channelLine(g.channel()) }) }, each(s.accepts)},
		"dcf_config":   {func(g generator) []string { return distinct(300, g.nodeList) }, each(startsDCF)},
		"dss_inst":     {func(g generator) []string { return distinct(300, g.instLine) }, each(s.startsDSS)},
		// The other kinds cover the inputs with which a program does not start.
		"pairs": {func(g generator) []string {
			channels := distinctWith(45, func() string { return channelLine(g.channel()) }, func(line string) bool { return s.accepts(t, line) })
			return slices.Concat(channels, distinct(20, g.peerRule), memberSettings())
		}, s.replicates},
		"groups": {func(g generator) []string {
			return distinctWith(50, g.group, func(text string) bool { _, list := splitGroup(text); return startsDCF(t, list) })
		}, groupsReplicate},
	}
}

// TestServerGivesRecordedVariations asks the real programs about every twentieth recorded variation. With
// -update, it generates all variations, and records the verdicts.
func TestServerGivesRecordedVariations(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root, to create a network")
	}
	s := newRealServer(t)
	for _, c := range corpora() {
		t.Run(c.name, func(t *testing.T) {
			isolate(t)
			o := s.oracles(t)[c.name]
			if *update {
				texts := o.generate(newGenerator())
				c.write(t, texts, o.ask(t, texts))
				return
			}
			var texts []string
			var want []bool
			for sample := range slices.Chunk(c.read(t), 20) {
				texts, want = append(texts, sample[0].text), append(want, sample[0].works)
			}
			for i, got := range o.ask(t, texts) {
				if got != want[i] {
					t.Errorf("%q works: %t, want %t", texts[i], got, want[i])
				}
			}
		})
	}
}

func (c corpus) write(t *testing.T, texts []string, verdicts []bool) {
	var rows strings.Builder
	for i, text := range texts {
		quoted := strconv.QuoteToASCII(text)
		fmt.Fprintf(&rows, "%s\t%s\n", map[bool]string{true: "yes", false: "no"}[verdicts[i]], quoted[1:len(quoted)-1])
	}
	testkit.Must(t, os.WriteFile(c.path(), []byte(rows.String()), 0o644))
}

// isolate gives the programs that this goroutine starts their own shared memory, and a network in which
// 10.0.0.0/24 is local and no other address is reachable. The thread ends with the goroutine.
func isolate(t *testing.T) {
	runtime.LockOSThread()
	testkit.Must(t, syscall.Unshare(syscall.CLONE_NEWNET|syscall.CLONE_NEWIPC))
	// DCF rejects a connection from its own address, and the server accepts one without a rule. So connections
	// to 10.0.0.1 come from 10.0.0.2, and all others from 10.0.0.1.
	for _, command := range []string{
		"link set lo up", "address add 10.0.0.1/24 dev lo", "address add 10.0.0.2/32 dev lo",
		"route replace local 10.0.0.1 dev lo table local src 10.0.0.2", "route replace local 10.0.0.2 dev lo table local src 10.0.0.1",
	} {
		testkit.Must(t, exec.Command("ip", strings.Fields(command)...).Run())
	}
}

// parameters reads pg_settings, without the parameters whose values name files of this host.
func (s *realServer) parameters(t *testing.T) (all []parameter) {
	const query = "SELECT name, vartype, min_val, max_val, enumvals, boot_val FROM pg_settings " +
		"WHERE name !~ '(_file|_directory|_dir|_path|_location)$' AND vartype != 'string' OR boot_val ~ '^[^/]+$' ORDER BY name"
	var out []byte
	var err error
	_, log := s.run(t, trial{text: "#"}.files(), ready, func() {
		out, err = s.command(t.Context(), "gsql", "-h", s.dir, "-p", fmt.Sprint(s.ports[0]), "-d", "postgres", "-AtX", "-F", "\t", "-c", query).Output()
	})
	for row := range strings.Lines(string(out)) {
		if f := strings.Split(strings.TrimSuffix(row, "\n"), "\t"); len(f) == 6 {
			all = append(all, parameter{f[0], f[1], f[2], f[3], f[4], f[5]})
		}
	}
	if len(all) == 0 {
		t.Fatalf("cannot read pg_settings: %v\n%s", err, log)
	}
	return all
}

// accepts reports whether the server loads a postgresql.conf. It does not start the server.
func (s *realServer) accepts(t *testing.T, text string) bool {
	s.write(t, settingsFile(text))
	return s.command(t.Context(), "gaussdb", "-D", filepath.Join(s.dir, "db"), "-C", "port").Run() == nil
}

func (s *realServer) starts(t *testing.T, text string) bool {
	started, _ := s.run(t, trial{text: text}.files(), ready, func() {})
	return started
}

// acceptsRules starts the server with all rules, and reads the numbers of the rejected lines from its log. A
// second start proves the others.
func (s *realServer) acceptsRules(t *testing.T, rules []string) []bool {
	withRules := func(rules []string) files { return trial{kind: "rule", text: strings.Join(rules, "\n")}.files() }
	s.write(t, withRules(rules))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	log, _ := s.command(ctx, "gaussdb", "-D", filepath.Join(s.dir, "db"), "-c", "logging_collector=off").CombinedOutput() // the start must fail
	// The server reports this mistake, but accepts the rule.
	log = regexp.MustCompile(`(?s)hostssl requires SSL to be turned on.*?of configuration file`).ReplaceAll(log, nil)
	verdicts := slices.Repeat([]bool{true}, len(rules))
	for _, m := range regexp.MustCompile(`line (\d+) of configuration file`).FindAllSubmatch(log, -1) {
		line, _ := strconv.Atoi(string(m[1])) // the pattern matches only digits
		verdicts[line-2] = false              // the trial has one rule of its own
	}
	var accepted []string
	for i, rule := range rules {
		if verdicts[i] {
			accepted = append(accepted, rule)
		}
	}
	if started, log := s.run(t, withRules(accepted), ready, func() {}); !started {
		t.Fatalf("the server does not start with the rules that it did not report:\n%s", log)
	}
	return verdicts
}

// startsDSS starts dssserver with further lines in dss_inst.ini.
func (s *realServer) startsDSS(t *testing.T, lines string) bool {
	home := filepath.Join(s.dir, "dss")
	if _, err := os.Stat(home); err != nil {
		s.createVolume(t, home)
	}
	s.write(t, homeFiles(home, lines))
	cmd := s.command(t.Context(), "dssserver", "-D", home)
	stdbuf, err := exec.LookPath("stdbuf")
	testkit.Must(t, err)
	cmd.Path, cmd.Args = stdbuf, append([]string{"stdbuf", "-oL"}, cmd.Args...)
	cmd.Env = append(cmd.Env, "DSS_HOME="+home)
	cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWIPC // a killed server leaves its shared memory
	p := start(t, cmd)
	defer p.kill()
	return p.logs("DSS SERVER STARTED", time.Minute)
}

func (s *realServer) createVolume(t *testing.T, home string) {
	volume := filepath.Join(home, "volume")
	testkit.Must(t, os.MkdirAll(filepath.Join(home, "cfg"), 0o700))
	s.write(t, homeFiles(home, "").with("dss/volume", ""))
	testkit.Must(t, os.Truncate(volume, 256<<20))
	testkit.Must(t, exec.Command("chown", "-R", fmt.Sprint(s.owner.Uid, ":", s.owner.Gid), home).Run())
	cmd := s.command(t.Context(), "dsscmd", "cv", "-g", "data", "-v", volume, "-s", "2048", "-D", home)
	cmd.Env = append(cmd.Env, "DSS_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("cannot create the volume group: %v\n%s", err, out)
	}
}
