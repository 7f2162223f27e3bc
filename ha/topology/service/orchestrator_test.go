// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
)

const orchestratorSample = "testdata/orchestrator.conf.json"

func TestOrchestratorFile(t *testing.T) {
	c, err := Load(orchestratorSample)
	if err != nil {
		t.Fatal(err)
	}
	zone := regexp.MustCompile(c.Members[0].Match).FindStringSubmatch("db1.east.example:3306")
	got := fmt.Sprintln(c.HTTP.Listen, c.HTTP.Clients[0].Name, c.MySQL.User, c.OpenGauss.User, c.MySQL.Password.Env, c.Seeds, zone[1:], c.Members[1].Promotion, c.Recovery.Clusters, c.DataDir)
	const want = `127.0.0.1:3000 dba monitor monitor TOPOLOGY_PASSWORD [db1.east.example:3306 db7.west.example:3307] [east] never [shop\.eu .*(?:east).*] /var/lib/orchestrator`
	if got != want+"\n" {
		t.Errorf("got  %swant %s", got, want)
	}
	if c.Poll.Interval != 2*time.Second || c.Poll.Timeout != 3*time.Second || c.Recovery.CoolDown.Failover != 30*time.Minute {
		t.Errorf("%+v, %+v", c.Poll, c.Recovery)
	}
	if len(c.Hooks.AfterSwitchover) != 2 || !slices.Equal(c.Hooks.AfterSwitchover[0].Run, c.Hooks.AfterFailover[0].Run) {
		t.Errorf("a switchover does not run the failover hook: %+v", c.Hooks)
	}
	warnings := errors.Join(c.Warnings()...).Error()
	unused := regexp.MustCompile(`:\d+:\d+: (\w+): has no effect`).FindAllStringSubmatch(warnings, -1)
	if len(unused) != 2 || unused[0][1] != "Debug" || unused[1][1] != "BackendDBPassword" || strings.Contains(warnings, "backend-secret") {
		t.Errorf("warnings:\n%s", warnings)
	}
}

func TestOrchestratorMistakes(t *testing.T) {
	for rest, want := range map[string]string{
		``:                              "f:2:1: invalid JSON",
		`“Debug”: true`:                 "typographic",
		`"InstancePollSeconds": "5"`:    "f:2:24: InstancePollSeconds: want a whole number",
		`"DiscoverySeeds": "db1"`:       "want a list",
		`"DataCenterPattern": "("`:      "DataCenterPattern: error parsing regexp",
		`"UseSSL": true`:                "needs SSLCertFile",
		`"Gausskit": {"dataDri": "/d"}`: "f:2:14: dataDri",
		`"RaftEnabled": true, "RaftNodes": ["a", "b", "c"]`:             "each would recover the clusters on its own",
		`"AuthenticationMethod": "basic", "HTTPAuthPassword": "s3cret"`: "at least 16",
		`"MySQLTopologyUseMutualTLS": true`:                             "option file",
	} {
		_, err := Parse("f", []byte("{\"ListenAddress\": \":3000\",\n"+rest+"}"))
		if !errors.Is(err, member.ErrConfig) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %s", rest, err, want)
		}
	}
}

func TestPlaceholdersStayText(t *testing.T) {
	const text = `a'b" $(echo run) *`
	for command, want := range map[string]string{
		`printf %s {failureDescription}`:                                                            text,
		`printf %s 'is {failureDescription}!'`:                                                      "is " + text + "!",
		`printf %s "it's \"{failureDescription}\""`:                                                 `it's "` + text + `"`,
		`printf %s "$(printf %s '{failedHost}:{failureDescription}')"`:                              "db1:" + text,
		`printf %s '{"n": {countSlaves}, "lost": {countLostReplicas}, "x": {other}} {recoveryUID}'`: `{"n": 3, "lost": 2, "x": {other}} u1`,
		`printf late &`: "",
	} {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", shellCommand(command))
		cmd.Env = []string{"ORC_FAILURE_DESCRIPTION=" + text, "ORC_FAILED_HOST=db1", "ORC_COUNT_REPLICAS=3", "ORC_LOST_REPLICAS=a:1,b:1", "ORC_RECOVERY_UID=u1"}
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", cmd.Args[2], got, err, want)
		}
	}
}

func FuzzOrchestratorFile(f *testing.F) {
	sample, err := os.ReadFile(orchestratorSample)
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{string(sample), "", "null", `{"a": 1, "A": 2}`, `{"PreFailoverProcesses": ["($(\"'\\"]}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := parseOrchestrator("f", text)
		if err == nil {
			if err = c.Validate(); err != nil {
				t.Errorf("accepted an invalid configuration: %v", err)
			}
		} else if !errors.Is(err, member.ErrConfig) {
			t.Errorf("not a configuration error: %v", err)
		}
	})
}
