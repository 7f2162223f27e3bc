// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/hba"
)

// ruleFile is a pg_hba.conf, for the checks that need the files of the servers.
type ruleFile struct {
	path     string
	valid    bool           // the server can parse every line
	trusting []conf.Problem // the rules with trust for remote addresses
}

// checkRules reports the well-formed rules that do not have the intended effect.
func (l *Linter) checkRules(f ruleFile) {
	var owner *server
	for _, s := range l.servers {
		if filepath.Join(filepath.Dir(s.path), "pg_hba.conf") == filepath.Clean(f.path) && !s.incomplete && s.settings["hba_file"] == "" {
			owner = s
		}
	}
	var rules []hba.Rule
	var places []Finding
	for i, line := range strings.Split(l.corrected[f.path], "\n") {
		at := l.at(f.path, i+1, "")
		if r, ok := hba.Parse(line); ok && !l.hasError(at) {
			rules, places = append(rules, r), append(places, at)
			l.checkRule(owner, at, r, strings.Fields(line)[0])
		}
	}
	l.checkTrust(f)
	if !f.valid {
		return
	}
	if i := slices.IndexFunc(rules, hba.Rule.AdmitsRemote); i >= 0 {
		if d, ok := rules[i].NumericDoubt(rules); ok {
			l.addDoubt(places[i], d)
		}
	}
	if owner != nil {
		l.checkPeersAdmitted(owner, f.path, rules)
	}
}

func (l *Linter) addDoubt(at Finding, d hba.Doubt) {
	at.Warning = true
	l.addOnce(at.saying(d.Problem, advice{d.Effect, d.Fix}))
}

func (l *Linter) checkRule(owner *server, at Finding, r hba.Rule, kind string) {
	if slices.Contains([]string{"ldap", "pam", "krb5"}, r.Method()) {
		l.addDoubt(at, hba.Doubt{Problem: "the usual builds of openGauss lack the method " + r.Method(),
			Effect: noStart + ", unless it was built with this method", Fix: "use another method, such as sha256, and remove the options"})
	}
	if owner != nil && kind == "hostssl" {
		if ssl, known := owner.values().Get("ssl"); known && !ssl.Bool() {
			l.addDoubt(at, hba.Doubt{Problem: "hostssl needs ssl = on in " + owner.path, Effect: "this rule is never used", Fix: "set up TLS, or remove it"})
		}
	}
	if d, ok := r.AddressDoubt(); ok {
		l.addDoubt(at, d)
	}
}

// checkTrust reports trust for remote addresses, except for a single member. The server's tools need that rule.
func (l *Linter) checkTrust(f ruleFile) {
	members := l.memberAddresses()
	for _, p := range f.trusting {
		r, _ := hba.Parse(l.lines[f.path][p.Line-1])
		if !r.Network().IsSingleIP() || !members[r.Network().Addr()] {
			l.addDoubt(l.at(f.path, p.Line, ""), hba.Doubt{Problem: "trust is used for a remote address", Effect: p.Detail,
				Fix: instead("sha256", "trust") + ", unless the rule is for the cluster's own members"})
		}
	}
}

// memberAddresses returns the addresses in the channels, the DCF groups and the DMS lists of all servers.
func (l *Linter) memberAddresses() map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, s := range l.servers {
		for _, c := range s.links() {
			all[addrOf(c.Local)], all[addrOf(c.Remote)] = true, true
		}
		group, _ := dcf.Parse(s.settings[dcf.ParamConfig]) // an invalid value has its own finding
		for _, n := range group.Nodes {
			all[n.Addr.Addr()] = true
		}
		url, _ := dms.Parse(s.settings[dms.ParamURL])
		for _, x := range url.Instances {
			all[x.Addr.Addr()] = true
		}
	}
	return all
}

// checkPeersAdmitted reports the peers of a server whose connections it closes.
func (l *Linter) checkPeersAdmitted(s *server, path string, rules []hba.Rule) {
	var closed, lines []string
	for _, c := range s.links() {
		peer := addrOf(c.Remote)
		if !peer.IsValid() || peer == addrOf(c.Local) || l.hasError(l.setting(s, c.slot.String())) {
			continue
		}
		if !slices.Contains(closed, peer.String()) && !slices.ContainsFunc(rules, func(r hba.Rule) bool { return r.OpensTo(peer) }) {
			closed = append(closed, peer.String())
			lines = append(lines, fmt.Sprintf("host all all %s sha256", netip.PrefixFrom(peer, peer.BitLen())))
		}
	}
	if len(closed) > 0 {
		l.add(Finding{File: path}.saying("no numeric rule admits the members at "+strings.Join(closed, ", "),
			advice{"the server closes their connections, so they cannot replicate from it", "add at the top: " + strings.Join(lines, "; ")}))
	}
}
