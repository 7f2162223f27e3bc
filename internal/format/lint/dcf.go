// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/internal/message/problem"
)

const (
	dcfRejected = "a new member does not start; a member with DCF data ignores dcf_config"
	dcfDoubtful = "a new DCF group may not start, or may not have the intended members"
	dcfForm     = `write a JSON list of entries such as {"stream_id":1,"node_id":1,"ip":"10.0.0.1","port":16683,"role":"LEADER"}`
	copyList    = "use the same dcf_config on all members"
)

var (
	dcfKeys  = []string{"stream_id", "node_id", "ip", "port", "role", "weight", "group", "priority"} // read-only
	dcfRoles = []string{"LEADER", "FOLLOWER", "LOGGER", "PASSIVE"}                                   // read-only
	jsonKey  = regexp.MustCompile(`"([\w-]+)"\s*:`)                                                  // read-only
)

// dcfAdvice leaves the effect empty where it depends on how the DCF library reads dcf_config.
//
// read-only
var dcfAdvice = map[dcf.Reason]advice{
	dcf.ReasonDuplicateKey:     {"", "remove one of the two keys"},
	dcf.ReasonBadIP:            {"the other members cannot connect to this node", "use the node's IP address"},
	dcf.ReasonPortRange:        {"the node does not listen on the intended port", "correct the port"},
	dcf.ReasonDuplicateNode:    {"", "give each entry its own node_id"},
	dcf.ReasonTwoLeaders:       {"", "write FOLLOWER for all but one of them"},
	dcf.ReasonFewVoters:        {"the group cannot survive the loss of a member", "add a FOLLOWER or a LOGGER"},
	dcf.ReasonAddressClash:     {"only one of the two nodes is reachable", "give each node its own ip or port"},
	dcf.ReasonStreamUnused:     {"the node is not part of the database's group", `write "stream_id":1`},
	dcf.ReasonTooManyNodes:     {"", "remove nodes from the list"},
	dcf.ReasonNobodyElectable:  {"the cluster has no primary", "give at least one node the role LEADER or FOLLOWER"},
	dcf.ReasonTrailingText:     {"", "remove it, or move it inside the brackets"},
	dcf.ReasonOctal:            {"the server uses a different number", "remove the leading zero"},
	dcf.ReasonMissingParam:     {"DCF cannot start correctly", "add the parameter"},
	dcf.ReasonRelativePath:     {"the location depends on the server's working directory", "begin the path with /"},
	dcf.ReasonPoolSizes:        {"DCF cannot create the pool as configured", "lower the initial size, or raise the maximum"},
	dcf.ReasonSelfNotListed:    {"this member cannot join the group", "set dcf_node_id to the node_id of this member's entry in dcf_config"},
	dcf.ReasonUnknownGroup:     {"no member can acknowledge commits for this group", "remove the group, or assign a voting node to it in dcf_config"},
	dcf.ReasonCompressionLevel: {"the level is not used", "use a level of at most 9"},
	dcf.ReasonSamePath:         {"unrelated DCF files share one directory", "use a separate directory"},
	dcf.ReasonNoSettings:       {notCompared, copyList},
	dcf.ReasonSameID:           {"two members claim the same place in the group", "set dcf_node_id to the node_id of this member's entry in dcf_config"},
	dcf.ReasonNodeUnseen:       {notCompared, passAllFiles},
	dcf.ReasonNotListed:        {"the members of a new group disagree about its nodes", copyList},
	dcf.ReasonNodesDiffer:      {"the members of a new group disagree about its nodes", copyList},
	dcf.ReasonTextDiffers:      {"configuration sync replaces the text with the primary's", copyList},
	dcf.ReasonParamDiffers:     {"configuration sync replaces a standby's value with the primary's", sameValue},
	dcf.ReasonDCFNotEnabled:    {"this member does not join the group", "set enable_dcf = on"},
}

func (s *server) usesDCF() bool {
	return dcf.Settings(s.settings).Enabled() || s.settings[dcf.ParamConfig] != ""
}

func dcfEffect(text string) string {
	if dcf.ParseServer(text).Outcome != dcf.OutcomeNodes {
		return dcfRejected
	}
	return dcfDoubtful
}

// correctNodeList returns the first evident mistake in a dcf_config.
func correctNodeList(text string) (c correction, found bool) {
	if what := plaintext.Unseen(text); what != "" {
		return correction{what: "in the value, " + what, fix: "retype the value with ASCII spaces and punctuation", text: ascii(text)}, true
	}
	for _, m := range jsonKey.FindAllStringSubmatch(text, -1) {
		if right := nearest(strings.ToLower(m[1]), dcfKeys); right != "" && right != m[1] {
			return correction{what: "unknown key " + quote(m[1]), fix: instead(right, m[1]), text: strings.ReplaceAll(text, m[0], `"`+right+`":`)}, true
		}
	}
	return c, false
}

func (l *Linter) checkDCF(s *server) {
	if !s.usesDCF() {
		return
	}
	text := s.settings[dcf.ParamConfig]
	for c, found := correctNodeList(text); found; c, found = correctNodeList(text) {
		f := l.setting(s, dcf.ParamConfig).saying(c.what, advice{dcfEffect(text), c.fix})
		if _, err := dcf.Parse(text); err == nil {
			f.Warning, f.Effect = true, "DCF ignores the key"
		} else {
			s.settings[dcf.ParamConfig] = c.text
		}
		l.add(f)
		text = c.text
	}
	earlier := maps.Clone(s.flawed)
	seen := map[string]bool{} // the same mistake in several entries is reported once
	problems := dcf.Settings(s.settings).Check()
	for _, p := range problems {
		kind := p.Reason.String() + " " + p.Key
		followsFromList := slices.Contains([]dcf.Reason{dcf.ReasonSelfNotListed, dcf.ReasonFewVoters, dcf.ReasonUnknownGroup}, p.Reason) &&
			(problems.Has(dcf.ReasonDuplicateNode) || problems.Has(dcf.ReasonStreamUnused))
		if !earlier[dcfParameter(p)] && !seen[kind] && !followsFromList {
			l.reportDCF(s, p)
		}
		seen[kind] = true
	}
}

// dcfParameter returns the parameter that a problem is in.
func dcfParameter(p dcf.Problem) string {
	isParameter := strings.HasPrefix(p.Key, "dcf_") || p.Key == dcf.ParamEnable
	if isParameter && p.Reason != dcf.ReasonNodeUnseen {
		return p.Key
	}
	return dcf.ParamConfig
}

func (l *Linter) reportDCF(s *server, p dcf.Problem) {
	name, a := dcfParameter(p), dcfAdvice[p.Reason]
	switch p.Reason {
	case dcf.ReasonBadRole:
		a.fix = instead(cmp.Or(nearest(strings.ToUpper(p.Text), dcfRoles), "one of these roles"), p.Text)
	case dcf.ReasonMissingKey:
		a.fix = "add " + quote(p.Key) + " to every entry"
	case dcf.ReasonWrongType:
		p.Text, a.fix = strings.Trim(p.Text, `"`), "write numbers without quotes, and ip and role in double quotes"
	case dcf.ReasonDuplicateNode, dcf.ReasonNodeMoved:
		p.Detail = "" // it counts entries from 0
	}
	if name == dcf.ParamConfig {
		a = advice{cmp.Or(a.effect, dcfEffect(s.settings[name])), cmp.Or(a.fix, dcfForm)}
	}
	subject := entry(p.Index, problem.If(p.Key != name, p.Key), strings.Trim(p.Text, `"`))
	switch p.Reason {
	case dcf.ReasonSyntax:
		subject = cmp.Or(problem.If(p.Text != "", "before "+p.Text), "at the end")
	case dcf.ReasonFewVoters:
		subject, p.Detail = "", "the list has "+p.Text
	}
	rule := description(dcf.Problem{Reason: p.Reason, Index: -1, Offset: -1, Detail: p.Detail}, p.Reason)
	at := name
	if _, isSet := s.settings[name]; !isSet && dcf.Settings(s.settings).Enabled() {
		at, subject = dcf.ParamEnable, join(" ", name, subject) // the line that requires the parameter
	}
	f := l.setting(s, at).saying(join(": ", subject, rule), cmp.Or(a, advice{"DCF rejects or misreads the value", "use one of the allowed values"}))
	read := dcf.ParseServer(s.settings[dcf.ParamConfig])
	if effect := toleratedByDCF[p.Reason]; effect != "" && read.Outcome == dcf.OutcomeNodes && len(read.Nodes) >= 3 {
		f.Warning, f.Effect = true, effect
	}
	l.add(f)
	s.flawed[name] = true
}

// toleratedByDCF has the effects of the mistakes with which a real group of three or more replicates.
//
// read-only
var toleratedByDCF = map[dcf.Reason]string{
	dcf.ReasonTrailingText:  "DCF ignores this text",
	dcf.ReasonDuplicateKey:  "DCF uses the first of the two",
	dcf.ReasonWeightRange:   "the node's vote does not have the intended weight",
	dcf.ReasonGroupRange:    "DCF treats a negative group as 0",
	dcf.ReasonPriorityRange: "DCF treats a negative priority as 0",
}

// entry names a part of a list for a reader who counts from 1.
func entry(index int, key, text string) string {
	return join(", ", problem.If(index >= 0, fmt.Sprintf("entry %d", index+1)), join(" ", key, quote(text)))
}

func (l *Linter) compareDCF() {
	servers := slices.DeleteFunc(slices.Clone(l.servers), func(s *server) bool { return !s.usesDCF() })
	if len(servers) < 2 {
		return
	}
	var nodes []dcf.NodeSettings
	for _, s := range servers {
		nodes = append(nodes, dcf.NodeSettings{Name: s.name, Settings: dcf.Settings(s.settings)})
	}
	_, found := dcf.Rebuild(nodes)
	// This also removes the problems of single members, which checkDCF has reported.
	found = slices.DeleteFunc(found, func(p dcf.Problem) bool {
		needsList := p.Reason == dcf.ReasonSelfNotListed || p.Reason == dcf.ReasonUnknownGroup
		return l.anyFlawed(dcfParameter(p)) || (needsList && l.anyFlawed(dcf.ParamConfig))
	})
	for _, p := range found {
		s := named(servers, p.Node)
		explained := p.Reason == dcf.ReasonNodeUnseen && l.anyFlawed(dcf.ParamNodeID, dcf.ParamConfig)
		if !s.flawed[dcfParameter(p)] && !explained {
			l.reportDCF(s, p)
		}
	}
}
