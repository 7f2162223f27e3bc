// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// dssRule returns the rule for a problem found by package dss, or 0 if this package detects the
// problem itself.
func dssRule(p dss.Problem) Rule {
	switch p.Reason {
	case dss.ReasonSameID, dss.ReasonSelfNotListed:
		return 1
	case dss.ReasonNodeUnseen:
		return 3
	case dss.ReasonDiskMode:
		return 16
	case dss.ReasonNoCM, dss.ReasonSimulation:
		return 17
	case dss.ReasonXlogVG:
		return 20
	case dss.ReasonSharedPath:
		return 0
	case dss.ReasonParamDiffers:
		if p.Key == "CLUSTER_RUN_MODE" || p.Key == "XLOG_VG_ID" {
			return 20
		}
	}
	return 4
}

// dmsRule returns the rule for a problem found by package dms, or 0 if this package detects the
// problem itself.
func dmsRule(p dms.Problem, checked bool) Rule {
	switch p.Reason {
	case dms.ReasonNotEncrypted:
		return 9
	case dms.ReasonNotEnabled:
		return 7
	case dms.ReasonNeedsParam:
		if p.Key == dms.ParamOnDemand || p.Key == dms.ParamRealtime {
			return 26
		}
		return 7
	case dms.ReasonMissingParam:
		return 6
	case dms.ReasonSelfUnlisted, dms.ReasonSameID:
		return 1
	case dms.ReasonPathTooLong:
		return 5
	case dms.ReasonInitdbTooLong:
		return 24
	case dms.ReasonParamDiffers, dms.ReasonParamUneven, dms.ReasonParamRepeated:
		return dmsAcross(p)
	case dms.ReasonUnknownParam, dms.ReasonOtherRelease, dms.ReasonOtherBuild:
		if checked {
			return 0 // package conf reports it, with its line number
		}
		return 8
	case dms.ReasonBadUnit, dms.ReasonOctal, dms.ReasonParamRange, dms.ReasonBadValue, dms.ReasonNoEffect:
		return dmsValue(p, checked)
	}
	return 2
}

func dmsAcross(p dms.Problem) Rule {
	switch p.Key {
	case dms.ParamSSL:
		return 9
	case dms.ParamDisasterMode, "ss_enable_dorado", "ss_stream_cluster":
		return 20
	case dms.ParamEnableDSS, dms.ParamEnableDMS, "enable_segment", "enable_double_write":
		return 7
	case dms.ParamDataVG, dms.ParamXLogVG, dms.ParamVG:
		return 6
	case dms.ParamSocket:
		return 13
	case "ss_scrlock_server_port":
		return 11
	case dms.ParamURL:
		return 2
	}
	return 10
}

func dmsValue(p dms.Problem, checked bool) Rule {
	switch p.Key {
	case dms.ParamDataVG, dms.ParamXLogVG, dms.ParamVG:
		return 6
	case dms.ParamSocket:
		return 5
	case dms.ParamURL, "":
		return 2
	}
	if param, ok := conf.ParamByName(p.Key); ok && checked && param.Check(p.Text) != nil {
		return 0
	}
	return 8
}

// fromDSS reports the problems found by package dss that belong to the current rule.
func (l *linter) fromDSS() {
	for _, s := range l.sites {
		for _, p := range s.dss {
			if dssRule(p) != l.rule {
				continue
			}
			severity := SeverityError
			if p.Reason.IsWarning() {
				severity = SeverityWarning
			}
			if p.Reason == dss.ReasonDebugKey && s.isTest() {
				continue
			}
			l.add(severity, s, s.node(p.Node), at{p.File, p.Line, p.Key},
				reasonText(p.Error(), "instance "+p.Node, p.File+":"+strconv.Itoa(p.Line), p.File, p.Key), dssFix(p))
		}
	}
}

// fromDMS reports the problems found by package dms that belong to the current rule.
func (l *linter) fromDMS() {
	for _, s := range l.sites {
		for _, p := range s.dms {
			n := s.node(p.Node)
			if dmsRule(p, n != nil && n.conf != nil) != l.rule {
				continue
			}
			if p.Reason == dms.ReasonOtherBuild && s.hasDebugParam(p.Key, l.in.Release) {
				continue
			}
			if p.Reason == dms.ReasonNotEnabled && l.dmsRepeats(s, p) {
				continue
			}
			severity := SeverityError
			if p.Reason.IsAdvice() {
				severity = SeverityWarning
			}
			name := p.Key
			if l.rule == 2 {
				name = dms.ParamURL
			}
			where := at{key: name}
			if n != nil {
				where = n.guc(name)
			}
			l.add(severity, s, n, where, reasonText(p.Error(), "node "+p.Node, p.Key), dmsFix(p))
		}
	}
}

// dmsRepeats reports whether the same problem was already reported for another parameter.
func (l *linter) dmsRepeats(s *siteView, p dms.Problem) bool {
	return slices.ContainsFunc(s.dms, func(o dms.Problem) bool {
		return o.Reason == p.Reason && o.Node == p.Node && o.Key == dms.ParamEnableDSS && p.Key == dms.ParamEnableDMS
	})
}

// reasonText returns a problem's message without the leading location and the trailing reason code.
// A Finding has separate fields for the location.
func reasonText(text string, places ...string) string {
	if i := strings.LastIndex(text, " ("); i > 0 && strings.HasSuffix(text, ")") {
		text = text[:i]
	}
	for _, place := range places {
		text = strings.TrimPrefix(text, place+": ")
	}
	return text
}

// dssFixes holds suggested fixes for the DSS problems whose message does not make the fix obvious.
//
// read-only
var dssFixes = map[dss.Reason]string{
	dss.ReasonUnknownKey:    "remove the line",
	dss.ReasonRenamedKey:    "use the new name",
	dss.ReasonDebugKey:      "remove the line, or use a debug build",
	dss.ReasonDuplicateKey:  "remove one of the lines",
	dss.ReasonSelfNotListed: "list the instance, or correct INST_ID",
	dss.ReasonNoCM:          "set DSS_CM_SO_NAME=libclient.so and run CM or a substitute for it, or use test builds",
	dss.ReasonSimulation:    "set DSS_CM_SO_NAME=libclient.so, or use test builds",
	dss.ReasonSocketPath:    "set LSNR_PATH to DSS_HOME",
	dss.ReasonBlank:         "remove the spaces",
	dss.ReasonSameID:        "give each instance its own INST_ID",
	dss.ReasonNodeUnseen:    "check that instance's files, too, or remove it from the list",
	dss.ReasonNotListed:     "use the same list on all instances",
	dss.ReasonNodesDiffer:   "use the same list on all instances",
	dss.ReasonTextDiffers:   "use the same text on all instances",
	dss.ReasonParamDiffers:  "use the same value on all instances",
	dss.ReasonParamUnlike:   "use the same value on all instances",
	dss.ReasonVGsDiffer:     "copy one dss_vg_conf.ini to all instances",
	dss.ReasonShmKey:        "give one of them another _SHM_KEY",
	dss.ReasonDiskMode:      "set STORAGE_MODE=SHARE_DISK",
	dss.ReasonLockPath:      "use the same directory on all instances",
	dss.ReasonXlogVG:        "set XLOG_VG_ID to the position of the WAL group in dss_vg_conf.ini, counted from 0",
	dss.ReasonNoSettings:    "provide the file",
}

func dssFix(p dss.Problem) string {
	if m, ok := dssFixes[p.Reason]; ok {
		return m
	}
	return "correct the value"
}

// dmsFixes holds suggested fixes for the DMS problems whose message does not make the fix obvious.
//
// read-only
var dmsFixes = map[dms.Reason]string{
	dms.ReasonNotEncrypted:  "set ss_enable_ssl and ssl on, with certificates, or accept unencrypted traffic",
	dms.ReasonNotEnabled:    "set ss_enable_dss and ss_enable_dms on",
	dms.ReasonMissingParam:  "set it to a group of dss_vg_conf.ini, with '+' before the name",
	dms.ReasonSelfUnlisted:  "list the instance, or correct ss_instance_id",
	dms.ReasonSameID:        "give each instance its own ss_instance_id",
	dms.ReasonUnseen:        "check that instance's files, too, or remove it from the list",
	dms.ReasonURLsDiffer:    "use the same list on all nodes",
	dms.ReasonTextDiffers:   "use the same text on all nodes",
	dms.ReasonNotListed:     "use the same list on all nodes",
	dms.ReasonIDOrder:       "number the entries 0, 1, 2 and so on, in this order",
	dms.ReasonDuplicateID:   "number the entries 0, 1, 2 and so on, in this order",
	dms.ReasonIPv6:          "use an IPv4 address",
	dms.ReasonBadIP:         "use an IPv4 address",
	dms.ReasonInitdbTooLong: "use shorter addresses or fewer instances, and add the others later",
	dms.ReasonParamDiffers:  "use the same value on all nodes",
	dms.ReasonParamUneven:   "use the same value on all nodes",
	dms.ReasonUnknownParam:  "remove the line",
	dms.ReasonOtherRelease:  "remove the line",
	dms.ReasonNoSettings:    "provide postgresql.conf",
}

func dmsFix(p dms.Problem) string {
	if m, ok := dmsFixes[p.Reason]; ok {
		return m
	}
	if p.Reason == dms.ReasonNeedsParam {
		return "set the required value"
	}
	return "correct the value"
}
