// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/hba"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

var compatibilities = []string{"A", "B", "C", "D", "PG"} // read-only

func (k *checker) compatibility() {
	for i, d := range k.c.Setup.Databases {
		key := fmt.Sprintf("setup.databases[%d].compatibility", i)
		isKnown := d.Compatibility == "" || slices.Contains(compatibilities, strings.ToUpper(d.Compatibility))
		k.add(!isKnown, key, "%q: want %s", d.Compatibility, strings.Join(compatibilities, ", "))
	}
}

// unsupportedKeys refuses the keys that cannot be used with openGauss, or with its kind of cluster.
func (k *checker) unsupportedKeys() {
	modes := map[ha.Arbitration]unsupported.Mode{ha.ArbitrationDCF: unsupported.DCF, ha.ArbitrationStorage: unsupported.SharedStorage}
	given := differences(&Config{}, k.c)
	for _, f := range unsupported.Features(modes[k.c.Settings.Arbitration]) {
		for _, key := range f.Keys {
			k.add(slices.Contains(given, key), key, "%s", f.Refusal())
		}
	}
}

func (k *checker) baseRelease() {
	if given := k.c.Server.Release; given != "" {
		_, err := release.Parse(given)
		k.add(err != nil, "server.release", "%v", err)
	}
}

// gaussWarnings lists the openGauss parameters and rules that have no effect or weaken the cluster.
func (c *Config) gaussWarnings() (list []*Problem) {
	for name, why := range c.opengauss().ParameterWarnings() {
		list = append(list, c.origin.problem("server.parameters."+name, "%s", why))
	}
	if _, given := c.Server.Parameters["dcf_config"]; given && c.Settings.Arbitration != ha.ArbitrationDCF {
		list = append(list, c.origin.problem("server.parameters.dcf_config", "has no effect without settings.arbitration dcf"))
	}
	return append(list, c.gaussAccessWarnings()...)
}

// gaussAccessWarnings lists the client rules whose address does not admit the intended clients.
func (c *Config) gaussAccessWarnings() (list []*Problem) {
	for _, line := range c.Server.Access {
		rule, ok := hba.Parse(line)
		if d, found := rule.AddressDoubt(); ok && found {
			list = append(list, c.origin.problem("server.access", "%q: %s, so %s; %s", rule, d.Problem, d.Effect, d.Fix))
		}
	}
	return list
}

// Check runs [Config.Validate], and also reports problems that would keep the server from working on
// this host: unknown parameters, invalid values, and settings that contradict each other. If there is
// no openGauss database yet, it also reports anything that would prevent creating one. Check changes
// nothing, and does not require the secrets. PostgreSQL's parameters are checked only if PostgreSQL
// is installed.
func (c *Config) Check() error {
	if err := c.Validate(); err != nil || c.Witness {
		return err
	}
	k := &checker{c: c}
	k.contradictions()
	k.fenceAgents()
	c.product().check(k)
	return joined(k.list)
}

func (k *checker) gaussHost() {
	k.knownParameters()
	k.rclone()
	if _, err := os.Stat(filepath.Join(k.c.DataDir, "PG_VERSION")); errors.Is(err, fs.ErrNotExist) {
		k.passwords()
		k.newGroup()
	}
}

// knownParameters checks that the installed release has the configured parameters. If openGauss is
// not installed, it checks the names against all releases.
func (k *checker) knownParameters() {
	c := *k.c
	if _, err := c.Replication.Password.Read(); err != nil { // a check does not require the secrets
		c.Replication.Password = Secret{}
	}
	if _, err := os.Stat(c.issuedFile()); err != nil { // the manager creates it before the server needs it
		c.TLS = ClusterTLS{}
	}
	e, err := newEngine(&c, nil, engineOptions{})
	if err == nil {
		if gauss, ok := e.(gaussReviewer); ok {
			_, err = gauss.Review(context.Background(), c.ownParameters(), nil, nil)
			k.take(err, engineKeys)
		}
		if gauss, ok := e.(*opengauss.Engine); ok {
			k.nextStart(gauss)
		}
		_ = e.Close() // the engine has not opened anything yet
		return
	}
	_, absent := opengauss.FindInstallation(c.Server.Programs)
	for _, part := range parts(err) {
		p, ok := errors.AsType[*Problem](part)
		aboutPrograms := ok && (p.Key == "server.programs" || p.Key == "server.upgradePrograms")
		if (aboutPrograms && absent == nil) || (ok && strings.HasPrefix(p.Key, "server.parameters")) {
			k.list = append(k.list, p)
		}
	}
	if len(k.list) > 0 {
		return
	}
	for _, name := range k.c.opengauss().UnknownParameters() {
		k.add(true, "server.parameters."+name, "not a parameter of any known release")
	}
}

// nextStart checks that the installed release can create the databases, or start on the existing data.
func (k *checker) nextStart(e *opengauss.Engine) {
	// systemd sets this variable for the check before a reload, which does not restart the server.
	reloads := os.Getenv("MAINPID") != ""
	if _, err := os.Stat(filepath.Join(k.c.DataDir, "PG_VERSION")); err == nil && !reloads {
		err := e.CheckRestart(context.Background())
		k.add(errors.Is(err, ha.ErrWouldNotStart), "dataDir", "%v", err)
	}
	for i, d := range k.c.Setup.Databases {
		k.add(strings.EqualFold(d.Compatibility, "D") && !e.ServerRelease().Can(release.CompatibilityD),
			fmt.Sprintf("setup.databases[%d].compatibility", i), "D requires openGauss 7.0 or later")
	}
}

// passwords checks the passwords of a new database. A standby cluster creates no users, because it
// copies them from its source.
func (k *checker) passwords() {
	if k.c.StandbyOf != nil {
		return
	}
	check := func(key string, s Secret) {
		password, err := s.Read()
		k.add(err == nil && password != "" && !isGaussPassword(password), key,
			"openGauss requires 8 to 32 characters of at least three of these kinds, and no others: a-z, A-Z, 0-9, %s", passwordSigns)
	}
	check("replication.password", k.c.Replication.Password)
	for i, r := range k.c.Setup.Roles {
		check(fmt.Sprintf("setup.roles[%d].password", i), r.Password)
	}
}

const passwordSigns = `~!@#$%^&*()-_=+\|[{}];:,<.>/?`

// isGaussPassword applies openGauss's default policy (initdb.cpp: CheckInitialPasswd).
func isGaussPassword(password string) bool {
	kinds := map[string]bool{}
	for _, r := range password {
		switch {
		case r > unicode.MaxASCII:
			return false
		case unicode.IsLower(r):
			kinds["lower"] = true
		case unicode.IsUpper(r):
			kinds["upper"] = true
		case unicode.IsDigit(r):
			kinds["digit"] = true
		case strings.ContainsRune(passwordSigns, r):
			kinds["sign"] = true
		default:
			return false
		}
	}
	return len(password) >= 8 && len(password) <= 32 && len(kinds) >= 3
}

// newGroup checks the parameters of a DCF node that has no postgresql.conf yet.
func (k *checker) newGroup() {
	if k.c.Settings.Arbitration != ha.ArbitrationDCF {
		return
	}
	given := k.c.Server.Parameters
	for _, name := range []string{"dcf_node_id", "dcf_config", "dcf_data_path"} {
		k.add(given[name] == "", "server.parameters."+name, "required for a new member of a DCF group; see docs/opengauss/dcf.md")
	}
}
