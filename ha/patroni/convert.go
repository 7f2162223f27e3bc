// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
)

// Options holds the conversion settings that cannot be derived from Patroni's configuration.
type Options struct {
	// Path is the absolute path of the member file. The secret files go into the same directory.
	// Default [member.DefaultFile].
	Path string
	// Store is the store for gausskit's records. Default: Patroni's etcd, with a separate prefix.
	Store *member.Store
	// Prefix is the prefix of gausskit's keys in the store. Default [member.DefaultPrefix].
	Prefix string
	// Cluster is the name of the cluster. Default: Patroni's scope.
	Cluster string
}

// Result is a converted configuration.
type Result struct {
	Config member.Config `json:"config"`
	// Notes lists the keys that were not carried over or that work differently, sorted by key.
	Notes []Note `json:"notes"`

	path    string
	secrets map[string]*string // keyed by file name; pointers keep fmt from printing the secrets
}

// Note says what happened to a key of Patroni's configuration.
type Note struct {
	Key  string `json:"key"`
	Text string `json:"text"`
	// Harmless is true if gausskit has no need for the key, so there is nothing to review.
	Harmless bool `json:"harmless,omitempty"`
}

// converter moves values from Patroni's effective configuration to the result.
type converter struct {
	Result
	from tree
	errs []error
}

// Convert returns the member configuration that corresponds to a Patroni member. It reads no files,
// but checks the permissions of the watchdog device if the source comes from [Load].
// If gausskit cannot take over such a member, the error lists every reason.
func Convert(s Source, o Options) (*Result, error) {
	local, localErr := s.local()
	dynamic, err := parse(s.Dynamic)
	if err == nil && (len(dynamic) == 0 || dynamic["bootstrap"] != nil || dynamic["restapi"] != nil) {
		err = fmt.Errorf("%s is not a dynamic configuration: want the output of patronictl show-config", s.Dynamic.Name)
	}
	if err = cmp.Or(localErr, err); err != nil {
		return nil, fmt.Errorf("patroni: %w", err)
	}
	c := &converter{Result: Result{path: cmp.Or(o.Path, member.DefaultFile), secrets: map[string]*string{}}}
	c.combine(local, dynamic)
	c.Config.Cluster = cmp.Or(o.Cluster, c.name("scope", false))
	c.Config.Name = ha.MemberID(c.name("name", true))
	c.Config.Shadow = true
	c.server()
	c.access(s.HBA)
	c.store(o.Store, o.Prefix)
	c.settings()
	c.parameters()
	c.tags()
	c.http()
	c.watchdog(s.canOpen)
	c.log()
	c.leftovers()
	if len(c.errs) == 0 {
		if err := c.Config.Validate(); err != nil {
			c.errs = append(c.errs, fmt.Errorf("patroni: the converted member file would be invalid:\n%w", err))
		}
	}
	if len(c.errs) > 0 {
		return nil, errors.Join(c.errs...)
	}
	slices.SortStableFunc(c.Notes, func(a, b Note) int { return strings.Compare(a.Key, b.Key) })
	return &c.Result, nil
}

// Patroni reads these keys and server parameters only from the dynamic configuration.
const (
	dynamicKeys = `ttl loop_wait retry_timeout maximum_lag_on_failover primary_start_timeout master_start_timeout
		synchronous_mode synchronous_mode_strict synchronous_node_count failsafe_mode standby_cluster`
	dynamicParameters = `wal_level max_connections max_wal_senders wal_keep_segments wal_keep_size max_prepared_transactions
		max_locks_per_transaction track_commit_timestamp max_replication_slots max_worker_processes`
)

// localKeys lists the keys that Patroni ignores in the dynamic configuration.
const localKeys = `name scope namespace tags watchdog log ctl etcd etcd3 consul zookeeper exhibitor raft
	postgresql.connect_address postgresql.proxy_address postgresql.listen postgresql.config_dir postgresql.data_dir
	postgresql.pgpass postgresql.authentication`

// minimums lists the parameters for which Patroni replaces a smaller value with its default.
var minimums = [...]struct { // read-only
	name             string
	least, otherwise int
}{
	{"max_connections", 25, 100}, {"max_wal_senders", 3, 10}, {"max_prepared_transactions", 0, 0},
	{"max_locks_per_transaction", 32, 64}, {"max_replication_slots", 4, 10}, {"max_worker_processes", 2, 8},
}

// combine builds the configuration that Patroni uses. The member's own file overrides the dynamic
// configuration, except for the values that must be the same on all members.
func (c *converter) combine(local, dynamic tree) {
	for _, t := range []tree{local, dynamic} {
		all := t.child("postgresql").child("parameters")
		for _, name := range all.keys() {
			value := all[name]
			delete(all, name)
			all[strings.ToLower(name)] = value
		}
	}
	ignored := strings.Fields(dynamicKeys)
	for _, name := range strings.Fields(dynamicParameters) {
		ignored = append(ignored, parameters+name)
	}
	for _, key := range ignored {
		if local.take(key) != nil {
			c.note(key, "the value in patroni.yml is not used, because Patroni also reads this key only from the dynamic configuration")
		}
	}
	for _, key := range strings.Fields(localKeys) {
		if dynamic.take(key) != nil {
			c.note(key, "the value in the dynamic configuration is not used, because Patroni ignores it too")
		}
	}
	values := dynamic.child("postgresql").child("parameters")
	for _, m := range minimums {
		text, _ := values[m.name].(string)
		if n, err := strconv.Atoi(text); err == nil && n < m.least {
			values[m.name] = strconv.Itoa(m.otherwise)
			c.note(parameters+m.name, "%d becomes %d, because Patroni also replaces a value below %d", n, m.otherwise, m.least)
		}
	}
	if local.child("postgresql")["recovery_conf"] != nil { // the local section replaces the dynamic one entirely
		dynamic.take("postgresql.recovery_conf")
	}
	dynamic.merge(local)
	c.from = dynamic
}

func (c *converter) note(key, format string, args ...any) {
	c.Notes = append(c.Notes, Note{Key: key, Text: fmt.Sprintf(format, args...)})
}

func (c *converter) fail(key, format string, args ...any) {
	c.errs = append(c.errs, fmt.Errorf("patroni: %s: %s", key, fmt.Sprintf(format, args...)))
}

func (c *converter) scalar(key string, value any) string {
	text, ok := value.(string)
	if !ok && value != nil {
		c.fail(key, "want a single value, not a list or a section")
	}
	return text
}

func (c *converter) text(key string) string { return c.scalar(key, c.from.take(key)) }

func (c *converter) required(key string) string {
	text := c.text(key)
	if text == "" {
		c.fail(key, "missing; if Patroni gets the value from an environment variable, set that variable for the conversion too")
	}
	return text
}

func (c *converter) list(key string) (list []string) {
	for _, item := range asList(c.from.take(key)) {
		list = append(list, c.scalar(key, item))
	}
	return list
}

// flag reads a boolean option. Any value listed in alsoTrue is also treated as true.
func (c *converter) flag(key string, alsoTrue ...string) bool {
	word := strings.ToLower(c.text(key))
	on := slices.Contains(append(alsoTrue, "true", "on", "yes", "1"), word)
	if !on && !slices.Contains([]string{"", "false", "off", "no", "0"}, word) {
		c.fail(key, "%q: want true or false", word)
	}
	return on
}

func (c *converter) number(key string, otherwise int64) int64 {
	text := c.text(key)
	n, err := strconv.ParseInt(text, 0, 64)
	if err == nil {
		return n
	}
	if text != "" {
		c.fail(key, "%q: want a whole number", text)
	}
	return otherwise
}

// secret returns a reference to a file that will hold the value.
func (c *converter) secret(file, value string) member.Secret {
	if value == "" {
		return member.Secret{}
	}
	path := filepath.Join(filepath.Dir(c.path), file)
	c.secrets[path] = &value
	return member.Secret{File: path}
}

var notInName = regexp.MustCompile(`[^a-z0-9_.-]`) // read-only

// name reads the name of the cluster or of a member, and replaces the characters that are not allowed.
func (c *converter) name(key string, dots bool) string {
	given := c.required(key)
	name := notInName.ReplaceAllString(strings.ToLower(given), "-")
	if !dots {
		name = strings.ReplaceAll(name, ".", "-")
	}
	if name != given {
		c.note(key, "%q becomes %q, because gausskit allows fewer characters in names", given, name)
	}
	return name
}

// withPort splits host:port, in which the port is optional. The host may be a list of addresses.
func withPort(address, otherwise string) (host, port string) {
	host, port = address, otherwise
	if i := strings.LastIndex(address, ":"); i >= 0 && !strings.HasSuffix(address, "]") {
		host, port = address[:i], address[i+1:]
	}
	return strings.NewReplacer("[", "", "]", "", " ", "").Replace(host), port
}

func (c *converter) store(chosen *member.Store, prefix string) {
	s := &c.Config.Store
	s.Prefix = prefix
	if chosen != nil {
		*s = *chosen
		s.Prefix = cmp.Or(prefix, s.Prefix)
		for _, kind := range strings.Fields("etcd etcd3 consul zookeeper exhibitor raft") {
			c.unneeded(kind)
		}
		return
	}
	kind := "etcd3."
	if c.from["etcd3"] == nil {
		kind = "etcd."
		c.note("etcd", "gausskit uses the same etcd servers through the v3 API, which has its own users and permissions")
	}
	protocol := strings.ToLower(cmp.Or(c.text(kind+"protocol"), "http"))
	hosts := cmp.Or(c.text(kind+"url"), strings.Join(c.list(kind+"hosts"), ","), c.text(kind+"host"))
	port := cmp.Or(c.text(kind+"port"), "2379")
	for _, host := range strings.FieldsFunc(hosts, func(r rune) bool { return strings.ContainsRune(`, '"`, r) }) {
		if strings.Contains(host, "@") {
			c.fail(kind+"url", "move the credentials from the URL to the keys username and password")
		}
		if scheme, rest, isURL := strings.Cut(host, "://"); isURL {
			protocol, host = strings.ToLower(scheme), strings.TrimSuffix(rest, "/")
		}
		s.Endpoints = append(s.Endpoints, protocol+"://"+net.JoinHostPort(withPort(host, port)))
	}
	switch len(s.Endpoints) {
	case 0:
		c.fail("etcd3.hosts", "missing: gausskit needs the addresses of etcd (--etcd), or the peers of its embedded store (--peers)")
	case 1:
		c.note(kind+"hosts", "only one etcd server is named, and gausskit does not discover the others: list them all in store.endpoints")
	}
	s.User, s.Password = c.text(kind+"username"), c.secret("etcd-password", c.text(kind+"password"))
	if s.User != "" {
		c.note(kind+"username", "grant this etcd user read and write access to the prefix %s/%s/", cmp.Or(prefix, member.DefaultPrefix), c.Config.Cluster)
	}
	if protocol == "https" {
		cert := c.text(kind + "cert")
		s.TLS = member.TLS{CA: c.text(kind + "cacert"), Cert: cert, Key: cmp.Or(c.text(kind+"key"), cert)}
	}
}

// settings selects lease mode, which fails over as Patroni does: when the leader's key expires.
func (c *converter) settings() {
	const heartbeat, degrade, longest = 2 * time.Second, 10 * time.Second, int64(ha.MaxLimit / time.Second)
	seconds := func(n int64) time.Duration { return time.Duration(max(min(n, longest), 0)) * time.Second }
	s := &c.Config.Settings
	s.TTL = seconds(c.number("ttl", 30))
	s.Heartbeat = min(heartbeat, s.TTL/3)
	s.MaxLag = ha.Bytes(max(c.number("maximum_lag_on_failover", 1<<20), 1))
	s.FailSafe = c.flag("failsafe_mode")
	if limit := c.number("primary_start_timeout", c.number("master_start_timeout", 300)); limit > 0 {
		s.RestartLimit = seconds(limit)
	} else {
		s.RestartLimit = ha.AtOnce
	}
	count, strict := c.number("synchronous_node_count", 1), c.flag("synchronous_mode_strict")
	if !c.flag("synchronous_mode", "quorum") {
		if c.text(parameters+"synchronous_standby_names") != "" {
			c.note(parameters+"synchronous_standby_names", "the take-over makes replication asynchronous, unless you set settings.durability.k")
		}
		return
	}
	s.Durability.K = int(max(count, 1))
	if !strict {
		s.Durability.Degrade = degrade
	} else if count > 1 {
		c.note("synchronous_node_count", "commits block while fewer than %d standbys are available; Patroni would continue with one", count)
	}
}

// excluded reads a tag such as nofailover. If it is not set, a priority below 1 has the same effect.
func (c *converter) excluded(tag string, priority int64) bool {
	if c.from.child("tags")[tag] == nil {
		return priority < 1
	}
	return c.flag("tags." + tag)
}

func (c *converter) tags() {
	t, others := &c.Config.Tags, c.from.child("tags")
	priority, syncPriority := c.number("tags.failover_priority", 1), c.number("tags.sync_priority", 1)
	t.NeverPromote, t.Priority = c.excluded("nofailover", priority), int(max(priority, 1)-1)
	t.NeverSync = c.excluded("nosync", syncPriority)
	if syncPriority > 1 {
		c.note("tags.sync_priority", "synchronous standbys have no priorities: a commit waits for those that confirm it first")
	}
	if parent := others["replicatefrom"]; parent != nil && parent != "" {
		t.Parent = ha.MemberID(c.name("tags.replicatefrom", true))
		t.Cascade = true
		t.Promotable = !t.NeverPromote
	}
	if c.flag("tags.clonefrom") {
		c.note("tags.clonefrom", "new members copy the primary, unless server.copy names another source")
	}
	if c.flag("tags.nostream") {
		c.note("tags.nostream", "this member will stream WAL like every other standby")
	}
	if c.flag("tags.noloadbalance") {
		others["noloadbalance"] = "true"
	}
	c.Config.HTTP.Tags = map[string]string{}
	for name, value := range others {
		if text, ok := value.(string); ok && text != "" {
			c.Config.HTTP.Tags[name] = text
			delete(others, name)
		}
	}
}

func (c *converter) http() {
	h := &c.Config.HTTP
	host, text := withPort(c.text("restapi.listen"), "8008")
	port, err := strconv.Atoi(text)
	if err != nil {
		c.fail("restapi.listen", "%q: want a port number", text)
	}
	h.Listen = net.JoinHostPort(strings.TrimPrefix(host, "*"), strconv.Itoa(port+1))
	c.note("restapi.listen", "gausskit answers health checks on port %d, because Patroni still uses port %d", port+1, port)
	if name, _ := withPort(c.text("restapi.connect_address"), ""); strings.Contains(name, ".") && net.ParseIP(name) == nil {
		h.Hosts = []string{name}
	}
	h.Cert = c.text("restapi.certfile")
	if h.Cert != "" {
		h.Key, h.CA = cmp.Or(c.text("restapi.keyfile"), h.Cert), c.text("restapi.cafile")
	}
	verify := c.text("restapi.verify_client")
	h.OpenRead = verify != "required"
	if verify != "" && verify != "none" {
		c.note("restapi.verify_client", "set http.clientCA, and list each client's certificate in http.clients; health checks need no certificate")
	}
}

func (c *converter) log() {
	levels := map[string]string{"DEBUG": "debug", "WARNING": "warn", "ERROR": "error", "CRITICAL": "error"}
	c.Config.Log.Level = levels[strings.ToUpper(c.text("log.level"))]
	if c.text("log.type") == "json" {
		c.Config.Log.Format = "json"
	}
	if dir := c.text("log.dir"); dir != "" {
		c.Config.Log.File = filepath.Join(dir, "gausskit.log")
		c.note("log.dir", "gausskit does not rotate %s; use logrotate, and reload the manager afterwards", c.Config.Log.File)
	}
}
