// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/message/problem"
)

const (
	noCluster = "the instances cannot form a cluster"
	listForm  = "write id:ip:port for each instance, in order and without spaces, as in 0:10.0.0.1:1611,1:10.0.0.2:1611"
	sameList  = "use the same list on all members"
)

// read-only
var dmsAdvice = map[dms.Reason]advice{
	dms.ReasonBadIP:         {noCluster, "use the instance's IPv4 address"},
	dms.ReasonAddressClash:  {noCluster, "give each instance its own address or port"},
	dms.ReasonLoopback:      {"instances on other machines cannot connect", "use the machine's network address"},
	dms.ReasonBlanks:        {"the list works here, but cannot be copied to dss_inst.ini", "remove the spaces"},
	dms.ReasonInitdbTooLong: {"a new database cannot be created with this list", "begin with fewer instances, and add the others later"},
	dms.ReasonOtherBuild:    {"a release build does not start", "remove the line"},
	dms.ReasonUnknownParam:  {fileRejected, "remove the line"},
	dms.ReasonOtherRelease:  {fileRejected, "remove the line, or pass the server's version with --release"},
	dms.ReasonOctal:         {"the server uses a different number", "remove the leading zero"},
	dms.ReasonMissingParam:  {"the server cannot find its files", "set it to a group of dss_vg_conf.ini, with + before the name"},
	dms.ReasonNeedsParam:    {"shared storage does not support this combination", "set the required value"},
	dms.ReasonSelfUnlisted:  {"this instance cannot join the cluster", "set ss_instance_id to the id of this member's entry in ss_interconnect_url"},
	dms.ReasonPathTooLong:   {"the server cannot connect to dssserver", "use a shorter LSNR_PATH"},
	dms.ReasonNotEncrypted:  {"data pages cross the network in clear text", "set ss_enable_ssl and ssl on, with certificates, unless the network is trusted"},
	dms.ReasonNoEffect:      {"the server ignores the line", "remove the line"},
	dms.ReasonNoSettings:    {noCluster, sameList},
	dms.ReasonSameID:        {noCluster, "set ss_instance_id to the id of this member's entry in ss_interconnect_url"},
	dms.ReasonUnseen:        {notCompared, passAllFiles},
	dms.ReasonNotListed:     {noCluster, sameList},
	dms.ReasonURLsDiffer:    {noCluster, sameList},
	dms.ReasonTextDiffers:   {"tools that compare the text report a difference", sameList},
	dms.ReasonParamDiffers:  {"the cluster can fail, now or after the next failover", sameValue},
	dms.ReasonParamUneven:   {"the instances behave differently", sameValue},
	dms.ReasonParamRepeated: {"the instances interfere with each other", "give each instance its own value"},
}

// usesDMS reports whether a server is on shared storage, and returns the release for package dms.
func (l *Linter) usesDMS(s *server) (dms.Release, bool) {
	r, err := dms.ParseRelease(l.release.Like().String())
	return r, err == nil && dms.Settings(s.settings).Enabled(r)
}

func (l *Linter) checkDMS(s *server) {
	r, ok := l.usesDMS(s)
	if !ok {
		return
	}
	for _, p := range dms.Settings(s.settings).Check(r) {
		if p.Reason != dms.ReasonSelfUnlisted || !s.flawed[dms.ParamURL] {
			l.reportDMS(s, p)
		}
	}
}

// dmsParameter returns the parameter that a problem is in.
func dmsParameter(p dms.Problem) string {
	isParameter := conf.Known(p.Key) != 0 || p.Reason == dms.ReasonUnknownParam
	if isParameter && p.Index < 0 && p.Reason != dms.ReasonUnseen {
		return p.Key
	}
	return dms.ParamURL
}

func (l *Linter) reportDMS(s *server, p dms.Problem) {
	name := dmsParameter(p)
	if s.flawed[name] {
		return
	}
	usual := advice{"the server rejects or misreads the value", "use one of the allowed values"}
	if name == dms.ParamURL {
		usual = advice{noCluster, listForm}
	}
	if p.Reason == dms.ReasonDuplicateID {
		p.Detail = "" // it counts entries from 0
	}
	rule := description(dms.Problem{Reason: p.Reason, Index: -1, Offset: -1, Detail: p.Detail}, p.Reason)
	f := l.setting(s, name).saying(join(": ", entry(p.Index, problem.If(p.Key != name, p.Key), p.Text), rule), cmp.Or(dmsAdvice[p.Reason], usual))
	f.Warning, f.minor = p.Reason.IsAdvice(), p.Reason.IsAdvice()
	s.flawed[name] = !f.Warning
	l.addOnce(f)
}

// compareDMS compares the servers on shared storage whose DSS_HOME was not given.
func (l *Linter) compareDMS() {
	var servers []*server
	var nodes []dms.NodeSettings
	for _, s := range l.servers {
		if _, ok := l.usesDMS(s); ok && s.home == nil {
			servers, nodes = append(servers, s), append(nodes, dms.NodeSettings{Name: s.name, Settings: dms.Settings(s.settings)})
		}
	}
	if len(servers) < 2 {
		return
	}
	r, _ := l.usesDMS(servers[0])
	_, found := dms.Rebuild(nodes, r)
	for _, p := range slices.DeleteFunc(found, func(p dms.Problem) bool { return l.anyFlawed(dmsParameter(p)) }) {
		needsIdentity := p.Reason == dms.ReasonUnseen || p.Reason == dms.ReasonSelfUnlisted
		if !needsIdentity || !l.anyFlawed(dms.ParamInstanceID, dms.ParamURL, dms.ParamEnableDMS, dms.ParamEnableDSS) {
			l.reportDMS(named(servers, p.Node), p)
		}
	}
}
