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
	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/network/httpkit"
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
	missing         []*configfile.Problem // see unsupported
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
		return f.problemAt(at, "", "invalid JSON: %v; %s", err,
			cmp.Or(plaintext.Unseen(line), "JSON needs double quotes, and allows no comments and no comma before a closing bracket"))
	}
	dec := json.NewDecoder(strings.NewReader(f.text))
	_, _ = dec.Token() // the text is a valid object, so the decoder cannot fail
	seen := map[string]*legacyKey{}
	for dec.More() {
		token, _ := dec.Token()
		k := &legacyKey{name: fmt.Sprint(token)}
		_ = dec.Decode(&k.value)
		k.at = int(dec.InputOffset()) - len(k.value)
		if isComment(k.name) {
			continue
		}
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

// unsupported records that a key would change a recovery, but cannot take effect.
func (f *legacyFile) unsupported(name, format string, args ...any) {
	if len(f.missing) < configfile.MaxProblems {
		f.missing = append(f.missing, f.problemAt(f.key(name).at, name, format, args...))
	}
}

func (f *legacyFile) note(name, text string) {
	f.notes = append(f.notes, f.problemAt(f.key(name).at, name, "%s", text))
}

type jsonValue interface {
	string | bool | uint32 | []string | map[string]string
}

// get returns a key's value, or the zero value if the key is absent. It marks the key as used.
func get[T jsonValue](f *legacyFile, name string) T { return decode[T](f, name, f.reject) }

func decode[T jsonValue](f *legacyFile, name string, complain complaint) (value T) {
	k := f.key(name)
	k.used = true
	if k.value != nil && json.Unmarshal(k.value, &value) != nil {
		wanted := map[string]string{
			"string": "text in double quotes", "bool": "true or false", "uint32": "a whole number without quotes",
			"[]string": `a list such as ["text"]`, "map[string]string": `an object such as {"pattern": "text"}`,
		}
		complain(name, "want %s", wanted[fmt.Sprintf("%T", value)])
	}
	return value
}

func (f *legacyFile) seconds(name string) time.Duration {
	return time.Duration(get[uint32](f, name)) * time.Second
}

// optional is like get, for a key that earlier releases ignored. A wrong value does not keep the
// monitor from running.
func optional[T jsonValue](f *legacyFile, name string) T { return decode[T](f, name, f.unsupported) }

// isComment reports whether a key is one of those that are used in place of comments, which JSON
// lacks.
func isComment(name string) bool {
	name = strings.ToLower(strings.TrimSpace(name))
	return name == "" || strings.ContainsRune("#/_;", rune(name[0])) || strings.HasPrefix(name, "comment")
}

// noteUnused lists the remaining keys that have a value, in one note. It omits the values, which may
// be secrets.
func (f *legacyFile) noteUnused() {
	const most = 4 * configfile.MaxProblems // more than Orchestrator defines
	unused := slices.DeleteFunc(slices.Clone(f.keys), func(k *legacyKey) bool { return k.used || isEmpty(k.value) })
	var names []string
	for _, k := range unused[:min(len(unused), most)] {
		names = append(names, strings.Trim(fmt.Sprintf("%.100q", k.name), `"`))
	}
	if len(unused) > most {
		names = append(names, fmt.Sprintf("and %d more", len(unused)-most))
	}
	if len(names) > 0 {
		f.notes = append(f.notes, f.problemAt(unused[0].at, "", "keys that have no effect and do not concern recovery: %s", strings.Join(names, ", ")))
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
	f.convertMembers(&c.Settings)
	f.convertRecovery(&c.Recovery)
	f.convertHooks(&c.Hooks)
	f.checkStore(&c)
	f.explainKeys(&c)
	f.noteUnused()
	if len(f.problems) == 0 {
		f.problems = c.problems()
	}
	slices.SortStableFunc(f.missing, configfile.InOrder)
	c.notes, c.unsupported = f.notes, f.missing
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
		if k := f.key(name); !isEmpty(k.value) {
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
	f.convertTLS(&c.MySQL)
	f.convertQueries(&c.MySQL.Queries)
	port := cmp.Or(get[uint32](f, "DefaultInstancePort"), 3306)
	if port > 65535 {
		f.reject("DefaultInstancePort", "want 1 to 65535")
	}
	for _, seed := range get[[]string](f, "DiscoverySeeds") {
		address, err := topology.ParseAddress(seed, uint16(port))
		c.Seeds = append(c.Seeds, address)
		if err != nil {
			f.reject("DiscoverySeeds", "%v", err)
		}
	}
	p := &c.Poll
	p.Interval, p.Parallel = cmp.Or(p.Interval, f.seconds("InstancePollSeconds")), cmp.Or(p.Parallel, int(get[uint32](f, "DiscoveryMaxConcurrency")))
	p.Timeout = cmp.Or(p.Timeout, f.seconds("MySQLConnectTimeoutSeconds"), f.seconds("ConnectTimeoutSeconds"))
}
