// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// addLDAP puts the rule into the member file, because the store must not hold the password.
func addLDAP(cfg *member.Config, l *api.LDAP, files map[string][]byte) error {
	if l == nil {
		return nil
	}
	server, err := url.Parse(l.URL)
	if err != nil {
		return fmt.Errorf("ldap.url: %w", err)
	}
	// The plus sign must be outside the quotes, and a quote at the start of a word would make it literal.
	quoted := func(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
	rule := "hostssl all +" + quoted(string(l.Role)) + " all ldap ldapscheme=" + server.Scheme
	if server.Scheme == "ldap" {
		rule += " ldaptls=1"
	}
	for _, o := range []struct{ field, option, value string }{
		{"url", "ldapserver", server.Hostname()}, {"url", "ldapport", server.Port()},
		{"baseDN", "ldapbasedn", l.BaseDN}, {"filter", "ldapsearchfilter", l.Filter}, {"bindDN", "ldapbinddn", l.BindDN},
		{"passwordSecret", "ldapbindpasswd", strings.TrimRight(string(files[ldapPassword]), "\r\n")},
	} {
		const longest = 230 // older servers do not start with a word of more than 255 bytes
		if len(o.value) > longest || strings.ContainsAny(o.value, "\x00\r\n") {
			return fmt.Errorf("ldap.%s: want one line of at most %d bytes", o.field, longest)
		}
		if o.value != "" {
			rule += " " + o.option + "=" + quoted(o.value)
		}
	}
	cfg.Server.Access = []string{rule}
	return nil
}
