// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package service runs a complete monitor from a configuration file: the store, the drivers for all
// databases, and package monitor. `gausskit monitor` uses it, and so can your own program:
//
//	launcher := embedded.Helper() // first of all
//	cfg, err := service.Load("/etc/gausskit/monitor.yaml")
//	...
//	s, err := service.Open(ctx, &cfg, launcher)
//	...
//	defer s.Close()
//	s.Monitor.Run(ctx)
package service

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/mysql"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

// Defaults.
const (
	DefaultFile    = "/etc/gausskit/monitor.yaml"
	DefaultDataDir = "/var/lib/gausskit-monitor"
	DefaultPrefix  = "/gausskit-monitor"
	// DefaultStorePort is the first of the three ports that a standalone monitor's embedded store
	// uses. It differs from the default for members, so that a monitor and a member can share a host.
	DefaultStorePort = 7389
)

// Config is the configuration file of a monitor. docs/reference/monitor-file.md lists its keys.
type Config struct {
	// Name is the name of this instance. Default: the host name without its domain.
	Name string `json:"name,omitempty"`
	// DataDir is the directory for the embedded store. Default /var/lib/gausskit-monitor.
	DataDir string `json:"dataDir,omitempty"`
	// Clusters are the clusters to monitor.
	Clusters []Cluster `json:"clusters,omitempty"`
	monitor.Settings

	// PostgreSQL configures the access to PostgreSQL servers.
	PostgreSQL Database `json:"postgresql,omitzero"`
	// OpenGauss configures the access to openGauss servers.
	OpenGauss Database `json:"opengauss,omitzero"`
	// MySQL configures the access to MySQL and MariaDB servers.
	MySQL MySQL `json:"mysql,omitzero"`
	// SSH configures how programs run on the database hosts.
	SSH SSH `json:"ssh,omitzero"`

	// Store configures the monitor's store. It has the same keys as the store section of a member
	// file. Default: a single-node embedded store on 127.0.0.1:7389.
	Store member.Store `json:"store,omitzero"`
	// HTTP configures the HTTP server. It has the same keys as the http section of a member file. The
	// listen key defaults to :8010.
	HTTP member.HTTP `json:"http,omitzero"`
	// Log configures logging. It has the same keys as the log section of a member file.
	Log member.Log `json:"log,omitzero"`

	document *configfile.Document
	// notes and unsupported come from converting an Orchestrator file.
	notes, unsupported []*configfile.Problem
}

// Cluster describes one cluster.
type Cluster struct {
	monitor.ClusterSettings
	// User replaces the database user for this cluster.
	User string `json:"user,omitempty"`
	// Password replaces the password for this cluster.
	Password member.Secret `json:"password,omitzero"`
	// Programs replaces the directory of the database's programs for this cluster.
	Programs string `json:"programs,omitempty"`
	// MemberFile is a member's configuration file, if gausskit members run the cluster. The monitor
	// uses the file's cluster and store settings to forward requests to those members.
	MemberFile string `json:"memberFile,omitempty"`
}

// Database configures access to all servers of one database product, such as PostgreSQL.
type Database struct {
	// User is the database user. Default: from the environment and the client's usual files.
	User string `json:"user,omitempty"`
	// Password is the user's password, as {file: PATH} or {env: NAME}. Default: as for user.
	Password member.Secret `json:"password,omitzero"`
	// OSUser is the user name for ssh logins to the database hosts. Without it, operations that run a
	// program on a host are not available.
	OSUser string `json:"osUser,omitempty"`
	// Programs is the directory of the database's programs on the hosts. Default: the directory from
	// which the server was last started, then PATH.
	Programs string `json:"programs,omitempty"`
	// Env is the environment of the database's programs, as NAME=value.
	Env []string `json:"env,omitempty"`
}

// MySQL configures the access to MySQL and MariaDB servers.
type MySQL struct {
	Database
	// ReplicationUser is the login that a former primary uses for its new source. Default: user.
	ReplicationUser string `json:"replicationUser,omitempty"`
	// ReplicationPassword is the password of replicationUser.
	ReplicationPassword member.Secret `json:"replicationPassword,omitzero"`
	// OptionFiles replaces the default files /etc/my.cnf, /etc/mysql/my.cnf and ~/.my.cnf.
	OptionFiles []string `json:"optionFiles,omitempty"`
	// TLS configures TLS for the monitor's login, unless the option files do.
	TLS mysql.TLS `json:"tls,omitzero"`
	// Queries are run on every server every 5 seconds. Their results override the members section.
	Queries mysql.Queries `json:"queries,omitzero"`
	// StartCommand starts the server on its host, such as [sudo, systemctl, start, mysql].
	StartCommand []string `json:"startCommand,omitempty"`
	// RebuildCommand replaces the server's data with a copy of $GAUSSKIT_DONOR, on its host. Without it, a rebuild needs MySQL's clone plugin.
	RebuildCommand []string `json:"rebuildCommand,omitempty"`
}

// SSH configures how programs run on the database hosts.
type SSH struct {
	// Path is the ssh program, which uses its own configuration and keys. Default /usr/bin/ssh.
	Path string `json:"path,omitempty"`
	// Options are further arguments of ssh, such as [-p, "2222"].
	Options []string `json:"options,omitempty"`
	// Local runs the programs on this host as the monitor's user, without ssh. It is for clusters
	// whose members all have loopback addresses. Default false.
	Local bool `json:"local,omitempty"`
}

// Load reads and validates a YAML or JSON file, or an Orchestrator or Ham4DB configuration file. A
// validation error contains one [*member.Problem] for each invalid setting, and matches
// [member.ErrConfig].
func Load(path string) (Config, error) {
	text, err := configfile.ReadFile(path, configfile.MaxSize)
	if errors.Is(err, configfile.ErrTooLarge) {
		return Config{}, &member.Problem{File: path, Text: errors.Unwrap(err).Error()}
	} else if err != nil {
		return Config{}, fmt.Errorf("cannot read the monitor's configuration: %w", err)
	}
	return Parse(path, text)
}

// Parse is like [Load], but reads the configuration from text. The name argument is used in error
// messages.
func Parse(name string, text []byte) (Config, error) {
	if plain, ok := asOrchestrator(text); ok {
		return parseOrchestrator(name, plain)
	}
	return parseOwn(name, text)
}

func parseOwn(name string, text []byte) (Config, error) {
	format := configfile.Format{
		MaxNodes:    400_000, // enough for thousands of clusters
		JSON:        []reflect.Type{reflect.TypeFor[member.Secret]()},
		Durations:   []reflect.Type{reflect.TypeFor[ha.Duration]()},
		KeepsCase:   func(string) bool { return true },
		KeepsSpaces: func(key, _ string) bool { return strings.Contains(key, ".run[") && !strings.HasSuffix(key, ".run[0]") },
	}
	var c Config
	doc, unreadable := format.Parse(name, text, &c)
	if unreadable != nil {
		return Config{}, (*member.Problem)(unreadable)
	}
	c.document = doc
	return c, joined(doc.Problems(c.problems))
}

// Validate checks everything that does not depend on the host, as [Load] does.
func (c *Config) Validate() error { return joined(c.problems()) }

func joined(problems []*configfile.Problem) error {
	errs := make([]error, len(problems))
	for i, p := range problems {
		errs[i] = (*member.Problem)(p)
	}
	return errors.Join(errs...)
}

func parts(err error) []error {
	if many, ok := err.(interface{ Unwrap() []error }); ok {
		return many.Unwrap()
	} else if err != nil {
		return []error{err}
	}
	return nil
}

// locate adds file positions to the validation errors from other packages.
func (c *Config) locate(err error) (list []*configfile.Problem) {
	for _, one := range parts(err) {
		key, text := "", one.Error()
		if p, ok := errors.AsType[*member.Problem](one); ok {
			key, text = p.Key, p.Text
		} else if p, ok := errors.AsType[*monitor.SettingError](one); ok {
			key, text = p.Key, p.Text
		}
		list = append(list, c.document.Problem(key, "%s", text))
	}
	return list
}

func (c *Config) problems() []*configfile.Problem {
	settings := c.settings()
	list := c.locate(settings.Validate())
	add := func(wrong bool, key, format string, args ...any) {
		if wrong {
			list = append(list, c.document.Problem(key, format, args...))
		}
	}
	for _, p := range c.locate(c.asMember().Validate()) {
		if p.Key != "witness" { // unlike a witness, a monitor may run alone or use an external etcd
			list = append(list, p)
		}
	}
	paths := map[string]string{
		"dataDir": c.DataDir, "ssh.path": c.SSH.Path, "postgresql.programs": c.PostgreSQL.Programs, "opengauss.programs": c.OpenGauss.Programs,
	}
	for i, cluster := range c.Clusters {
		paths[fmt.Sprintf("clusters[%d].programs", i)], paths[fmt.Sprintf("clusters[%d].memberFile", i)] = cluster.Programs, cluster.MemberFile
	}
	for key, s := range c.secrets() {
		paths[key] = s.File
		add(s.File != "" && s.Env != "", key, "specify either a file or an environment variable, not both")
	}
	for key, path := range paths {
		add(path != "" && !filepath.IsAbs(path), key, "%q: want an absolute path", path)
	}
	for key, d := range map[string]Database{"postgresql": c.PostgreSQL, "opengauss": c.OpenGauss, "mysql": c.MySQL.Database} {
		add(strings.HasPrefix(d.OSUser, "-") || strings.ContainsAny(d.OSUser, "@ "), key+".osUser", "%q: want a user name", d.OSUser)
		add(slices.ContainsFunc(d.Env, func(e string) bool { return !strings.Contains(e, "=") }), key+".env", "want NAME=value")
	}
	slices.SortStableFunc(list, configfile.InOrder)
	return list
}

// Unsupported returns an error for each key of an Orchestrator file that would change a recovery, but
// cannot take effect. The monitor runs despite them. The errors match [member.ErrConfig].
func (c *Config) Unsupported() error { return joined(c.unsupported) }

// secrets returns the databases' secrets by key.
func (c *Config) secrets() map[string]member.Secret {
	all := map[string]member.Secret{
		"postgresql.password": c.PostgreSQL.Password, "opengauss.password": c.OpenGauss.Password,
		"mysql.password": c.MySQL.Password, "mysql.replicationPassword": c.MySQL.ReplicationPassword,
	}
	for i, cluster := range c.Clusters {
		all[fmt.Sprintf("clusters[%d].password", i)] = cluster.Password
	}
	return all
}

// Warnings returns a warning for each setting that is valid but probably unintended, including
// references to files that are missing on this host.
func (c *Config) Warnings() []error {
	list := slices.Clone(c.notes)
	add := func(wrong bool, key, format string, args ...any) {
		if wrong {
			list = append(list, c.document.Problem(key, format, args...))
		}
	}
	for key, s := range c.secrets() {
		add(!s.IsZero() && s.File+s.Env == "" && c.document != nil, key, "the file contains the secret in plain text: use {file: PATH} or {env: NAME}")
		_, err := s.Read()
		add(err != nil, key, "%v", err)
		info, err := os.Stat(s.File)
		add(err == nil && info.Mode().Perm()&0o007 != 0, key, "%s is world-readable: chmod o= %[1]s", s.File)
	}
	hooks := map[string]monitor.ClusterSettings{"hooks": {Hooks: &c.Hooks}}
	for i, cluster := range c.Clusters {
		if cluster.Hooks != nil {
			hooks[fmt.Sprintf("clusters[%d].hooks", i)] = cluster.ClusterSettings
		}
	}
	for key, owner := range hooks {
		for moment, programs := range owner.Hooks.ByMoment() {
			for i, h := range programs {
				info, err := os.Stat(h.Run[0])
				add(err != nil || info.Mode()&0o111 == 0, fmt.Sprintf("%s.%s[%d].run", key, moment, i),
					"%q is not an executable file; arguments are separate list items", h.Run[0])
			}
		}
	}
	add(c.Store.Embedded != nil && len(c.Store.Embedded.Peers) == 2, "store.embedded.peers",
		"with two peers the store stops when either host fails: add a third instance")
	slices.SortStableFunc(list, configfile.InOrder)
	return parts(joined(list))
}

// settings returns the keys that package monitor interprets.
func (c *Config) settings() monitor.Settings {
	s := c.Settings
	s.Clusters = slices.Clone(s.Clusters)
	for _, cluster := range c.Clusters {
		s.Clusters = append(s.Clusters, cluster.ClusterSettings)
	}
	return s
}

// InstanceName returns Name, or its default.
func (c *Config) InstanceName() string {
	host, _ := os.Hostname() // empty if unknown
	host, _, _ = strings.Cut(host, ".")
	if host = strings.ToLower(host); ha.MemberID(host).Validate() != nil {
		host = "monitor"
	}
	return cmp.Or(strings.ToLower(c.Name), host)
}

func (c *Config) dataDir() string { return cmp.Or(c.DataDir, DefaultDataDir) }

// ownsSecret reports whether the store is private to this instance. If so, the instance generates
// the store's secret itself.
func (c *Config) ownsSecret() bool {
	e := cmp.Or(c.Store.Embedded, &member.Embedded{})
	return len(c.Store.Endpoints) == 0 && len(e.Peers) <= 1 && e.Secret.IsZero() && c.Store.TLS == member.TLS{}
}

// asMember returns a member's configuration with the same store, http and log sections. This is a
// valid configuration for a witness, which needs only those sections.
func (c *Config) asMember() *member.Config {
	m := &member.Config{Cluster: "gausskit-monitor", Name: ha.MemberID(c.InstanceName()), Witness: true, Store: c.Store, HTTP: c.HTTP, Log: c.Log}
	m.Store.Prefix = cmp.Or(m.Store.Prefix, DefaultPrefix)
	if len(c.Store.Endpoints) > 0 {
		return m
	}
	e := *cmp.Or(c.Store.Embedded, &member.Embedded{})
	e.Dir = cmp.Or(e.Dir, filepath.Join(c.dataDir(), "store"))
	if len(e.Peers) == 0 {
		m.Name, e.Peers = "monitor", []string{fmt.Sprint("monitor=127.0.0.1:", DefaultStorePort)} // a fixed name stays valid if the host is renamed
	}
	if c.ownsSecret() {
		e.Secret = member.Secret{File: filepath.Join(c.dataDir(), "store-secret")}
	}
	m.Store.Embedded = &e
	return m
}
