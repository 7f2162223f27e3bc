// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/hba"
	"github.com/gausskit/gausskit/internal/format/plaintext"
)

const (
	hbaRejected = "the server does not start, and a reload keeps the old rules"
	ruleForm    = "write TYPE DATABASE USER ADDRESS METHOD, as in: host all all 10.0.0.0/24 sha256"
)

func (l *Linter) hba(path string) error {
	raw, err := l.read(path)
	if err != nil {
		return err
	}
	l.corrected[path] = l.decode(path, raw, hbaRejected)
	file := conf.ParseHBA(path, l.corrected[path])
	problems := conf.LintHBA(file)
	if len(problems) == 0 && len(file.Rules()) == 0 {
		l.add(Finding{File: path}.saying("the file has no rule", advice{hbaRejected, "restore the file, or add a rule such as: local all all sha256"}))
	}
	f := ruleFile{path: path, valid: len(file.Rules()) > 0}
	for _, p := range problems {
		at := l.at(path, p.Line, "")
		at.Warning = !p.Reason.IsFatal()
		switch p.Reason {
		case conf.ReasonShadowed:
			l.addOnce(at.saying(p.Detail, advice{"this rule is never used", "move it above that line, or remove it"}))
		case conf.ReasonTrust:
			f.trusting = append(f.trusting, p)
		default:
			f.valid = false
			line := l.lines[path][p.Line-1]
			what, fix := diagnoseRule(line, p.Detail)
			effect := hbaRejected
			if _, err := hba.Split(line); err != nil {
				effect = "the server rejects the line, or reads it differently than intended"
			}
			l.add(at.saying(what, advice{effect, fix}))
		}
	}
	l.ruleFiles = append(l.ruleFiles, f)
	return nil
}

// diagnoseRule looks for a change to one word that makes an invalid rule valid.
func diagnoseRule(line, detail string) (what, fix string) {
	valid := func(words ...string) bool {
		_, _, err := conf.ParseHBARule(strings.Join(words, " "))
		return err == nil
	}
	if valid(ascii(line)) {
		return plaintext.Unseen(line), retype(line)
	}
	code, _, _ := strings.Cut(line, "#")
	words := strings.Fields(code)
	if rule, ok, _ := conf.ParseHBARule(line); ok {
		return methodFix(rule, detail)
	}
	const maxWords = 50 // each word is tried in a copy of the line
	if len(words) > maxWords {
		return "the line is not a rule", ruleForm
	}
	keywords := []string{"local", "host", "hostssl", "hostnossl", "trust", "reject", "md5", "sha256", "sm3", "cert", "gss", "peer", "ldap", "pam"}
	for i, word := range words {
		validWith := func(other string) bool { return valid(slices.Replace(slices.Clone(words), i, i+1, other)...) }
		if addr, err := netip.ParseAddr(word); err == nil {
			if prefix := word + "/" + strconv.Itoa(addr.BitLen()); validWith(prefix) {
				return "the address " + word + " has no prefix length", instead(prefix, word)
			}
		}
		if (word == "scram-sha-256" || word == "password") && validWith("sha256") {
			return "openGauss does not have PostgreSQL's method " + word, instead("sha256", word)
		}
		if right := nearest(strings.ToLower(word), keywords); right != "" && validWith(right) {
			return "unknown keyword " + quote(word), instead(right, word)
		}
		if _, err := netip.ParsePrefix(word); err == nil && words[0] == "local" && validWith("") {
			return "a local rule has no address", "remove " + word + ", or " + instead("host", "local")
		}
		if i > 0 && beforeSecret.MatchString(word) && valid(words[:i]...) { // the detail could quote a part of the secret
			return "an option is not name=value", "put a value with spaces or commas in double quotes"
		}
	}
	if valid(code, "sha256") && slices.Contains(keywords, words[len(words)-1]) {
		detail = "the database, the user or the address is missing"
	} else if valid(code, "sha256") {
		return detail, "add a method, such as sha256"
	}
	return detail, ruleForm
}

// methodFix corrects a rule whose method does not fit its type or its options.
func methodFix(rule conf.HBARule, detail string) (what, fix string) {
	hasSecret := beforeSecret.MatchString(rule.String())
	rule.Options = nil
	if _, _, err := conf.ParseHBARule(rule.String()); err == nil {
		if hasSecret { // the detail could quote a part of the secret
			detail = "an option does not fit the method"
		}
		return detail, "remove the option, or put a value with spaces or commas in double quotes"
	}
	if rule.Method == "ident" && rule.Type == "local" {
		return detail, instead("peer", "ident")
	}
	return detail, instead("sha256", rule.Method)
}
