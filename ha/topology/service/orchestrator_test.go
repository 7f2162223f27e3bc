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

func TestOrchestratorFileIsConverted(t *testing.T) {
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
		t.Errorf("converted settings = %+v, %+v; want a 2s interval, a 3s timeout and a 30m cool-down", c.Poll, c.Recovery)
	}
	if len(c.Hooks.AfterSwitchover) != 2 || !slices.Equal(c.Hooks.AfterSwitchover[0].Run, c.Hooks.AfterFailover[0].Run) {
		t.Errorf("a switchover does not run the failover hook: %+v", c.Hooks)
	}
	warnings := errors.Join(c.Warnings()...).Error()
	if !strings.Contains(warnings, "do not concern recovery: BackendDBPassword\n") || strings.Contains(warnings, "backend-secret") {
		t.Errorf("warnings:\n%s\nwant the key BackendDBPassword, but not its value", warnings)
	}
}

func parseKeys(t *testing.T, keys string) Config {
	t.Helper()
	const login = `{"ListenAddress": ":3000", "AuthenticationMethod": "basic", "HTTPAuthPassword": "an-example-password",`
	c, err := Parse("f", []byte(login+"\n"+keys+"}"))
	if err != nil {
		t.Fatalf("%s: the monitor would not run: %v", keys, err)
	}
	return c
}

func TestOrchestratorCommentsAndEmptyValuesAreSilent(t *testing.T) {
	c := parseKeys(t, `"#": "a", "#": "b", "// x": 1, "_comment": "c", "Debug": false, "GraphitePath": "", "GraphitePollSeconds": 0, "SSLValidOUs": [],
		"ConsulAddress": "", "MySQLOrchestratorHost": "", "ClusterNameToAlias": {}, "RecoverLockedSemiSyncMaster": false, "ZkAddress": null`)
	if said := errors.Join(append(c.Warnings(), c.Unsupported())...); said != nil {
		t.Errorf("want no message, got:\n%v", said)
	}
}

func TestOrchestratorRecoveryKeysTakeEffect(t *testing.T) {
	c := parseKeys(t, `"FailMasterPromotionOnLagMinutes": 2, "PreventCrossRegionMasterFailover": true, "RegionPattern": "[.]([a-z]+)$",
		"DetectPromotionRuleQuery": "SELECT rule", "DetectClusterAliasQuery": "SELECT alias", "ClusterNameToAlias": {"^db1$": "shop"},
		"ApplyMySQLPromotionAfterMasterFailover": false, "CoMasterRecoveryMustPromoteOtherCoMaster": true,
		"RecoverIntermediateMasterClusterFilters": ["alias=shop"], "MySQLTopologySSLCAFile": "/ca.pem", "MySQLTopologyUseMutualTLS": true`)
	r := c.Recovery
	got := fmt.Sprintln(r.MaxLoss.Time, r.SameRegion, c.Members[0].Region, r.ManualWrites, r.CoPrimaryOnly, r.IntermediateClusters, c.Aliases,
		c.MySQL.Queries.Promotion, c.MySQL.Queries.ClusterAlias, c.MySQL.TLS)
	const want = `2m0s true ${1} true true [shop] [{^db1(?::\d+)?$ shop}] SELECT rule SELECT alias {/ca.pem   false false}`
	if got != want+"\n" || c.Unsupported() != nil {
		t.Errorf("got  %swant %s\nunsupported: %v", got, want, c.Unsupported())
	}
}

// These files ran with earlier releases, so only the check may fail.
func TestOrchestratorKeysThatCannotTakeEffect(t *testing.T) {
	for keys, want := range map[string]string{
		`"ConsulAddress": "consul:8500"`:           "f:2:18: ConsulAddress: is not supported: the new master is not published",
		`"RecoverLockedSemiSyncMaster": true`:      "never turns semi-synchronous replication on or off",
		`"ReplicationCredentialsQuery": "SELECT"`:  "Gausskit.mysql.replicationUser",
		`"PreventCrossRegionMasterFailover": true`: "no member has a region",
		`"FailMasterPromotionOnLagMinutes": "5"`:   "want a whole number",
		`"RegionPattern": "("`:                     "error parsing regexp",
		`"MySQLTopologySSLCAFile": "/none/ca.pem"`: "no such file",
	} {
		c := parseKeys(t, keys)
		if err := c.Unsupported(); !errors.Is(err, member.ErrConfig) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", keys, err, want)
		}
	}
}

func TestValidationErrorsAreNotDroppedByTheirText(t *testing.T) {
	if _, err := Parse("f", []byte("log: {level: a witness}\n")); err == nil {
		t.Error("an invalid log level was accepted")
	}
	if _, err := Parse("f", []byte("name: a witness\nstore: {endpoints: ['http://127.0.0.1:2379']}\n")); err == nil {
		t.Error("an invalid name was accepted")
	}
}

func TestInvalidOrchestratorFilesAreRejected(t *testing.T) {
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
