// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Check reports all problems in the cluster description. If it returns nil, [Lint] finds no errors
// in the files that c generates, although it may still warn about options chosen in c. Errors match
// [ErrInvalid].
func (c Cluster) Check() error {
	k := checker{c: c}
	k.basics()
	for i := range c.Members {
		k.member(i)
	}
	k.groups()
	k.manager()
	k.params()
	if len(k.errs) > 0 {
		return errors.Join(k.errs...)
	}
	// Lint the generated files to find the remaining problems.
	for _, f := range Lint(Input{Release: c.Release, Sites: []Site{c.Site()}}).Findings {
		if f.Severity == SeverityError {
			k.errs = append(k.errs, fmt.Errorf("%w: %s", ErrInvalid, f))
		}
	}
	return errors.Join(k.errs...)
}

// maxShmKey is the highest _SHM_KEY.
const maxShmKey = 64

type checker struct {
	c    Cluster
	errs []error
}

func (k *checker) bad(field, format string, args ...any) {
	k.errs = append(k.errs, fmt.Errorf("%w: %s: %s", ErrInvalid, field, fmt.Sprintf(format, args...)))
}

func (k *checker) path(field, p string) {
	switch {
	case !path.IsAbs(p) || path.Clean(p) != p:
		k.bad(field, "%q: want an absolute path without a trailing slash", p)
	case strings.ContainsAny(p, " \t\n'\"\\$`;&|<>*?()!#,"):
		k.bad(field, "%q: the path contains characters that openGauss's tools do not accept", p)
	}
}

func (k *checker) basics() {
	c := k.c
	if c.Name == "" || strings.ContainsAny(c.Name, "\n\r") {
		k.bad("Name", "must be a single line")
	}
	if !dss.HasDSS(c.Release) || !c.Release.Can(release.SharedStorage) {
		k.bad("Release", "%s has no shared storage", c.Release)
	}
	if len(c.Members) == 0 {
		k.bad("Members", "at least one is required")
	}
	k.path("Install.Home", c.Install.Home)
	k.path("Install.Logs", c.Install.Logs)
	k.path("Install.Root", c.Install.Root)
	if !isPlain(c.Install.User) {
		k.bad("Install.User", "%q: want letters, digits and '_'", c.Install.User)
	}
	if !isPlain(c.Install.OS) || c.Install.OS == "root" {
		k.bad("Install.OS", "%q: want a user other than root", c.Install.OS)
	}
	for _, o := range c.Install.Init {
		if name, _, _ := strings.Cut(o, "="); isPasswordOption(name) {
			k.bad("Install.Init", "%s: a password must not be passed as an argument", name)
		}
	}
	if c.TLS != nil {
		k.path("TLS.CA", c.TLS.CA)
		k.path("TLS.Cert", c.TLS.Cert)
		k.path("TLS.Key", c.TLS.Key)
	}
	for _, p := range c.Clients {
		if !p.IsValid() || p.Masked() != p {
			k.bad("Clients", "%s: want a network, such as 10.0.0.0/24", p)
		}
	}
}

func (k *checker) member(i int) {
	m := k.c.Members[i]
	field := func(name string) string { return fmt.Sprintf("Members[%d].%s", i, name) }
	if !isPlain(m.Name) || strings.ToLower(m.Name) != m.Name {
		k.bad(field("Name"), "%q: want lower-case letters, digits and '_'", m.Name)
	}
	if slices.ContainsFunc(k.c.Members[:i], func(o Member) bool { return o.Name == m.Name }) {
		k.bad(field("Name"), "%q is used twice", m.Name)
	}
	if !m.Addr.Is4() {
		k.bad(field("Addr"), "%s: want an IPv4 address", m.Addr)
	}
	for _, o := range k.c.Members[:i] {
		if o.Host == m.Host != (o.Addr == m.Addr) {
			k.bad(field("Addr"), "members must have the same address on the same host and different addresses on different hosts; %s has %s on host %q",
				o.Name, o.Addr, o.Host)
		}
	}
	k.path(field("DSSHome"), m.DSSHome)
	k.path(field("DataDir"), m.DataDir)
	if m.ShmKey < 0 || m.ShmKey > maxShmKey {
		k.bad(field("ShmKey"), "%d: dssserver accepts 1 to %d", m.ShmKey, maxShmKey)
	}
	if m.Port < 1024 || m.Port > 65535-20 {
		k.bad(field("Port"), "%d: want 1024 to 65515", m.Port)
	}
}

func (k *checker) groups() {
	c := k.c
	for i, g := range c.Groups {
		field := fmt.Sprintf("Groups[%d]", i)
		k.path(field+".Volume", g.Volume)
		if g.Size < 0 || g.Size > 0 && c.storage() != StorageDisk {
			k.bad(field+".Size", "%d: must not be negative, and can be positive only with storage mode %s", g.Size, StorageDisk)
		}
		if g.Unit != 0 && (g.Unit < 2048 || g.Unit > 65536) {
			k.bad(field+".Unit", "%d KiB: want 2048 to 65536", g.Unit)
		}
		if g.Size > 0 && g.Size < minVolume(g.unit()) {
			k.bad(field+".Size", "%d bytes: want at least %d", g.Size, minVolume(g.unit()))
		}
	}
	if c.group(c.Data) < 0 {
		k.bad("Data", "%q is not a volume group in Groups", c.Data)
	}
	if c.group(c.log()) < 0 {
		k.bad("Log", "%q is not a volume group in Groups", c.Log)
	}
	if c.log() != c.Data && !conf.Known("ss_dss_xlog_vg_name").Has(c.Release) {
		k.bad("Log", "release %s uses a single volume group for both data and WAL", c.Release)
	}
	if c.storage() == StorageDisk {
		k.path("LockDir", c.LockDir)
	}
}

// unit returns the size of an allocation unit in bytes.
func (g Group) unit() int64 {
	if g.Unit == 0 {
		return 8 << 20
	}
	return int64(g.Unit) << 10
}

// minVolume returns the minimum size of a volume: the header, the redo area, one unit for the
// tables and one for data.
func minVolume(unit int64) int64 { return 4<<20 + 64<<20 + 2*unit }

func (k *checker) manager() {
	m := k.c.Manager
	switch m.Kind {
	case ManagerCM:
		if m.Socket != "" {
			k.path("Manager.Socket", m.Socket)
		}
	case ManagerSimulation:
		k.path("Manager.File", m.File)
	case ManagerNone, ManagerNodes:
	default:
		k.bad("Manager.Kind", "%q: want \"\", %q, %q or %q", m.Kind, ManagerNodes, ManagerSimulation, ManagerNone)
	}
	if m.File != "" && m.Kind != ManagerSimulation {
		k.bad("Manager.File", "applies only to the simulated CM")
	}
}

func (k *checker) params() {
	for _, name := range slices.Sorted(maps.Keys(k.c.Params)) {
		switch value := k.c.Params[name]; {
		case strings.ToLower(name) != name || name == "":
			k.bad("Params", "%q: want the name in lower case", name)
		case isGenerated(name):
			k.bad("Params", "%s: is generated from the cluster description and cannot be set here", name)
		case strings.ContainsAny(value, "'\\#\n\r\x00"):
			k.bad("Params", "%s: gs_guc corrupts quotes, backslashes and '#' in a value", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(k.c.DSSParams)) {
		if slices.Contains(generatedDSS(), strings.ToUpper(name)) {
			k.bad("DSSParams", "%s: is generated from the cluster description and cannot be set here", name)
		}
	}
}

// isPlain reports whether s is a name that never needs quoting.
func isPlain(s string) bool {
	for _, r := range s {
		if r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') {
			return false
		}
	}
	return s != ""
}

func isPasswordOption(name string) bool {
	return slices.Contains([]string{"-w", "--pwpasswd", "-W", "--pwprompt", "--pwfile", "-C", "--enpwdfiledir"}, name)
}
