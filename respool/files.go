// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
)

// Setting is one parameter and its value.
type Setting struct{ Name, Value string }

// generatedDSS lists the dss_inst.ini parameters that are generated from a description.
func generatedDSS() []string {
	return []string{"INST_ID", "DSS_NODES_LIST", "LSNR_PATH", "STORAGE_MODE", "_DISK_LOCK_FILE_PATH", "DISK_LOCK_FILE_PATH",
		"DSS_CM_SO_NAME", "_SHM_KEY", "CLUSTER_RUN_MODE", "XLOG_VG_ID", "IFILE"}
}

// lockName returns the name that the cluster's release uses for the lock directory parameter.
func (c Cluster) lockName() string {
	const name = "_DISK_LOCK_FILE_PATH"
	if dss.ParamReleases(name).Has(c.Release) {
		return name
	}
	return strings.TrimPrefix(name, "_")
}

// Inst returns a member's dss_inst.ini.
func (c Cluster) Inst(member int) string {
	m := c.Members[member]
	settings := []Setting{
		{"INST_ID", strconv.Itoa(member)},
		{"DSS_NODES_LIST", c.Nodes().String()},
		{"LSNR_PATH", m.DSSHome},
		{"STORAGE_MODE", string(c.storage())},
	}
	if c.storage() == StorageDisk {
		settings = append(settings, Setting{c.lockName(), c.LockDir})
	}
	settings = append(settings, Setting{"_SHM_KEY", strconv.Itoa(m.shmKey())})
	if l := c.library(); l != "" {
		settings = append(settings, Setting{"DSS_CM_SO_NAME", l})
	}
	settings = append(settings, c.side.inst(c)...)
	for _, name := range slices.Sorted(maps.Keys(c.DSSParams)) {
		settings = append(settings, Setting{strings.ToUpper(name), c.DSSParams[name]})
	}
	var b strings.Builder
	for _, s := range settings {
		fmt.Fprintf(&b, "%s=%s\n", s.Name, s.Value)
	}
	return b.String()
}

// VGs returns dss_vg_conf.ini, the same for all members.
func (c Cluster) VGs() string {
	var b strings.Builder
	for _, g := range c.Groups {
		fmt.Fprintf(&b, "%s:%s\n", g.Name, g.Volume)
	}
	return b.String()
}

// EnvFile returns a shell script that sets a member's environment when sourced.
func (c Cluster) EnvFile(member int) string {
	var b strings.Builder
	for _, e := range c.Env(member) {
		name, value, _ := strings.Cut(e, "=")
		fmt.Fprintf(&b, "export %s=%s\n", name, plan.Quote(value))
	}
	return b.String()
}

// envPath returns the path of a member's environment file.
func (m Member) envPath() string { return path.Join(m.DSSHome, "cfg", "instance.env") }

// Simulation returns the contents of the file that simulates CM. The file has two keys, which make
// instance 0 the primary and mark all instances as online. CBB's cm_simulation allows no other
// keys.
func (c Cluster) Simulation() string {
	return fmt.Sprintf("REFORMER_ID = 0\nBITMAP_ONLINE = %d\n", uint64(1)<<len(c.Members)-1)
}

// isGenerated reports whether a postgresql.conf parameter is generated from the description.
func isGenerated(name string) bool {
	if strings.HasPrefix(name, "cross_cluster_replconninfo") {
		return true
	}
	return slices.Contains([]string{
		"port", "listen_addresses", "ss_enable_dss", "ss_enable_dms", "ss_instance_id", "ss_interconnect_url", "ss_dss_conn_path",
		"ss_dss_data_vg_name", "ss_dss_xlog_vg_name", "ss_dss_vg_name", "enable_segment", "enable_double_write", "temp_tablespaces",
		"ss_enable_ssl", "ssl", "ssl_ca_file", "ssl_cert_file", "ssl_key_file", "ss_disaster_mode", "ss_enable_dorado", "ss_stream_cluster",
		"cluster_run_mode", "application_name", "xlog_file_path", "xlog_lock_file_path", "xlog_file_size", "ha_module_debug",
	}, name)
}

// Settings returns the parameters of a member's postgresql.conf in the order in which they are
// written. The result includes the parameters that gs_initdb sets.
func (c Cluster) Settings(member int) []Setting {
	m := c.Members[member]
	settings := []Setting{
		{"port", strconv.Itoa(int(m.Port))},
		{"listen_addresses", c.listen(m)},
		{dms.ParamEnableDSS, "on"},
		{dms.ParamEnableDMS, "on"},
		{dms.ParamInstanceID, strconv.Itoa(member)},
		{dms.ParamURL, c.URL().String()},
		{dms.ParamSocket, m.ConnPath()},
	}
	if conf.Known(dms.ParamDataVG).Has(c.Release) {
		settings = append(settings, Setting{dms.ParamDataVG, "+" + c.Data}, Setting{dms.ParamXLogVG, "+" + c.log()})
	} else {
		settings = append(settings, Setting{dms.ParamVG, "+" + c.Data})
	}
	if conf.Known("enable_segment").Has(c.Release) {
		settings = append(settings, Setting{"enable_segment", "on"})
	}
	settings = append(settings, Setting{"enable_double_write", "off"})
	settings = append(settings, c.encryption()...)
	settings = append(settings, c.side.settings(c, member)...)
	for _, name := range slices.Sorted(maps.Keys(c.Params)) {
		settings = append(settings, Setting{name, c.Params[name]})
	}
	return settings
}

// listen returns listen_addresses: localhost and the member's address.
func (c Cluster) listen(m Member) string {
	if m.Addr.IsLoopback() {
		return "localhost"
	}
	return "localhost," + m.Addr.String()
}

func (c Cluster) encryption() []Setting {
	if c.TLS == nil {
		return []Setting{{dms.ParamSSL, "off"}}
	}
	return []Setting{{dms.ParamSSL, "on"}, {"ssl", "on"}, {"ssl_ca_file", c.TLS.CA}, {"ssl_cert_file", c.TLS.Cert}, {"ssl_key_file", c.TLS.Key}}
}

// Rules returns the lines that every member's pg_hba.conf needs in addition to those that gs_initdb
// writes.
func (c Cluster) Rules() []conf.HBARule {
	var rules []conf.HBARule
	rule := func(user string, from netip.Prefix, method string) {
		rules = append(rules, conf.HBARule{Type: "host", Databases: conf.Words("all"), Users: conf.Words(user),
			Address: conf.HBAToken{Text: from.String()}, Method: method})
	}
	for _, a := range c.side.remote() {
		rule(c.Install.User, netip.PrefixFrom(a, a.BitLen()), "trust")
	}
	for _, p := range c.Clients {
		rule("all", p, "sha256")
		if c.ClientsNeedTLS {
			rules[len(rules)-1].Type = "hostssl"
		}
	}
	return rules
}

// SetAll applies the settings to the text of a postgresql.conf.
func SetAll(name, text string, settings []Setting) (string, error) {
	f := conf.Parse(name, text)
	for _, s := range settings {
		if err := f.Set(s.Name, s.Value); err != nil {
			return "", err
		}
	}
	return f.String(), f.Err()
}

// SetRules adds the rules to the text of a pg_hba.conf.
func SetRules(name, text string, rules []conf.HBARule) (string, error) {
	h := conf.ParseHBA(name, text)
	for _, r := range rules {
		if err := h.Set(r); err != nil {
			return "", err
		}
	}
	return h.String(), h.Err()
}
