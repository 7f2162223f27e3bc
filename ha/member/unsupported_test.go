// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

func featureName(f unsupported.Feature) string {
	if len(f.Keys) == 0 {
		return f.Name
	}
	return "`" + strings.Join(f.Keys, "`, `") + "`"
}

func TestSupportMatrixHasTheUnsupportedFeatures(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/support.md")
	if err != nil {
		t.Fatal(err)
	}
	impossible := "| feature | with | because | in the server's source |\n|---|---|---|---|\n"
	for _, f := range unsupported.All() {
		impossible += strings.Replace(fmt.Sprintf("| %s | %s | %s | %s |\n", featureName(f), f.With, f.Reason, f.Source), "|  |", "| |", 1)
	}
	if !strings.Contains(string(page), "\n\n"+impossible+"\n") {
		t.Errorf("support.md lacks this table:\n%s", impossible)
	}
}

// featureSamples returns, by key or name, a part of a member file that uses each refused feature.
func featureSamples() map[string]string {
	const program = "{run: [/bin/true]}"
	return map[string]string{
		"replication.networks": "[samenet]", "replication.clientCert": "verify-ca", "replication.otherCluster": "['10.0.1.1:5432']",
		"replication.peers": "[{name: m2, address: '10.0.0.2:5432'}]", "server.superuser": "admin", "server.copy": program, "server.afterCopy": program,
		"server.copyInPlace": "true", "server.savedWal": "{keep: 2}", "server.prewarmRate": "16 MiB", "server.upgradePrograms": "/opt/next",
		"setup.initOptions": "[--locale=C]", "setup.program": program, "setup.restore": program,

		"`replication.params`, except for TLS": "replication.params: {keepalives: '1'}",
		"`gausskit.permanent_slots`":           "server.parameters: {gausskit.permanent_slots: barman}",
		"`shadow`":                             ".shadow: true",
		"`durability`":                         "settings.durability: {k: 1}",
		"`approve`, `askPrimary`":              "settings.approve: true",
		"`askPrimary`":                         "settings.askPrimary: true",
		"`fencing`":                            "settings.fencing: stopped",
		"`failSafe`":                           "settings.failSafe: true",
	}
}

func checkFile(mode unsupported.Mode, sample string) error {
	_, err := parseFile(mode, sample)
	return err
}

// parseFile parses a member file with one more key, which is given as SECTION.KEY: VALUE. The section can be empty.
func parseFile(mode unsupported.Mode, sample string) (member.Config, error) {
	sections := map[string][]string{"replication": {"password: {env: P}"}}
	switch mode {
	case unsupported.DCF:
		sections["settings"] = []string{"arbitration: dcf"}
	case unsupported.SharedStorage:
		sections["settings"], sections["storage"] = []string{"arbitration: shared storage"}, []string{"dssHome: /dss"}
	}
	section, entry, _ := strings.Cut(sample, ".")
	sections[section] = append(sections[section], entry)
	text := "cluster: orders\nname: m1\nengine: opengauss\naddress: 10.0.0.1:5432\ndataDir: /data\nstore: {endpoints: ['10.0.0.9:2379']}\n"
	for name, entries := range sections {
		if name == "" {
			text += entry + "\n"
		} else {
			text += name + ": {" + strings.Join(entries, ", ") + "}\n"
		}
	}
	return member.Parse("m", []byte(text))
}

func TestUnsupportedFeaturesAreRefusedWithTheirReason(t *testing.T) {
	samples := featureSamples()
	for _, f := range unsupported.All() {
		for _, key := range f.Keys {
			if err := checkFile(f.With, key+": "+samples[key]); !strings.Contains(fmt.Sprint(err), key+": "+f.Refusal()) {
				t.Errorf("%s with %s: the error is %v, want %q", key, f.With, err, f.Refusal())
			}
		}
		if len(f.Keys) > 0 || f.Implicit {
			continue
		}
		switch f.Reason {
		case unsupported.RestoreInPlace, unsupported.PoolCopy: // the tests on real servers check these
			continue
		case unsupported.PoolWAL, unsupported.PoolLayout: // packages dssdb and gausscatalog check these
			continue
		}
		refusal := fmt.Sprint(checkFile(f.With, samples[f.Name]))
		switch f.Name {
		case "`gausskit failover`":
			refusal = groupRefusal(ha.Order{Kind: ha.OrderFailover})
		case "`gausskit.permanent_slots`": // earlier releases accepted it
			c, err := parseFile(f.With, samples[f.Name])
			if err != nil {
				t.Fatal(err)
			}
			refusal = fmt.Sprint(c.Warnings())
		case "a second site":
			refusal = groupRefusal(ha.Order{Kind: ha.OrderFollowCluster, Source: &ha.Source{Cluster: "north", Addresses: []string{"10.0.1.1:5432"}}})
		}
		if !strings.Contains(refusal, f.Reason) {
			t.Errorf("%s with %s: the refusal is %q, want %q", f.Name, f.With, refusal, f.Reason)
		}
	}
}

func groupRefusal(o ha.Order) string {
	return ha.MakePlan("orders", &ha.Cluster{Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}}, o, nil).Refused
}

// TestOtherKeysWorkWithOpenGauss checks that no kind of cluster refuses a key that the list does not name.
func TestOtherKeysWorkWithOpenGauss(t *testing.T) {
	for _, mode := range []unsupported.Mode{unsupported.OpenGauss, unsupported.DCF, unsupported.SharedStorage} {
		for key, value := range featureSamples() {
			listed := slices.ContainsFunc(unsupported.Features(mode), func(f unsupported.Feature) bool { return slices.Contains(f.Keys, key) })
			if listed || strings.HasPrefix(key, "`") {
				continue
			}
			if err := checkFile(mode, key+": "+value); err != nil {
				t.Errorf("%s with %s is refused, but not listed: %v", key, mode, err)
			}
		}
	}
}

func TestTLSParamsOfOpenGauss(t *testing.T) {
	for params, want := range map[string]string{
		"{sslmode: require}": "",
		"{sslmode: verify-ca, sslrootcert: /ca.pem, sslcert: /m1.pem, sslkey: /m1.key}": "",
		"{sslmode: verify-ca}":  "needs sslrootcert",
		"{sslmode: always}":     "replication.params.sslmode",
		"{sslrootcert: ca.pem}": "want an absolute path",
		"{sslcert: /m1.pem}":    "want sslcert and sslkey",
	} {
		if err := checkFile(unsupported.OpenGauss, "replication.params: "+params); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("replication.params %s: the error is %v, want %q", params, err, want)
		}
	}
}
