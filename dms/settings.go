// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
)

// Settings holds the parameters of one node by name, as in postgresql.conf or pg_settings: names
// are in lower case and values are unquoted. A missing parameter has its default value. Names
// unrelated to shared storage are allowed and ignored.
type Settings map[string]string

// The names of the parameters that this package handles specially.
const (
	ParamEnableDSS    = "ss_enable_dss"
	ParamEnableDMS    = "ss_enable_dms"
	ParamInstanceID   = "ss_instance_id"
	ParamURL          = "ss_interconnect_url"
	ParamTransport    = "ss_interconnect_type"
	ParamSocket       = "ss_dss_conn_path"
	ParamDataVG       = "ss_dss_data_vg_name"
	ParamXLogVG       = "ss_dss_xlog_vg_name"
	ParamVG           = "ss_dss_vg_name" // the volume group for both data and WAL, up to 6.0.0-RC1
	ParamSSL          = "ss_enable_ssl"
	ParamDisasterMode = "ss_disaster_mode"
	ParamOnDemand     = "ss_enable_ondemand_recovery"
	ParamRealtime     = "ss_enable_ondemand_realtime_build"
)

// General server parameters that affect shared storage.
const (
	paramServerSSL    = "ssl"
	paramSegment      = "enable_segment"
	paramDoubleWrite  = "enable_double_write"
	paramTempSpaces   = "temp_tablespaces"
	paramParseWorkers = "recovery_parse_workers"
	paramBcastSnap    = "ss_enable_bcast_snapshot"
	paramBcastXmin    = "ss_enable_bcast_getoldestxmin"
	paramRDMA         = "ss_rdma_work_config"
)

// Text returns the value of a parameter, or its default in the release if it is not set. A
// parameter unknown to the release has the default "".
func (s Settings) Text(name string, r Release) string {
	if text, ok := s[name]; ok {
		return text
	}
	p, _ := ParamByName(name, r)
	return p.Default
}

// param returns the description and validated value of a parameter, which must be of one of the
// given kinds.
func (s Settings) param(name string, r Release, kinds ...ParamKind) (Param, string, error) {
	p, ok := ParamByName(name, r)
	if !ok {
		return p, "", Problems{unknownParam(name, s[name], r)}
	}
	if !slices.Contains(kinds, p.Kind) {
		return p, "", fmt.Errorf("dms: cannot read %s: the parameter is of type %s", name, p.Kind)
	}
	text := s.Text(name, r)
	return p, text, p.Check(text)
}

// Int returns the value of an integer parameter, in the parameter's unit.
func (s Settings) Int(name string, r Release) (int64, error) {
	p, text, err := s.param(name, r, KindInt)
	if err != nil {
		return 0, err
	}
	n, _, _ := p.number(text)
	return n, nil
}

// Bool returns the value of a boolean parameter.
func (s Settings) Bool(name string, r Release) (bool, error) {
	_, text, err := s.param(name, r, KindBool)
	if err != nil {
		return false, err
	}
	value, _ := guc.Bool(text)
	return value, nil
}

// Bytes returns the value of a parameter measured in kB, converted to bytes.
func (s Settings) Bytes(name string, r Release) (int64, error) {
	n, err := s.Int(name, r)
	if p, _ := ParamByName(name, r); err == nil && p.Unit != UnitKB {
		return 0, fmt.Errorf("dms: cannot read %s: the parameter is not a size", name)
	}
	return n << 10, err
}

// URL returns ss_interconnect_url, parsed.
func (s Settings) URL(r Release) (URL, error) { return Parse(s.Text(ParamURL, r)) }

// InstanceID returns ss_instance_id.
func (s Settings) InstanceID(r Release) (int, error) {
	n, err := s.Int(ParamInstanceID, r)
	return int(n), err
}

// Enabled reports whether ss_enable_dss and ss_enable_dms are both on.
func (s Settings) Enabled(r Release) bool { return s.on(ParamEnableDSS, r) && s.on(ParamEnableDMS, r) }

// on reports whether a parameter is known, valid and on.
func (s Settings) on(name string, r Release) bool {
	on, err := s.Bool(name, r)
	return err == nil && on
}

// isDMSParam reports whether a name is, or looks like, a parameter of shared
// storage.
func isDMSParam(name string) bool {
	return strings.HasPrefix(name, "ss_") || len(rowsOf(name)) > 0
}

// unknownParam returns the problem for a parameter that a release does not know.
func unknownParam(name, text string, r Release) Problem {
	p := Problem{Reason: ReasonUnknownParam, Index: -1, Key: name, Text: text, Offset: -1}
	if when := known(name); when != "" {
		p.Reason, p.Detail = ReasonOtherRelease, fmt.Sprintf("%s, not in %s", when, r.real())
	}
	return p
}

// Check reports all problems in the settings of one node for a release, such as unknown names and
// rejected values. If shared storage is on, it also checks that the instance ID is in the URL, and
// validates the volume groups, the dependencies between parameters, and the rules that span the
// URL's entries. [Problems.Err] omits problems that are only advice.
func (s Settings) Check(r Release) Problems {
	var found Problems
	for _, name := range slices.Sorted(maps.Keys(s)) {
		if !isDMSParam(name) {
			continue
		}
		p, ok := ParamByName(name, r)
		switch {
		case !ok:
			found = append(found, unknownParam(name, s[name], r))
		case p.Build != BuildAny:
			found = append(found, Problem{Reason: ReasonOtherBuild, Index: -1, Key: name, Text: s[name], Offset: -1, Detail: p.Build.String()})
			found = append(found, p.check(s[name])...)
		case p.Kind == KindURL:
			found = append(found, Lint(s[name], r)...)
		default:
			found = append(found, p.check(s[name])...)
		}
	}
	k := settingsChecker{Settings: s, release: r}
	k.enabled()
	if s.Enabled(r) {
		k.required()
		k.url()
		k.fixed()
		k.interconnect()
		k.threads()
		k.disaster()
	}
	k.recovery()
	return append(found, k.found...)
}

// settingsChecker checks combinations of parameters.
type settingsChecker struct {
	Settings
	release Release
	found   Problems
}

func (k *settingsChecker) add(r Reason, name, detail string) {
	k.found = append(k.found, Problem{Reason: r, Index: -1, Key: name, Text: k.Text(name, k.release), Offset: -1, Detail: detail})
}

func (k *settingsChecker) is(name string) bool { return k.on(name, k.release) }

// enabled checks that ss_enable_dss and ss_enable_dms are both on or both off
// (CheckShareStorageConfigConflicts in postmaster.cpp).
func (k *settingsChecker) enabled() {
	if dss, dms := k.is(ParamEnableDSS), k.is(ParamEnableDMS); dss != dms {
		name := ParamEnableDSS
		if dss {
			name = ParamEnableDMS
		}
		k.add(ReasonNotEnabled, name, "")
	}
}

// required finds missing parameters that shared storage needs.
func (k *settingsChecker) required() {
	groups := []string{ParamVG}
	if k.release.since(V600) {
		groups = []string{ParamDataVG, ParamXLogVG}
	}
	for _, name := range groups {
		if k.Text(name, k.release) == "" {
			k.add(ReasonMissingParam, name, "")
		}
	}
}

// url checks the URL and the parameters that refer to it.
func (k *settingsChecker) url() {
	u, err := k.URL(k.release)
	if err != nil {
		return
	}
	k.found = append(k.found, u.Check(k.release)...)
	if id, err := k.InstanceID(k.release); err == nil {
		if _, ok := u.Instance(id); !ok {
			k.add(ReasonSelfUnlisted, ParamInstanceID, "")
		}
	}
}

// fixed checks the parameters that must have a specific value with shared storage. gs_initdb sets
// them, and a server refuses to start if temp_tablespaces is set.
func (k *settingsChecker) fixed() {
	if p, ok := ParamByName(paramSegment, k.release); ok && p.Build == BuildAny && !k.is(paramSegment) {
		k.add(ReasonNeedsParam, paramSegment, "must be on with shared storage")
	}
	if k.is(paramDoubleWrite) {
		k.add(ReasonNeedsParam, paramDoubleWrite, "must be off with shared storage")
	}
	if k.Text(paramTempSpaces, k.release) != "" {
		k.add(ReasonNeedsParam, paramTempSpaces, "must be empty with shared storage, or the server does not start")
	}
}

// interconnect checks encryption and transport. DMS encrypts only if both ss_enable_ssl and ssl are
// on, and gives no warning if just one is (setDMSProfile in ss_init.cpp).
func (k *settingsChecker) interconnect() {
	switch {
	case !k.is(ParamSSL):
		k.add(ReasonNotEncrypted, ParamSSL, "")
	case !k.is(paramServerSSL):
		k.add(ReasonNotEncrypted, ParamSSL, "ssl is off")
	}
	if k.Text(paramRDMA, k.release) != "" && k.Text(ParamTransport, k.release) == "TCP" {
		k.add(ReasonNoEffect, paramRDMA, ParamTransport+" is TCP")
	}
}

// threads checks that the server reserves a process slot for each thread of DMS. 6.0 derives the number of receiving
// threads from the channels (NUM_DMS_RECV_THREAD_CNT in proc.h), but DMS derives it from the workers
// (dms_set_task_worker_num in dms_process.c). max_connections adds no such slots.
func (k *settingsChecker) threads() {
	const paramChannels, paramWorkers, perChannel = "ss_interconnect_channel_count", "ss_work_thread_count", 4
	if !k.release.since(V600) || k.release.since(V700RC1) || k.Text("ss_work_thread_pool_attr", k.release) != "" {
		return
	}
	u, _ := k.URL(k.release) // invalid values are reported elsewhere
	channels, _ := k.Int(paramChannels, k.release)
	workers, _ := k.Int(paramWorkers, k.release)
	peers := int64(len(u.Instances) - 1)
	if peers < 1 || channels == 0 || workers == 0 {
		return
	}
	if least := (receivingThreads(workers) + perChannel*peers - 1) / (perChannel * peers); channels < least {
		k.add(ReasonNeedsParam, paramChannels, fmt.Sprintf(
			`want at least %d for %d instances with %s = %d, or the server hangs with "No free proc is available"`,
			least, peers+1, paramWorkers, workers))
	}
}

// receivingThreads returns one thread for every four workers of each message priority.
func receivingThreads(workers int64) (n int64) {
	rest := workers
	for _, share := range []int64{2, 1, 1, max(1, workers/32), max(1, workers/32), max(1, workers/8)} {
		rest -= share
		n += max(1, share/4)
	}
	return n + max(1, rest/4)
}

// disaster reports parameters that have no effect when disaster recovery is enabled
// (ENABLE_SS_BCAST_SNAPSHOT in ss_common_attr.h).
func (k *settingsChecker) disaster() {
	mode := lowerASCII(k.Text(ParamDisasterMode, k.release))
	if mode == "" || mode == "single" {
		return
	}
	for _, name := range [...]string{paramBcastSnap, paramBcastXmin} {
		if k.is(name) {
			k.add(ReasonNoEffect, name, ParamDisasterMode+" is "+mode)
		}
	}
}

// recovery checks the settings for on-demand recovery (postmaster.cpp,
// CheckExtremeRtoGUCConflicts).
func (k *settingsChecker) recovery() {
	onDemand := k.is(ParamOnDemand)
	if onDemand {
		if !k.is(ParamEnableDMS) {
			k.add(ReasonNeedsParam, ParamOnDemand, "want "+ParamEnableDMS+" on")
		}
		if n, err := k.Int(paramParseWorkers, k.release); err == nil && n <= 1 {
			k.add(ReasonNeedsParam, ParamOnDemand, "want "+paramParseWorkers+" above 1")
		}
	}
	if k.is(ParamRealtime) && !onDemand {
		k.add(ReasonNeedsParam, ParamRealtime, "want "+ParamOnDemand+" on")
	}
}
