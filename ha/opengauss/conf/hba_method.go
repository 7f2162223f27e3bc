// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// optionMethods lists the methods that each option is valid for (hba.cpp: parse_hba_auth_opt).
var optionMethods = map[string]string{ // read-only
	"map": "peer krb5 gss cert", "pamservice": "pam", "krb_server_hostname": "krb5", "krb_realm": "krb5 gss", "include_realm": "krb5 gss",
}

// checkMethod returns why no build of the server accepts the method and options of a rule
// (hba.cpp: parse_hba_line).
func (r HBARule) checkMethod() error {
	isLocal := r.Type == "local"
	switch {
	case r.Method == "ident", r.Method == "sspi":
		return fmt.Errorf("no build of openGauss supports the method %s", r.Method)
	case r.Method == "peer" && !isLocal:
		return errors.New("the method peer needs the type local")
	case r.Method == "cert" && r.Type != "hostssl":
		return errors.New("the method cert needs the type hostssl")
	case isLocal && (r.Method == "gss" || r.Method == "krb5"):
		return fmt.Errorf("the method %s does not work with the type local", r.Method)
	}
	for _, o := range r.Options {
		name, value, _ := strings.Cut(o.Text, "=")
		if err := r.checkOption(name, value); err != nil {
			return err
		}
	}
	return nil
}

func (r HBARule) checkOption(name, value string) error {
	switch {
	case name == "clientcert" && r.Type != "hostssl":
		return errors.New("the option clientcert needs the type hostssl")
	case name == "clientcert" && r.Method == "cert" && value != "1":
		return errors.New("the method cert needs clientcert=1")
	case name == "clientcert", r.Method == "ldap" && strings.HasPrefix(name, "ldap"):
		return nil
	case !slices.Contains(strings.Fields(optionMethods[name]), r.Method):
		return fmt.Errorf("the method %s has no option %q", r.Method, name)
	}
	return nil
}
