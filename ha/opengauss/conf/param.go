// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"iter"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Kind is the type of a parameter.
type Kind uint8

// The parameter types.
const (
	KindBool Kind = iota
	KindInt
	KindReal
	KindText
	KindEnum
	numKinds
)

var kindNames = [numKinds]string{"bool", "integer", "real", "text", "enum"}

// String returns the type's name, "integer" for instance.
func (k Kind) String() string { return enum.Name(k, kindNames[:]) }

// Unit is the unit that the server assumes when a parameter's value has no suffix. It also
// determines the allowed suffixes: kB, MB and GB for memory; ms, s, min, h and d for time.
type Unit uint8

// The units of numeric parameters.
const (
	UnitNone        Unit = iota
	UnitKB               // 1024 bytes
	UnitBlock            // 8192 bytes
	UnitMillisecond      // ms
	UnitSecond           // s
	numUnits
)

var unitNames = [numUnits]string{"", "kB", "8kB", "ms", "s"}

// String returns the unit as pg_settings shows it, "" for a plain number.
func (u Unit) String() string { return enum.Name(u, unitNames[:]) }

// Apply specifies when a change to a parameter takes effect.
type Apply uint8

// The values of [Apply].
const (
	ApplyReload  Apply = iota // at the next reload (SIGHUP)
	ApplyRestart              // at the next server restart
	ApplySession              // at the next reload, except in sessions that have overridden the parameter
	numApply
)

var applyNames = [numApply]string{"reload", "restart", "session"}

// String returns "reload", "restart" or "session".
func (a Apply) String() string { return enum.Name(a, applyNames[:]) }

// Param describes a server parameter. Params can be compared with ==.
type Param struct {
	Name     string
	Kind     Kind
	Unit     Unit
	Default  string  // the default that is compiled into the server
	Min, Max float64 // range of a numeric parameter; exact for integers below 2^53
	Values   string  // allowed values of an enum, separated by '|'
	Apply    Apply
}

// Params yields every parameter related to high availability, including those of DCF, sorted by
// name.
func Params() iter.Seq[Param] {
	return func(yield func(Param) bool) {
		i := 0
		for d := range dcf.Params() {
			for ; i < len(table) && table[i].Name < d.Name; i++ {
				if !yield(table[i]) {
					return
				}
			}
			if !yield(ofDCF(d)) {
				return
			}
		}
		for _, p := range table[i:] {
			if !yield(p) {
				return
			}
		}
	}
}

// ParamByName returns the description of a parameter. The name is case-insensitive.
func ParamByName(name string) (Param, bool) {
	name = strings.ToLower(name)
	if i, ok := slices.BinarySearchFunc(table[:], name, func(p Param, n string) int { return strings.Compare(p.Name, n) }); ok {
		return table[i], true
	}
	if d, ok := dcf.ParamByName(name); ok {
		return ofDCF(d), true
	}
	return Param{}, false
}

// ofDCF converts a dcf.Param to a Param. The result has no unit, because DCF parameters are written
// without a unit suffix even if they are times or sizes.
func ofDCF(d dcf.Param) Param {
	p := Param{Name: d.Name, Kind: KindText, Default: d.Default, Apply: ApplyReload}
	if d.Apply != dcf.ApplyReload {
		p.Apply = ApplyRestart
	}
	switch d.Kind {
	case dcf.KindBool:
		p.Kind = KindBool
	case dcf.KindInt:
		p.Kind = KindInt
		p.Min = float64(d.Min)
		p.Max = float64(d.Max)
	case dcf.KindEnum:
		p.Kind, p.Values = KindEnum, d.Values
	}
	return p
}

// Releases returns the releases whose servers know the parameter.
func (p Param) Releases() release.Set { return Known(p.Name) }

// Check returns an error that wraps [ErrInvalid] if the server would reject the value. It accepts
// any value for a text parameter.
func (p Param) Check(value string) error {
	_, err := p.Parse(value)
	return err
}

// IsMemberOwn reports whether a parameter is specific to each member. Configuration sync keeps such
// lines when it overwrites a standby's file with the primary's (g_reserve_param in
// walreceiver.cpp). The result applies to release 7.0; earlier releases keep fewer parameters.
func IsMemberOwn(name string) bool {
	name = strings.ToLower(name)
	if strings.HasPrefix(name, "uwal_") {
		return true
	}
	for _, prefix := range []string{"replconninfo", "cross_cluster_replconninfo"} {
		if digit, ok := strings.CutPrefix(name, prefix); ok {
			return len(digit) == 1 && digit >= "1" && digit <= "8"
		}
	}
	return slices.Contains(memberOwn[:], name)
}

var memberOwn = [...]string{
	"application_name", "archive_command", "audit_directory", "available_zone", "comm_control_port", "comm_sctp_port",
	"listen_addresses", "log_directory", "port", "repl_uuid", "repl_auth_mode", "ssl", "ssl_ca_file", "ssl_cert_file",
	"ssl_ciphers", "ssl_crl_file", "ssl_key_file", "ssl_renegotiation_limit", "ssl_cert_notify_time",
	"synchronous_standby_names", "local_bind_address", "perf_directory", "query_log_directory", "asp_log_directory",
	"streaming_router_port", "enable_upsert_to_merge", "archive_dest", "cluster_run_mode", "stream_cluster_run_mode",
	"xlog_file_size", "xlog_file_path", "xlog_lock_file_path", "auto_csn_barrier", "recovery_min_apply_delay",
	"sync_config_strategy", "dcf_node_id", "dcf_data_path", "dcf_log_path", "enable_huge_pages", "huge_page_size",
	"exrto_standby_read_opt", "enable_uwal", "ss_enable_dss", "ss_enable_dms", "ss_enable_catalog_centralized",
	"ss_instance_id", "ss_dss_vg_name", "ss_dss_conn_path", "ss_rdma_work_config", "ss_ock_log_path",
	"ss_scrlock_server_port", "ss_enable_ondemand_recovery", "ss_enable_ondemand_realtime_build", "ss_disaster_mode",
}

// Known returns the releases that support a parameter under any of its names. A name with a dot
// belongs to an extension and is accepted by every server. The name is case-insensitive.
func Known(name string) release.Set {
	if old, ok := oldNames[strings.ToLower(name)]; ok {
		name = old
	}
	if strings.Contains(name, ".") {
		return every
	}
	return releasesByName()[strings.ToLower(name)]
}

// Names returns the sorted, lower-case names of all parameters of a release, for example to complete
// or correct a name. [Params] describes those that are related to high availability.
func Names(r release.Release) []string {
	var names []string
	for name, in := range releasesByName() {
		if in.Has(r) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// releasesByName maps each lower-case parameter name to the releases that support it. It is built
// from knownNames.
var releasesByName = sync.OnceValue(func() map[string]release.Set {
	in := map[string]release.Set{}
	for _, k := range knownNames {
		for _, name := range strings.Fields(k.names) {
			in[strings.ToLower(name)] |= k.in
		}
	}
	return in
})

// hasWord reports whether name is one of the words of list.
func hasWord(list, name string) bool {
	if name == "" || strings.Contains(name, " ") {
		return false
	}
	for word := range strings.SplitSeq(list, " ") {
		if strings.EqualFold(word, name) {
			return true
		}
	}
	return false
}

// maxExact is the limit up to which a float64 represents every integer exactly.
const maxExact = 1 << 53

// limits returns the range of an integer parameter.
func (p Param) limits() (lo, hi int64) {
	hi = math.MaxInt64
	if p.Max < maxExact {
		hi = int64(p.Max)
	} else if p.Max < math.MaxInt64 {
		hi = int64(p.Max) - 1 // the true maximum was rounded up to a power of two when stored as a float64
	}
	return int64(p.Min), hi
}
