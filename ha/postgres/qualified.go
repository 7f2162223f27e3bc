// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"cmp"
	"os"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

var _ ha.NameQualifier = (*Engine)(nil)

// QualifiesNames implements ha.NameQualifier. It is false for a member name of more than
// 54 bytes, because the server truncates application names.
func (e *Engine) QualifiesNames() bool { return e.managed.qualifiesNames() }

func (mc *managedConfig) qualifiesNames() bool {
	const limit = 63 // NAMEDATALEN
	return len(pgconf.QualifiedName(mc.cfg.Member, true)) <= limit
}

func (mc *managedConfig) nameOption() string {
	return "cluster_name=" + pgconf.QualifiedName(mc.cfg.Member, true)
}

// nameArgs returns the arguments that make a standby's server use its qualified name.
func (mc *managedConfig) nameArgs(mode ha.StartMode) []string {
	if mode != ha.StartStandby || !mc.qualifiesNames() || mc.conf.Setting("cluster_name") != "" {
		return nil
	}
	return []string{"-c", mc.nameOption()}
}

// namedByArgs reports whether the server gets its qualified name from its command line (see
// nameArgs). This refers to the server process that will read the settings in d.
func (mc *managedConfig) namedByArgs(d pgconf.RoleSettings) bool {
	if d.Stopped {
		return mc.nameArgs(ha.StartStandby) != nil
	}
	args, err := os.ReadFile(mc.dir.Path("postmaster.opts")) // written at each start
	return err == nil && bytes.Contains(args, []byte(strconv.Quote(mc.nameOption())))
}

// receiverName returns the application_name to put in primary_conninfo, or "" to omit it.
func (mc *managedConfig) receiverName(d pgconf.RoleSettings) string {
	switch {
	case !d.Upstream.Qualified:
		return mc.peers.knownAs(d.Upstream)
	case mc.namedByArgs(d):
		return ""
	}
	return pgconf.QualifiedName(mc.cfg.Member, true)
}

// usesQualifiedName reports whether a standby with these settings connects under its
// qualified name.
func (mc *managedConfig) usesQualifiedName(conninfo, cluster string) bool {
	params, err := pgformat.ParseConninfo(conninfo)
	return err == nil && cmp.Or(params["application_name"], cluster) == pgconf.QualifiedName(mc.cfg.Member, true)
}

// processTitle returns the title of a server process with the member's qualified name removed.
// Otherwise the processes of a member called "archiver" would be mistaken for the archiver process.
func processTitle(pid int) ([]byte, error) {
	title, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	if _, rest, named := bytes.Cut(title, []byte(pgconf.Qualifier+": ")); named {
		title = append([]byte("postgres: "), rest...)
	} else if !bytes.HasPrefix(title, []byte("postgres:")) {
		title, _, _ = bytes.Cut(title, []byte("cluster_name=")) // the postmaster's arguments
	}
	return title, err
}
