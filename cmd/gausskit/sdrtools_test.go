// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/gausskit/gausskit/plan"
)

// away is an executor whose machines are unreachable. It records the commands that it receives.
type away struct {
	mu   sync.Mutex
	told []string
}

func (a *away) Run(_ context.Context, host string, c plan.Command) (plan.Result, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.told = append(a.told, host+" "+strings.Join(c.Env, " "))
	return plan.Result{}, errors.New("no route to host")
}

// clusterFiles writes the XML files of two clusters.
func clusterFiles(t *testing.T) (north, south string) {
	t.Helper()
	text, err := os.ReadFile("../../sdr/gssdr/testdata/installation.xml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	north, south = filepath.Join(dir, "north.xml"), filepath.Join(dir, "south.xml")
	other := strings.NewReplacer("north", "south", "192.168.0.", "192.168.1.", "10.9.0.", "10.9.1.", "node", "south-node").Replace(string(text))
	for file, text := range map[string]string{north: string(text), south: other} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return north, south
}

func (l *lab) tools(exec plan.Executor, args ...string) answer {
	var out, errOut strings.Builder
	p := l.program(screen{}, "", &out, &errOut)
	p.exec = exec
	code := p.run(l.t.Context(), append([]string{"sdr"}, args...))
	return answer{exitCode(code), out.String(), errOut.String()}
}

// TestToolSites verifies that each cluster is queried at the addresses in its XML file, and that an
// unreachable cluster never counts as stopped.
func TestToolSites(t *testing.T) {
	l := newLab(t)
	north, south := clusterFiles(t)
	exec := new(away)
	a := l.tools(exec, "query", "-X", north, "--partner-xml", south)
	for _, want := range []string{"north  not seen  not known", "south  not seen  not known", "no route to host", "{'hadr_cluster_stat': 'normal'"} {
		if !strings.Contains(a.out, want) {
			t.Errorf("no %q in %v", want, a)
		}
	}
	told := strings.Join(exec.told, "\n")
	for _, want := range []string{"192.168.0.1 GAUSSHOME=/opt/omm/app PGHOST=/opt/omm/tmp PATH=/opt/omm/app/bin:", "192.168.1.2 "} {
		if !strings.Contains(told, want) {
			t.Errorf("no %q in\n%s", want, told)
		}
	}
	if a := l.tools(exec, "switchover", "-m", "disaster_standby", "--yes", "-X", north, "--partner-xml", south); a.code != exitRefused || !strings.Contains(a.errOut, "plan: switchover from north to south") {
		t.Errorf("switchover of unreachable sites = %v, want exitRefused with the plan's error", a)
	}
}

// TestSitesWithTheSameNames verifies that the names in an XML file apply only to the cluster that
// the file describes.
func TestSitesWithTheSameNames(t *testing.T) {
	l := newLab(t)
	north, south := clusterFiles(t)
	text, err := os.ReadFile(north)
	if err == nil {
		err = os.WriteFile(south, []byte(strings.ReplaceAll(string(text), "192.168.0.", "192.168.1.")), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	exec := new(away)
	a := l.tools(exec, "switchover", "-m", "disaster_standby", "--yes", "-X", north, "--partner-xml", south)
	if told := strings.Join(exec.told, "\n"); !strings.Contains(a.errOut, "from north-192.168.0.1 to north-192.168.1.1") || !strings.Contains(told, "192.168.1.2 ") {
		t.Errorf("switchover = %v, want sites that are named by their addresses, and a command for 192.168.1.2 among:\n%s", a, told)
	}
	if a := l.tools(exec, "query", "-X", north, "--partner-xml", north); a.code != exitUsage || !strings.Contains(a.errOut, "both XML files list the host 192.168.0.1") {
		t.Errorf("one file for both sites: %v", a)
	}
}

// dualFiles is like clusterFiles, for clusters on shared storage.
func dualFiles(t *testing.T) (north, south string) {
	t.Helper()
	north, south = clusterFiles(t)
	for _, file := range []string{north, south} {
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, []byte(strings.Replace(string(text), "<CLUSTER>", `<CLUSTER><PARAM name="enable_dss" value="on"/><PARAM name="dss_home" value="/opt/omm/dss"/>`, 1)), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return north, south
}

// TestSharedStorageSitesUseTheTermsOfGsDDR verifies that the output for clusters on shared storage uses gs_ddr's terms.
func TestSharedStorageSitesUseTheTermsOfGsDDR(t *testing.T) {
	l := newLab(t)
	north, south := dualFiles(t)
	exec := new(away)
	both := []string{"-X", north, "--partner-xml", south}
	a := l.tools(exec, append([]string{"-t", "query", "--disaster_type", "stream"}, both...)...)
	_, rest, _ := strings.Cut(a.out, "\nStart ")
	const want = `[stream] disaster [query].
Start check archive.
Start check recovery.
Successfully do [stream] disaster recovery [query].
result:
{'ddr_cluster_stat': 'normal', 'ddr_failover_stat': '', 'ddr_switchover_stat': ''}
`
	if !strings.HasPrefix(a.out, strings.Repeat("-", 80)+"\nSS DUAL-CLUSTER [stream] disaster recovery query ") || rest != want {
		t.Errorf("query = %v, want the header of gs_ddr and then\n%s", a, want)
	}
	if told := strings.Join(exec.told, "\n"); !strings.Contains(told, " DSS_HOME=/opt/omm/dss") {
		t.Errorf("no DSS_HOME in\n%s", told)
	}
	if a := l.tools(exec, append([]string{"query", "-o", "json", "--disaster_type", "dorado"}, both...)...); !strings.Contains(a.out, `"ddr_cluster_stat": "normal"`) {
		t.Errorf("as JSON: %v", a)
	}
	if a := l.tools(exec, append([]string{"switchover", "-m", "primary"}, both...)...); a.code == exitDone || !strings.Contains(a.errOut, "give --disaster_type") {
		t.Errorf("switchover without a type = %v, want a failure that asks for --disaster_type", a)
	}
	a = l.tools(exec, append([]string{"switchover", "-m", "disaster_standby", "--yes", "--disaster_type", "dorado"}, both...)...)
	if !strings.Contains(a.errOut, "swap the primary and secondary resources of the WAL replication pair") || !strings.Contains(a.errOut, "gs_ctl failover") {
		t.Errorf("the plan: %v", a)
	}
	other, _ := clusterFiles(t)
	for args, want := range map[string]string{
		"query --disaster_type san -X " + north:                                `--disaster_type "san": want dorado or stream`,
		"query --disaster_type dorado -X " + other:                             "does not set enable_dss",
		"query --disaster_type dorado -X " + north + " --partner-xml " + other: "either both or neither must use it",
	} {
		if a := l.tools(exec, strings.Fields(args)...); a.code != exitUsage || !strings.Contains(a.errOut, want) {
			t.Errorf("%s: want %q:\n%v", args, want, a)
		}
	}
}

func TestToolSitesMistakes(t *testing.T) {
	l := newLab(t)
	north, south := clusterFiles(t)
	for args, want := range map[string]string{
		"query -X /no/file":                                 "no such file",
		"start -X " + north:                                 "start needs this cluster's new role: use -m primary or -m disaster_standby",
		"start -m standby -X " + north:                      `-m "standby": want primary or disaster_standby`,
		"-t begin -X " + north:                              `-t "begin": want start, stop, switchover, failover or query`,
		"query --time-out=soon -X " + north:                 `--time-out "soon": want seconds, such as 1200, or a duration, such as 20m`,
		"query --lost --token x -X " + north:                "these options are mutually exclusive",
		"query --token x -X " + north:                       "invalid token",
		"query --partner south -X " + north:                 "cannot reach south",
		"start -m primary -W Secret_4U -X " + north:         "a password on the command line is visible",
		"query --partner-xml " + south + " --lost -X north": "these options are mutually exclusive",
	} {
		a := l.tools(new(away), strings.Fields(args)...)
		if a.code != exitUsage || !strings.Contains(a.errOut, want) || strings.Contains(a.errOut, "Secret_4U") {
			t.Errorf("%s: want %q:\n%v", args, want, a)
		}
	}
}
