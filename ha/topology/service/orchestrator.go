// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/configfile"
	"github.com/gausskit/gausskit/internal/httpkit"
	"github.com/gausskit/gausskit/internal/plaintext"
)

// This file reads the configuration file of Orchestrator and Ham4DB. docs/monitor/orchestrator.md lists its keys.

// orchestratorKey matches a key that occurs only in Orchestrator and Ham4DB files.
var orchestratorKey = regexp.MustCompile(`(?i)["'](MySQL(Topology|Orchestrator)\w+|ListenAddress|BackendDB|EnableAdaptor|DiscoverySeeds|InstancePollSeconds|Recover\w+Filters|Raft\w+|P\w+Processes)["']\s*:`) // read-only

// legacyFile is an Orchestrator or Ham4DB configuration file: a JSON object with case-insensitive
// keys.
type legacyFile struct {
	name, text      string
	keys            []*legacyKey
	problems, notes []*configfile.Problem
}

type legacyKey struct {
	name  string
	value json.RawMessage
	at    int // offset of the value
	used  bool
}

// asOrchestrator returns the decoded text if it is an Orchestrator file, valid or not.
func asOrchestrator(text []byte) (plain string, ok bool) {
	if len(text) > configfile.MaxSize {
		return "", false
	}
	plain, err := configfile.Decode(text)
	return plain, err == nil && orchestratorKey.MatchString(plaintext.Typed(plain))
}

func (f *legacyFile) problemAt(offset int, key, format string, args ...any) *configfile.Problem {
	line, column := plaintext.Position(f.text, max(offset, 0))
	return &configfile.Problem{File: f.name, Line: line, Column: column, Key: fmt.Sprintf("%.100s", key), Text: fmt.Sprintf(format, args...)}
}

// split splits the file into its keys. It returns a problem if the syntax is invalid.
func (f *legacyFile) split() *configfile.Problem {
	var all map[string]json.RawMessage
	if err := json.Unmarshal([]byte(f.text), &all); err != nil || all == nil {
		syntax, ok := errors.AsType[*json.SyntaxError](err)
		if !ok {
			return f.problemAt(0, "", "an Orchestrator file must be one JSON object")
		}
		at := min(max(int(syntax.Offset)-1, 0), len(f.text))
		line, _, _ := strings.Cut(f.text[at:], "\n")
		return f.problemAt(at, "", "invalid JSON: %v; %s", err, cmp.Or(plaintext.Unseen(line), "JSON needs double quotes, and allows no comments and no comma before a closing bracket"))
	}
	dec := json.NewDecoder(strings.NewReader(f.text))
	_, _ = dec.Token() // the text is a valid object, so the decoder cannot fail
	seen := map[string]*legacyKey{}
	for dec.More() {
		token, _ := dec.Token()
		k := &legacyKey{name: fmt.Sprint(token)}
		_ = dec.Decode(&k.value)
		k.at = int(dec.InputOffset()) - len(k.value)
		if earlier := seen[strings.ToLower(k.name)]; earlier != nil {
			if len(f.notes) < configfile.MaxProblems {
				f.notes = append(f.notes, f.problemAt(k.at, k.name, "given twice; this value is used"))
			}
			*earlier = *k
			continue
		}
		seen[strings.ToLower(k.name)], f.keys = k, append(f.keys, k)
	}
	return nil
}

func (f *legacyFile) key(name string) *legacyKey {
	if i := slices.IndexFunc(f.keys, func(k *legacyKey) bool { return strings.EqualFold(k.name, name) }); i >= 0 {
		return f.keys[i]
	}
	return &legacyKey{}
}

func (f *legacyFile) reject(name, format string, args ...any) {
	if len(f.problems) < configfile.MaxProblems {
		f.problems = append(f.problems, f.problemAt(f.key(name).at, name, format, args...))
	}
}

func (f *legacyFile) note(name, text string) {
	f.notes = append(f.notes, f.problemAt(f.key(name).at, name, "%s", text))
}

// get returns a key's value, or the zero value if the key is absent. It marks the key as used.
func get[T string | bool | uint32 | []string](f *legacyFile, name string) (value T) {
	k := f.key(name)
	if k.used = true; k.value != nil && json.Unmarshal(k.value, &value) != nil {
		wanted := map[string]string{"string": "text in double quotes", "bool": "true or false", "uint32": "a whole number without quotes", "[]string": `a list such as ["text"]`}
		f.reject(name, "want %s", wanted[fmt.Sprintf("%T", value)])
	}
	return value
}

func (f *legacyFile) seconds(name string) time.Duration {
	return time.Duration(get[uint32](f, name)) * time.Second
}

// noteUnused reports the keys that the conversion ignored. It omits their values, which may be
// secrets.
func (f *legacyFile) noteUnused() {
	for i, k := range slices.DeleteFunc(slices.Clone(f.keys), func(k *legacyKey) bool { return k.used }) {
		if i == 4*configfile.MaxProblems { // this limit exceeds the number of keys that Orchestrator defines
			f.note(k.name, "this key and all further ones have no effect")
			return
		}
		f.notes = append(f.notes, f.problemAt(k.at, strings.Trim(fmt.Sprintf("%q", k.name), `"`), "has no effect"))
	}
}

// parseOrchestrator converts an Orchestrator configuration file. Settings under the "Gausskit" key
// override the converted ones.
func parseOrchestrator(name, text string) (Config, error) {
	f := &legacyFile{name: name, text: text}
	if p := f.split(); p != nil {
		return Config{}, (*member.Problem)(p)
	}
	var c Config
	if own := f.key("Gausskit"); own.value != nil {
		line, column := plaintext.Position(text, own.at)
		padding := strings.Repeat("\n", line-1) + strings.Repeat(" ", column-1) // so that errors show the original line and column
		var err error
		if c, err = parseOwn(name, append([]byte(padding), own.value...)); err != nil {
			return c, err
		}
		own.used = true
	}
	f.convertHTTP(&c.HTTP)
	f.convertAccess(&c)
	f.convertRecovery(&c.Settings)
	f.convertHooks(&c.Hooks)
	f.checkStore(&c)
	f.noteUnused()
	if len(f.problems) == 0 {
		f.problems = c.problems()
	}
	c.notes = f.notes
	return c, joined(f.problems)
}

func (f *legacyFile) checkStore(c *Config) {
	if len(c.Store.Endpoints) > 0 || c.Store.Embedded != nil {
		return
	}
	const advice = "list the instances in Gausskit.store, or each would recover the clusters on its own"
	var enabled bool
	var nodes []string
	if json.Unmarshal(f.key("RaftEnabled").value, &enabled) == nil && enabled && json.Unmarshal(f.key("RaftNodes").value, &nodes) == nil && len(nodes) > 1 {
		f.reject("RaftNodes", "Raft is not used: %s", advice)
	}
	for _, name := range []string{"MySQLOrchestratorHost", "BackendDBHost"} {
		if k := f.key(name); k.value != nil {
			k.used = true
			f.note(name, "has no effect; if several instances share this backend, "+advice)
		}
	}
}

func (f *legacyFile) convertHTTP(h *member.HTTP) {
	h.Listen = cmp.Or(h.Listen, get[string](f, "ListenAddress"), ":3000")
	if get[bool](f, "UseSSL") {
		h.Cert, h.Key = cmp.Or(h.Cert, get[string](f, "SSLCertFile")), cmp.Or(h.Key, get[string](f, "SSLPrivateKeyFile"))
		if h.Cert == "" || h.Key == "" {
			f.reject("UseSSL", "needs SSLCertFile and SSLPrivateKeyFile")
		}
	}
	if method := strings.ToLower(get[string](f, "AuthenticationMethod")); method != "basic" && method != "multi" {
		if len(h.Clients) == 0 {
			f.note("AuthenticationMethod", `the API needs a login: set this key to "basic", and set HTTPAuthUser and HTTPAuthPassword`)
		}
		return
	}
	password := get[string](f, "HTTPAuthPassword")
	if !httpkit.ValidToken(password) {
		f.reject("HTTPAuthPassword", "want at least %d visible ASCII characters, such as the output of openssl rand -hex 24", httpkit.MinToken)
	}
	h.Clients = append(h.Clients, member.Client{
		Name: cmp.Or(get[string](f, "HTTPAuthUser"), "orchestrator"), Token: member.ClearSecret(password), ReadOnly: get[bool](f, "ReadOnly"),
	})
}

var variableReference = regexp.MustCompile(`^\$\{(\w+)\}$`) // read-only

func (f *legacyFile) convertAccess(c *Config) {
	user, text := get[string](f, "MySQLTopologyUser"), get[string](f, "MySQLTopologyPassword")
	password := member.ClearSecret(text)
	if m := variableReference.FindStringSubmatch(text); m != nil {
		password = member.Secret{Env: m[1]}
	}
	login := func(d *Database) { d.User, d.Password = cmp.Or(d.User, user), cmp.Or(d.Password, password) }
	if path := get[string](f, "MySQLTopologyCredentialsConfigFile"); path != "" {
		c.MySQL.OptionFiles = append([]string{path}, c.MySQL.OptionFiles...)
	} else {
		login(&c.MySQL.Database)
	}
	if slices.Contains(get[[]string](f, "EnableAdaptor"), "opengauss") {
		login(&c.OpenGauss)
	}
	if k := f.key("MySQLTopologyUseMutualTLS"); string(k.value) == "true" && len(c.MySQL.OptionFiles) == 0 {
		f.reject(k.name, "put ssl-ca, ssl-cert and ssl-key into an option file, and name it in MySQLTopologyCredentialsConfigFile")
	}
	port := cmp.Or(get[uint32](f, "DefaultInstancePort"), 3306)
	if port > 65535 {
		f.reject("DefaultInstancePort", "want 1 to 65535")
	}
	for _, seed := range get[[]string](f, "DiscoverySeeds") {
		address, err := topology.ParseAddress(seed, uint16(port))
		if c.Seeds = append(c.Seeds, address); err != nil {
			f.reject("DiscoverySeeds", "%v", err)
		}
	}
	p := &c.Poll
	p.Interval, p.Parallel = cmp.Or(p.Interval, f.seconds("InstancePollSeconds")), cmp.Or(p.Parallel, int(get[uint32](f, "DiscoveryMaxConcurrency")))
	p.Timeout = cmp.Or(p.Timeout, f.seconds("MySQLConnectTimeoutSeconds"), f.seconds("ConnectTimeoutSeconds"))
}

// endAnchor matches a $ that ends a regular expression or one of its alternatives.
var endAnchor = regexp.MustCompile(`([^\\])\$($|[|)])`) // read-only

// hostPattern converts a pattern for a host name to one for host:port.
func (f *legacyFile) hostPattern(key, pattern string) string {
	if _, err := regexp.Compile(pattern); err != nil {
		f.reject(key, "%.300v", err)
	}
	return endAnchor.ReplaceAllString(pattern, `${1}(?::\d+)?$$${2}`)
}

func (f *legacyFile) convertRecovery(s *monitor.Settings) {
	var members []monitor.MemberSettings
	if pattern := get[string](f, "DataCenterPattern"); pattern != "" {
		members = append(members, monitor.MemberSettings{Match: f.hostPattern("DataCenterPattern", pattern), Zone: "${1}"})
	}
	add := func(key string, m monitor.MemberSettings) {
		for _, pattern := range get[[]string](f, key) {
			if m.Match = f.hostPattern(key, pattern); pattern != "" {
				members = append(members, m)
			}
		}
	}
	add("PromotionIgnoreHostnameFilters", monitor.MemberSettings{Promotion: recovery.Never})
	for _, key := range []string{"RecoveryIgnoreHostnameFilters", "DiscoveryIgnoreHostnameFilters", "DiscoveryIgnoreReplicaHostnameFilters"} {
		add(key, monitor.MemberSettings{Ignore: true})
	}
	s.Members = append(members, s.Members...)

	const filters = "RecoverMasterClusterFilters"
	r := &s.Recovery
	for _, filter := range get[[]string](f, filters) {
		pattern := ".*(?:" + strings.TrimPrefix(filter, "alias~=") + ").*"
		if alias, exact := strings.CutPrefix(filter, "alias="); exact {
			pattern = regexp.QuoteMeta(alias)
		} else if filter == "*" {
			pattern = ".*"
		} else if _, err := regexp.Compile(strings.TrimPrefix(filter, "alias~=")); err != nil {
			f.reject(filters, "%.300v", err)
		}
		if filter != "" && pattern != "" {
			r.Clusters = append(r.Clusters, pattern)
		}
	}
	if len(r.Clusters) > 0 && !r.AllowUnfenced {
		f.note(filters, "an asynchronous master is replaced only if it can be fenced; Gausskit.recovery.allowUnfenced lifts this restriction")
	}
	r.SameZone = get[bool](f, "PreventCrossDataCenterMasterFailover") || r.SameZone
	const minutesPerYear = 525_600
	minutes := time.Duration(min(get[uint32](f, "RecoveryPeriodBlockMinutes"), minutesPerYear)) * time.Minute
	r.CoolDown.Failover = cmp.Or(r.CoolDown.Failover, f.seconds("RecoveryPeriodBlockSeconds"), minutes, time.Hour)
}
