// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package clusterfile reads and writes the file that describes a whole cluster.
package clusterfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

// File is a cluster file.
type File struct {
	Path          string
	Engine        member.EngineKind
	Archive       string // of openGauss, on this machine; optional
	Program       string // the gausskit command for the hosts, on this machine; optional
	SSHUser       string
	Port          int
	Timing        string
	Compatibility string
	TLS, DCF      bool
	Volumes       []string
	Tablespaces   []string
	Sites         []Site            // one or two
	Copies        map[string]string // the files on this machine to distribute, by their path on the hosts
	XML           []byte            // the text, if the file is OM's

	document *configfile.Document
}

// Site is one cluster.
type Site struct {
	Cluster string
	Keys    keys.Keys // the member file's keys for all hosts
	Hosts   []Host

	key string // of the site's section
}

// Host is the host of a member or a witness.
type Host struct {
	Name    string
	Address string // without a port
	Port    int    // 0 for that of the file
	SSH     string // the destination, if it is not the address
	Witness bool
	Keys    keys.Keys // the member file's keys for this host

	key string // of the host's section
}

// These types define the file's keys. Their fields hide those of the member file.
type (
	fileSection struct {
		member.Config
		Hosts         []hostSection `yaml:"hosts"`
		Archive       string        `yaml:"archive"`
		Program       string        `yaml:"gausskit"`
		SSHUser       string        `yaml:"sshUser"`
		Port          int           `yaml:"port"`
		Timing        string        `yaml:"timing"`
		Compatibility string        `yaml:"compatibility"`
		TLS           tlsSection    `yaml:"tls"`
		DCF           bool          `yaml:"dcf"`
		Volumes       []string      `yaml:"volumes"`
		Tablespaces   []string      `yaml:"tablespaces"`
		SecondSite    *siteSection  `yaml:"secondSite"`
	}
	siteSection struct {
		member.Config
		Hosts []hostSection `yaml:"hosts"`
	}
	hostSection struct {
		member.Config
		SSH string `yaml:"ssh"`
	}
	tlsSection struct {
		member.ClusterTLS
		On bool `yaml:"-"`
	}
)

// Load reads a cluster file, or the XML file of OM. An error in its content matches [member.ErrConfig].
func Load(name string) (*File, error) {
	text, err := configfile.ReadFile(name, configfile.MaxSize)
	if err != nil {
		return nil, fmt.Errorf("cannot read the cluster file: %w", err)
	}
	return Parse(name, text)
}

// Parse is like [Load]. Relative paths in the text begin at the directory of name.
func Parse(name string, text []byte) (*File, error) {
	if plain, _ := configfile.Decode(text); strings.HasPrefix(strings.TrimSpace(plain), "<") || bytes.HasPrefix(text, []byte("<?xml")) {
		return parseXML(name, text)
	}
	format := configfile.Format{
		MaxNodes:  50_000,
		JSON:      []reflect.Type{reflect.TypeFor[member.Secret](), reflect.TypeFor[ha.FailBack]()},
		Durations: []reflect.Type{reflect.TypeFor[ha.Duration]()},
		LowerCase: []reflect.Type{reflect.TypeFor[ha.MemberID]()},
		KeepsCase: func(key string) bool {
			return strings.HasSuffix(key, "http.tags") || strings.HasSuffix(key, "server.env")
		},
		KeepsSpaces: func(key, _ string) bool {
			return strings.Contains(key, "server.parameters.") || strings.Contains(key, "server.env.")
		},
		JoinsList: func(key string) bool { return strings.Contains(key, "server.parameters.") },
		Shorthand: map[reflect.Type]string{reflect.TypeFor[tlsSection](): "On"},
	}
	var s fileSection
	document, unreadable := format.Parse(name, text, &s)
	if unreadable != nil {
		return nil, (*member.Problem)(unreadable)
	}
	f := &File{
		Path: name, Engine: s.Engine, SSHUser: s.SSHUser, Port: s.Port, Timing: strings.ToLower(s.Timing), Compatibility: strings.ToUpper(s.Compatibility),
		DCF:     s.DCF || s.Settings.Arbitration == ha.ArbitrationDCF,
		Volumes: s.Volumes, Tablespaces: s.Tablespaces, Copies: map[string]string{}, document: document,
	}
	f.Archive, f.Program = f.local(s.Archive), f.local(s.Program)
	s.Config.TLS = s.TLS.ClusterTLS
	r := reading{File: f, mentioned: document.Keys()}
	r.isPostgres = s.Engine != member.OpenGauss && !slices.ContainsFunc(document.Problems(func() []*configfile.Problem { return nil }), isAboutEngine)
	f.TLS = s.TLS.On || slices.ContainsFunc(r.mentioned, func(key string) bool { return strings.HasPrefix(key, "tls.") })
	r.site("", s.Config, s.Hosts)
	if s.SecondSite != nil {
		r.site("secondSite", s.SecondSite.Config, s.SecondSite.Hosts)
	}
	r.check()
	var errs []error
	for _, p := range document.Problems(func() []*configfile.Problem { return r.problems }) {
		errs = append(errs, (*member.Problem)(p))
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return f, nil
}

func isAboutEngine(p *configfile.Problem) bool { return p.Key == "engine" }

// local returns the path of a file on this machine.
func (f *File) local(name string) string {
	if name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(filepath.Dir(f.Path), name)
}

// reading collects the sites and the problems of a file.
type reading struct {
	*File
	mentioned  []string
	isPostgres bool
	problems   []*configfile.Problem
}

func (r *reading) add(wrong bool, key, format string, args ...any) {
	if wrong {
		r.problems = append(r.problems, r.document.Problem(key, format, args...))
	}
}

func (r *reading) site(key string, c member.Config, hosts []hostSection) {
	s := Site{Cluster: strings.ToLower(c.Cluster), Keys: r.overlay(key, c), key: key}
	for _, own := range []string{"name", "address", "witness"} {
		r.add(r.document.Has(configfile.Below(key, own)), configfile.Below(key, own), "belongs in an entry of hosts")
	}
	r.add(key != "" && r.document.Has(key+".engine"), key+".engine", "both sites have the same engine")
	for i, section := range hosts {
		h := Host{Name: string(section.Name), Address: section.Address, SSH: section.SSH, Witness: section.Witness}
		h.key = configfile.Below(key, fmt.Sprintf("hosts[%d]", i))
		h.Keys = r.overlay(h.key, section.Config)
		if address, port, err := net.SplitHostPort(h.Address); err == nil {
			h.Address = address
			h.Port, err = strconv.Atoi(port)
			r.add(err != nil || h.Port < 1 || h.Port > 65535, h.key+".address", "%q: want a port from 1 to 65535", port)
		}
		for _, common := range []string{"cluster", "engine", "settings"} {
			r.add(r.document.Has(h.key+"."+common), h.key+"."+common, "applies to the whole cluster, so it cannot be set for one host")
		}
		s.Hosts = append(s.Hosts, h)
	}
	r.Sites = append(r.Sites, s)
}

// ownKeys lists the keys that are not passed on to the member files.
var ownKeys = []string{ // read-only
	"cluster", "engine", "name", "address", "witness", "ssh", "hosts", "archive", "gausskit", "sshUser", "port", "timing", "compatibility", "dcf",
	"volumes", "tablespaces", "secondSite",
}

// overlay returns the member file's keys in a section. One that is mentioned with an empty value removes the default.
func (r *reading) overlay(section string, c member.Config) keys.Keys {
	k := keys.Of(c)
	given := k.Names()
	for _, mentioned := range r.mentioned {
		key, ok := strings.CutPrefix(mentioned, configfile.Below(section, ""))
		hasValue := !r.document.IsNull(mentioned) && slices.ContainsFunc(given, func(name string) bool { return keys.Within(name, key) })
		isSection := slices.ContainsFunc(r.mentioned, func(other string) bool { return strings.HasPrefix(other, mentioned+".") }) || key == "tls"
		if ok && !hasValue && !isSection && !strings.Contains(key, "[") {
			k[key] = keys.Unset
		}
	}
	for key := range k {
		if keys.Within(key, ownKeys...) {
			delete(k, key)
		}
	}
	for _, key := range k.PlainSecrets() {
		r.add(true, configfile.Below(section, key), "a cluster file must not contain a secret: write it to a file, and use {file: PATH}")
	}
	return k.MapFiles(func(key, file string) string {
		if path.IsAbs(file) {
			return file
		}
		onHosts := path.Join(keys.SecretsDir, filepath.Base(file))
		other := cmp.Or(r.Copies[onHosts], r.local(file))
		r.add(other != r.local(file), configfile.Below(section, key), "%s and %s would both be copied to %s; rename one", other, r.local(file), onHosts)
		r.Copies[onHosts] = other
		return onHosts
	})
}

// Problem returns an error at the place where the file sets a key of a host's member file.
func (f *File) Problem(s *Site, h *Host, key, text string) error {
	at := configfile.Below(h.key, key)
	if common := configfile.Below(s.key, key); !f.document.Has(at) && key != "" {
		at = common
	}
	p := f.document.Problem(at, "%s", text)
	p.File = f.Path
	return (*member.Problem)(p)
}

// Destination returns the argument for ssh that reaches a host.
func (f *File) Destination(h Host) string {
	to := cmp.Or(h.SSH, h.Address)
	if f.SSHUser == "" || strings.Contains(to, "@") {
		return to
	}
	if rest, isURI := strings.CutPrefix(to, "ssh://"); isURI {
		return "ssh://" + f.SSHUser + "@" + rest
	}
	return f.SSHUser + "@" + to
}
