// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/ha/member"
)

// referenceRow is a row of the manual's table of keys.
type referenceRow struct{ key, kind, standard, meaning string }

func referenceRows(t *testing.T) (rows []referenceRow) {
	t.Helper()
	page, err := os.ReadFile(filePage)
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "<!-- keys:begin -->")
	table, _, _ = strings.Cut(table, "<!-- keys:end -->")
	for _, m := range regexp.MustCompile("(?m)^\\| `(\\S+)` \\| (.*?) \\| (.*?) \\| (.*) \\|$").FindAllStringSubmatch(table, -1) {
		rows = append(rows, referenceRow{m[1], m[2], m[3], m[4]})
	}
	return rows
}

// values returns the values that a reader would copy from the row: the choices, a literal default, and examples.
func (r referenceRow) values() (all []string) {
	const quantity = `\d+ ?[a-zA-Z]+`
	if strings.Contains(r.kind, ", ") {
		all = strings.Split(r.kind, ", ")
	}
	if r.standard != "required" && regexp.MustCompile(`^(\S+|`+quantity+`)$`).MatchString(r.standard) {
		all = append(all, r.standard)
	}
	patterns := map[string][]string{
		"text": {
			`(?i)(\w+://[\w/:]*\w)`, `(?:such as|or) "([^"]+)"`, `or (off|none)\b`, `such as (\d[^,.]*|/[\w/]+)`,
			`(?:^|: )((?:[\w-]+, )*[\w-]+ or [\w-]+)(?:\.| to )`,
		},
		"list": {`such as "([^"]+)"`, `such as (--\S+)\.`, `CIDR blocks, ([^.]+)`, `options: ([a-z, ]+ and \w+)`},
		"time": {`between (` + quantity + `) and (` + quantity + `)`, `(?i)at (?:least|most) (` + quantity + `)`},
	}
	for _, pattern := range patterns[r.kind] {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(r.meaning, -1) {
			for _, list := range m[1:] {
				all = append(all, regexp.MustCompile(`, | or | and `).Split(list, -1)...)
			}
		}
	}
	return all
}

// companions has the keys that a file needs besides those below a prefix.
func companions() map[string]string {
	const (
		bucket = "s3: {accessKey: {env: A}, secretKey: {env: S}}"
		gauss  = "engine: opengauss, replication: {password: {env: P}, peers: [{name: b, address: '10.0.0.2:1'}]}"
	)
	return map[string]string{
		"backupRepository.":               "backupRepository: {location: 's3://b/p', retention: 1d, " + bucket + "}",
		"setup.restore.":                  "setup: {restore: {run: [/bin/restore]}}",
		"setup.restore.repository.":       "setup: {restore: {cluster: old, repository: {location: 's3://b/p', " + bucket + "}}}",
		"setup.roles[].":                  "setup: {roles: [{name: app}]}",
		"setup.databases[].":              "setup: {databases: [{name: app}]}",
		"setup.databases[].compatibility": "setup: {databases: [{name: app}]}, " + gauss,
		"http.clients[].":                 "http: {clients: [{name: app, token: {env: T}}]}",
		"backupSchedule":                  "backup: {run: [/bin/backup]}",
		"backupVerify.":                   "backupVerify: {run: [/bin/restore]}",
		"witness":                         "store: {embedded: {secret: {env: S}, peers: [m=10.0.0.1, b=10.0.0.2, c=10.0.0.3]}}",
		"store.prefix":                    "store: {endpoints: ['10.0.0.9:2379']}",
		"storage.":                        "storage: {dssHome: /dss}, settings: {arbitration: shared storage}, store: {endpoints: ['10.0.0.9:2379']}, engine: opengauss",
		"partner.":                        "partner: {cluster: other}",
		"tls.":                            "tls: {authority: /a.pem, ca: /ca.pem}",
		"tags.promotable":                 "tags: {cascade: true}",
		"replication.clientCert":          "replication: {password: {env: P}, params: {sslmode: require, sslcert: /c, sslkey: /k}}",
	}
}

// fileWith returns a member file in which the row's key has a value.
func (r referenceRow) fileWith(t *testing.T, text string) []byte {
	t.Helper()
	longest, needed := "", companions()
	for prefix := range needed {
		if strings.HasPrefix(r.key, prefix) && len(prefix) > len(longest) {
			longest = prefix
		}
	}
	file := map[string]any{}
	for _, keys := range []string{"cluster: c, name: m, address: '10.0.0.1:1', dataDir: /d, replication: {password: {env: P}}", needed[longest]} {
		if err := yaml.Unmarshal([]byte("{"+keys+"}"), &file); err != nil {
			t.Fatal(err)
		}
	}
	text = strings.NewReplacer("BUCKET", "bucket", "HOST", "example.com", "PORT", "9000").Replace(text)
	var value any = text
	switch r.kind {
	case "list":
		value = []string{text}
	case "number", "true, false":
		value = json.RawMessage(text)
	}
	parent, path := file, strings.Split(r.key, ".")
	for _, name := range path[:len(path)-1] {
		if list, isList := strings.CutSuffix(name, "[]"); isList {
			parent = parent[list].([]any)[0].(map[string]any)
			continue
		}
		if parent[name] == nil {
			parent[name] = map[string]any{}
		}
		parent = parent[name].(map[string]any)
	}
	parent[path[len(path)-1]] = value
	out, err := json.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestEveryDocumentedValueLoads(t *testing.T) {
	var tried []string
	rows := referenceRows(t)
	for _, r := range rows {
		for _, value := range r.values() {
			if slices.ContainsFunc(rows, func(other referenceRow) bool { return other.key == value }) {
				continue // the default is the value of another key
			}
			tried = append(tried, r.key+"="+value)
			if _, err := member.Parse("file", r.fileWith(t, value)); err != nil {
				t.Errorf("the manual documents %s: %s, but Parse reports %v", r.key, value, err)
			}
		}
	}
	for _, want := range []string{
		"backupRepository.location=s3://BUCKET/PREFIX", "backupRepository.retention=4w", "replication.clientCert=verify-ca",
		"log.level=warn", "store.embedded.electionTimeout=10s", "tls.lifetime=365d", "watchdog.mode=required",
	} {
		if !slices.Contains(tried, want) {
			t.Errorf("the %d values from the manual lack %s", len(tried), want)
		}
	}
}
