// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

// Validate checks everything that does not depend on the host. It returns an error that joins one
// [Problem] per mistake, or nil if there are no mistakes.
func (c *Config) Validate() error { return joined(c.problems()) }

// Warnings reports settings that are valid but probably unintended: keys that have no effect, and
// secrets that are stored in the configuration file itself or in a world-readable file.
func (c *Config) Warnings() []*Problem {
	list := c.embeddedWarnings()
	if !c.Witness {
		list = append(list, c.unusedKeys()...)
		list = append(list, c.durabilityWarnings()...)
		list = append(list, c.product().warnings(c)...)
		list = append(list, c.storageWarnings()...)
		list = append(list, c.runDirWarnings()...)
		list = append(list, c.fenceWarnings()...)
	}
	if c.origin != nil {
		list = append(list, exported(c.origin.Warnings)...)
	}
	for key, s := range c.secrets() {
		if s.clear != "" && c.origin != nil {
			list = append(list, c.origin.problem(key, "the file contains the secret in plain text: use {file: PATH} or {env: NAME}"))
		}
		const others = 0o007
		if info, err := os.Stat(s.File); err == nil && info.Mode().Perm()&others != 0 { // a missing file is reported when it is read
			list = append(list, c.origin.problem(key, "%s is world-readable: chmod o= %[1]s", s.File))
		}
	}
	if info, err := os.Stat(c.TLS.Authority); err == nil && info.Mode().Perm()&0o007 != 0 {
		list = append(list, c.origin.problem("tls.authority", "%s is world-readable: chmod o= %[1]s", c.TLS.Authority))
	}
	slices.SortFunc(list, func(a, b *Problem) int { return strings.Compare(a.Key, b.Key) })
	return list
}

func (c *Config) secrets() map[string]Secret {
	all := map[string]Secret{"store.password": c.Store.Password, "replication.password": c.Replication.Password}
	if c.Partner != nil && c.Partner.Store != nil {
		all["partner.store.password"] = c.Partner.Store.Password
		if e := c.Partner.Store.Embedded; e != nil {
			all["partner.store.embedded.secret"], all["partner.store.embedded.acceptedSecret"] = e.Secret, e.AcceptedSecret
		}
	}
	if e := c.Store.Embedded; e != nil {
		all["store.embedded.secret"], all["store.embedded.acceptedSecret"] = e.Secret, e.AcceptedSecret
	}
	c.Fence.addSecrets(all)
	c.BackupRepository.S3.addSecrets(all, repositoryKey)
	c.Setup.Restore.Repository.S3.addSecrets(all, sourceKey)
	for i, r := range c.HTTP.Clients {
		all[fmt.Sprintf("http.clients[%d].token", i)] = r.Token
	}
	for i, r := range c.Setup.Roles {
		all[fmt.Sprintf("setup.roles[%d].password", i)] = r.Password
	}
	return all
}

const missing = configfile.Missing

// checker collects problems.
type checker struct {
	c    *Config
	list []*Problem
}

func (k *checker) add(wrong bool, key, format string, args ...any) {
	if wrong && len(k.list) <= maxProblems {
		k.list = append(k.list, k.c.origin.problem(key, format, args...))
	}
}

func (c *Config) problems() []*Problem {
	k := &checker{c: c}
	for key, s := range c.secrets() {
		k.add(s.File != "" && s.Env != "", key, "specify either a file or an environment variable, not both")
		k.add(s.File != "" && !filepath.IsAbs(s.File), key, "%q: want an absolute path", s.File)
	}
	if c.Witness {
		k.witness()
	} else {
		k.databaseMember()
	}
	slices.SortStableFunc(k.list, inOrder)
	return k.list
}

func (k *checker) databaseMember() {
	c := k.c
	k.add(c.Cluster == "", "cluster", missing)
	k.add(c.Name == "", "name", missing)
	k.add(c.DataDir == "", "dataDir", missing)
	k.add(c.Address == "", "address", missing)
	k.add(len(c.Store.Endpoints) == 0 && !c.UsesEmbeddedStore(), "store.endpoints", missing)
	k.add(c.Replication.Password.IsZero(), "replication.password", missing)
	k.store(&c.Store, "store")
	k.partner()
	k.node()
	k.engine()
	k.clusterTLS()
	k.storage()
	k.fence()
	k.setup()
	k.restore()
	k.backupRepository()
	k.backupVerify()
	k.backupSchedule()
	k.programs()
	k.environment()
	k.rest()
}

// inOrder sorts problems by their position in the file.
func inOrder(a, b *Problem) int {
	return configfile.InOrder((*configfile.Problem)(a), (*configfile.Problem)(b))
}

func (k *checker) store(s *Store, key string) {
	k.embedded(s, key)
	cfg := etcd.Config{Endpoints: s.Endpoints, User: s.User, Prefix: s.Prefix}
	if !s.Password.IsZero() {
		cfg.Password = masked
	}
	if len(s.Endpoints) > 0 {
		k.take(cfg.Validate(), map[string]string{"Endpoints": key + ".endpoints", "User": key + ".user", "Prefix": key + ".prefix"})
	}
	k.add((s.TLS.Cert == "") != (s.TLS.Key == ""), key+".tls", "want cert and key, or neither")
	k.add(s.TLS != (TLS{}) && slices.ContainsFunc(s.Endpoints, func(e string) bool { return strings.HasPrefix(e, "http://") }),
		key+".endpoints", "http does not use %s.tls: want https", key)
}

// partner checks that the partner is another cluster, and checks its store if it has one.
func (k *checker) partner() {
	p := k.c.Partner
	if p == nil {
		return
	}
	k.add(p.Cluster == "", "partner.cluster", missing)
	if err := ha.ValidateClusterName(p.Cluster); p.Cluster != "" && err != nil {
		k.add(true, "partner.cluster", "%v", err)
	}
	k.add(p.Cluster != "" && p.Cluster == k.c.Cluster, "partner.cluster", "%q is this cluster", p.Cluster)
	k.add(p.RPO < 0, "partner.rpo", "%v: must not be negative", p.RPO)
	k.add(p.RTO < 0, "partner.rto", "%v: must not be negative", p.RTO)
	if p.Store != nil {
		k.add(len(p.Store.Endpoints) == 0 && p.Store.Embedded == nil, "partner.store.endpoints", missing)
		k.store(p.Store, "partner.store")
	}
}

// node runs the validation of package ha. That validation needs the engine only to check which
// interfaces the engine implements.
func (k *checker) node() {
	c := k.c
	cfg := ha.Config{
		Cluster: c.Cluster, Name: c.Name, Address: c.Address, Tags: c.Tags, Settings: c.Settings, Source: c.StandbyOf, Shadow: c.Shadow,
		Store: dcs.Store((*etcd.Store)(nil)), Engine: c.product().engineType, Fencer: c.fencer(new(fenceDevices)),
	}
	k.take(cfg.Validate(), nodeKeys)
}

func (k *checker) engine() {
	c := *k.c
	c.Address = cmp.Or(c.Address, "127.0.0.1:5432") // a missing address was already reported
	c.Name = cmp.Or(c.Name, "m")
	if !filepath.IsAbs(c.DataDir) { // other paths are derived from it
		k.add(c.DataDir != "", "dataDir", "%q: want an absolute path", c.DataDir)
		c.DataDir = "/data"
	}
	k.add(c.Engine > OpenGauss, "engine", "%v: no such engine", c.Engine)
	c.product().validate(k, &c)
}

// gaussName reports whether openGauss accepts a name (gram.y: IsValidIdent). An empty name is
// reported elsewhere.
func gaussName(name, special string) bool {
	for i, r := range name {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		digit := r >= '0' && r <= '9'
		if !letter && !digit && !strings.ContainsRune(special, r) || i == 0 && (digit || r == '$') {
			return false
		}
	}
	return true
}

// splitAddress splits an address that package ha has validated.
func splitAddress(address string) (host string, port int) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0
	}
	port, _ = strconv.Atoi(text) // 0 is reported as a missing port
	return host, port
}

var roleOptions = []string{"login", "superuser", "createdb", "createrole", "replication", "bypassrls", "inherit"} // read-only

const longestName = 63 // NAMEDATALEN of PostgreSQL, without the final zero

func (k *checker) setup() {
	name := func(key, name string) {
		k.add(name == "", key, missing)
		k.add(len(name) > longestName, key, "%q: has %d bytes; the limit is %d", name, len(name), longestName)
		k.add(strings.ContainsRune(name, 0), key, "%q: contains a NUL byte", name)
	}
	seen := map[string]bool{}
	for i, r := range k.c.Setup.Roles {
		key := fmt.Sprintf("setup.roles[%d]", i)
		name(key+".name", r.Name)
		k.add(seen[r.Name], key+".name", "%q: duplicate name", r.Name)
		seen[r.Name] = true
		k.add(k.c.Setup.Reconcile && r.Name == cmp.Or(k.c.Replication.User, "gausskit"),
			key+".name", "%q is the replication user, which the members maintain themselves", r.Name)
		for j, o := range r.Options {
			k.add(!slices.Contains(roleOptions, strings.TrimPrefix(strings.ToLower(o), "no")), fmt.Sprintf("%s.options[%d]", key, j),
				"%q: want %s, optionally prefixed with no", o, strings.Join(roleOptions, ", "))
		}
		for j, m := range r.MemberOf {
			name(fmt.Sprintf("%s.memberOf[%d]", key, j), m)
			k.add(slices.Contains(r.NotMemberOf, m), key+".notMemberOf", "%q is also in memberOf", m)
		}
	}
	seen = map[string]bool{}
	for i, d := range k.c.Setup.Databases {
		key := fmt.Sprintf("setup.databases[%d]", i)
		name(key+".name", d.Name)
		k.add(seen[d.Name], key+".name", "%q: duplicate name", d.Name)
		seen[d.Name] = true
		for j, e := range d.Extensions {
			name(fmt.Sprintf("%s.extensions[%d]", key, j), e)
		}
	}
}

func (k *checker) programs() {
	for key, p := range map[string]Program{
		"setup.program":    k.c.Setup.Program,
		"hooks.promote":    k.c.Hooks.Promote,
		"hooks.switchover": k.c.Hooks.Switchover,
		"hooks.changed":    k.c.Hooks.Changed,
		"hooks.writes":     k.c.Hooks.Writes,
		"server.copy":      k.c.Server.Copy,
		"server.afterCopy": k.c.Server.AfterCopy,
		"storage.fence":    k.c.Storage.Fence,
		"backup":           k.c.Backup,
	} {
		builtIn := key == "backup" && k.c.hasRepository()
		k.add(len(p.Run) == 0 && p.Limit != 0 && !builtIn, key+".run", missing)
		k.add(len(p.Run) > 0 && !filepath.IsAbs(p.Run[0]), key+".run",
			"%q: want the program's absolute path; give its arguments as separate list items", first(p.Run))
		k.add(p.Limit < 0, key+".limit", "%v: must not be negative", p.Limit)
	}
}

func first(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return list[0]
}

var levels = []string{"", "debug", "info", "warn", "error"} // read-only

func (k *checker) rest() {
	c := k.c
	k.disk()
	k.add(c.CertificateWarning < 0, "certificateWarning", "%v: must not be negative", c.CertificateWarning)
	k.add(c.StopLimit < 0 || time.Duration(c.StopLimit) > ha.MaxLimit, "stopLimit", "%v: want 0 to %v", c.StopLimit, ha.MaxLimit)
	k.add(c.DrainTimeout < 0 || time.Duration(c.DrainTimeout) > ha.MaxDrainTimeout, "drainTimeout", "%v: want 0 to %v", c.DrainTimeout, ha.MaxDrainTimeout)
	k.add(c.Watchdog.Device != "" && !filepath.IsAbs(c.Watchdog.Device), "watchdog.device",
		"%q: want an absolute path such as /dev/watchdog", c.Watchdog.Device)
	if h := &c.HTTP; h.Listen != "" && h.Listen != off {
		_, port, err := net.SplitHostPort(h.Listen)
		n, perr := strconv.Atoi(port)
		k.add(err != nil || perr != nil || n < 0 || n > 65535, "http.listen", "%q: want host:port, :port or off", h.Listen)
	}
	k.add((c.HTTP.Cert == "") != (c.HTTP.Key == ""), "http", "want cert and key, or neither")
	k.add(c.HTTP.ClientCA != "" && c.servedHTTP().Cert == "", "http.clientCA", "needs http.cert and http.key: client certificates require TLS")
	names := map[string]bool{}
	for i, r := range c.HTTP.Clients {
		key := fmt.Sprintf("http.clients[%d]", i)
		k.add(r.Name == "", key+".name", missing)
		k.add(names[r.Name], key+".name", "%q: duplicate name", r.Name)
		names[r.Name] = true
		k.add(r.Token.IsZero() && r.Certificate == "", key, "want a token or a certificate")
		k.add(r.Certificate != "" && c.HTTP.ClientCA == "", key+".certificate", "needs http.clientCA to verify it")
	}
	k.add(!slices.Contains(levels, strings.ToLower(c.Log.Level)), "log.level", "%q: want debug, info, warn or error", c.Log.Level)
	k.add(!slices.Contains([]string{"", "text", "json"}, strings.ToLower(c.Log.Format)), "log.format", "%q: want text or json", c.Log.Format)
	k.add(c.Log.File != "" && !filepath.IsAbs(c.Log.File), "log.file", "%q: want an absolute path", c.Log.File)
}

const off = "off"

// These tables map the field names in other packages' errors to configuration keys.
var (
	nodeKeys = map[string]string{ // read-only
		"Cluster":    "cluster",
		"Name":       "name",
		"Address":    "address",
		"Tags":       "tags",
		"Shadow":     "shadow",
		"settings: ": "settings",
		"source: ":   "standbyOf",
		"Source":     "standbyOf",
	}
	engineKeys = map[string]string{ // read-only
		"Member":        "name",
		"Host":          "address",
		"Port":          "address",
		"DataDir":       "dataDir",
		"RunDir":        "server.runDir",
		"BinDir":        "server.programs",
		"Home":          "server.programs",
		"Listen":        "server.listen",
		"Env":           "server.env",
		"Superuser":     "server.superuser",
		"Parameters":    "server.parameters",
		"Access":        "server.access",
		"InitOptions":   "setup.initOptions",
		"SavedWAL.Dir":  "server.savedWal.dir",
		"SavedWAL.Keep": "server.savedWal.keep",
		"UpgradeHome":   "server.upgradePrograms",
		"UpgradeBinDir": "server.upgradePrograms",
		"PrewarmRate":   "server.prewarmRate",
		"Replication":   "replication",
		"TLSParams":     "replication.params",
		"User":          "replication.user",
		"Password":      "replication.password",
		"Peers":         "replication.peers",
		"OtherCluster":  "replication.otherCluster",
	}
)

// field matches the start of another package's validation error: a field path and an optional index.
var field = regexp.MustCompile(`^(settings: |source: )?([A-Z]\w*(?:\.[A-Z]\w*)*)(\[\d+\])?(?:, [A-Z]\w*)*:? ?`) // read-only

// take records another package's errors, one problem per line, under the configuration's keys.
func (k *checker) take(err error, keys map[string]string) {
	for _, text := range lines(err) {
		if len(k.list) > maxProblems {
			return
		}
		for _, prefix := range []string{"etcd: config: ", "postgres: config: ", "opengauss: config: ", "ha: invalid configuration: "} {
			text = strings.TrimPrefix(text, prefix)
		}
		if rest, ok := strings.CutPrefix(text, "Member, Host, Port: host"); ok {
			text = "Host: host" + rest
		}
		key := ""
		if m := field.FindStringSubmatch(text); m != nil {
			names := strings.Split(m[2], ".")
			if base, ok := keys[m[1]]; ok && m[1] != "" {
				key, text = base, text[len(m[0]):]
			} else if base, ok := keys[names[0]]; ok {
				key = base
				names = names[1:]
				text = text[len(m[0]):]
			} else {
				names = nil
			}
			for _, n := range names {
				key = configfile.Below(key, settingKey(n))
			}
			key += m[3]
		}
		key = k.nearer(key, text)
		if !slices.ContainsFunc(k.list, func(p *Problem) bool {
			return p.Key == key && (p.Text == text || slices.Contains([]string{"name", "address", "cluster"}, key))
		}) {
			k.add(true, key, "%s", text)
		}
	}
}

// nearer returns the key of the list or map entry that an error refers to.
func (k *checker) nearer(key, text string) string {
	switch key {
	case "server.parameters", "replication.params":
		all := k.c.Server.Parameters
		if key != "server.parameters" {
			all = k.c.Replication.Params
		}
		word := regexp.MustCompile(`[\w.]+`).FindString(text)
		if _, ok := all[word]; ok {
			return configfile.Below(key, word)
		}
	case "server.access", "setup.initOptions", "replication.networks":
		all := map[string][]string{
			"server.access":        k.c.Server.Access,
			"setup.initOptions":    k.c.Setup.InitOptions,
			"replication.networks": k.c.Replication.Networks,
		}[key]
		for i, item := range all {
			if strings.HasPrefix(text, strconv.Quote(item)) {
				return fmt.Sprintf("%s[%d]", key, i)
			}
		}
	}
	return key
}

// settingKey converts a Go field name to a configuration key.
func settingKey(name string) string {
	if name == strings.ToUpper(name) {
		return strings.ToLower(name)
	}
	return strings.ToLower(name[:1]) + name[1:]
}

// lines splits a joined error.
func lines(err error) []string {
	if err == nil {
		return nil
	}
	return strings.Split(err.Error(), "\n")
}
