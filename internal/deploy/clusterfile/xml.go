// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clusterfile

import (
	"errors"
	"net"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// parseXML converts the file with which OM installs a cluster.
func parseXML(name string, text []byte) (*File, error) {
	x, err := gssdr.ParseInstallation(name, text)
	if err != nil {
		return nil, &member.Problem{Text: err.Error()}
	}
	if x.DSSHome != "" {
		return nil, &member.Problem{File: name, Text: "describes a cluster on shared storage; write a cluster file with the key volumes instead"}
	}
	site := Site{Cluster: strings.ToLower(x.Name), Keys: keys.Keys{}}
	site.Keys.Set("server.programs", x.App)
	for _, s := range x.Servers {
		h := Host{Name: s.Name, Address: s.IP.String(), Keys: keys.Keys{}}
		if s.SSHPort != 0 {
			h.SSH = "ssh://" + net.JoinHostPort(s.SSHIP.String(), strconv.Itoa(int(s.SSHPort)))
		} else if s.SSHIP != s.IP {
			h.SSH = s.SSHIP.String()
		}
		h.Keys.Set("dataDir", s.Dir)
		if s.Zone != "" {
			h.Keys.Set("tags.zone", s.Zone)
		}
		if s.Cascade {
			h.Keys.Set("tags.cascade", true)
		}
		site.Hosts = append(site.Hosts, h)
	}
	f := &File{Path: name, Engine: member.OpenGauss, Port: int(x.Port), DCF: x.HasDCF, Sites: []Site{site}, XML: text}
	r := reading{File: f}
	r.checkSite(&site, map[string]string{})
	var errs []error
	for _, p := range r.problems {
		errs = append(errs, &member.Problem{File: name, Text: strings.TrimPrefix(p.Error(), ".")})
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return f, nil
}
