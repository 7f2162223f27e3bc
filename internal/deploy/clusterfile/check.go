// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clusterfile

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/format/configfile"
)

// destination matches what ssh cannot take for an option.
var destination = regexp.MustCompile(`^(\w[\w.@:/\[\]%\\-]*)?$`) // read-only

// check finds the mistakes that do not depend on the hosts. The member files are validated when they are complete.
func (r *reading) check() {
	gauss := !r.isPostgres // a mistyped engine is one mistake
	r.add(!r.document.Has("engine"), "engine", configfile.Missing)
	r.add(r.Archive != "" && !gauss, "archive", "is only for openGauss; PostgreSQL comes from the distribution")
	r.add(r.Port < 0 || r.Port > 65535, "port", "%d: want 1 to 65535", r.Port)
	r.add(!slices.Contains([]string{"", "fast", "default", "balanced", "careful"}, r.Timing), "timing", "%q: want fast, default, balanced or careful", r.Timing)
	r.add(!slices.Contains([]string{"", "A", "B", "C", "D", "PG"}, r.Compatibility), "compatibility", "%q: want A, B, C, D or PG", r.Compatibility)
	r.add(!destination.MatchString(r.SSHUser), "sshUser", "%q: want the name of a user", r.SSHUser)
	for key, given := range map[string]bool{"compatibility": r.Compatibility != "", "dcf": r.DCF, "volumes": len(r.Volumes) > 0} {
		r.add(given && !gauss, key, "needs the engine opengauss")
	}
	for key, paths := range map[string][]string{"volumes": r.Volumes, "tablespaces": r.Tablespaces} {
		for _, p := range paths {
			r.add(!path.IsAbs(p) || path.Clean(p) == "/", key, "%q: want an absolute path below /", p)
		}
	}
	owners := map[string]string{}
	for i := range r.Sites {
		r.checkSite(&r.Sites[i], owners)
	}
	r.add(len(r.Sites) > 1 && r.Sites[0].Cluster == r.Sites[1].Cluster, "secondSite.cluster", "the sites need different names")
}

// checkSite also adds the site's hosts to owners, by address and by destination.
func (r *reading) checkSite(s *Site, owners map[string]string) {
	err := ha.ValidateClusterName(s.Cluster)
	r.add(s.Cluster == "", configfile.Below(s.key, "cluster"), configfile.Missing)
	r.add(s.Cluster != "" && err != nil, configfile.Below(s.key, "cluster"), "%v", err)
	r.add(len(s.Hosts) == 0, configfile.Below(s.key, "hosts"), configfile.Missing)
	names, witnesses := map[string]bool{}, 0
	for _, h := range s.Hosts {
		err := ha.MemberID(h.Name).Validate()
		r.add(h.Name == "", h.key+".name", configfile.Missing)
		r.add(h.Name != "" && err != nil, h.key+".name", "%v", err)
		r.add(h.Name != "" && names[h.Name], h.key+".name", "%s is listed twice", h.Name)
		names[h.Name] = true

		_, err = control.ParsePeer("m=" + h.Address)
		r.add(h.Address == "", h.key+".address", configfile.Missing)
		r.add(h.Address != "" && err != nil, h.key+".address", "%q: want an IP address or a host name", h.Address)
		r.add(!destination.MatchString(h.SSH), h.key+".ssh", "%q: want HOST, USER@HOST or ssh://USER@HOST:PORT", h.SSH)
		for key, value := range map[string]string{"address": strings.ToLower(h.Address), "ssh": h.SSH} {
			other, taken := owners[key+value]
			r.add(taken && value != "", h.key+"."+key, "%s has the same host as %s: %s", h.Name, other, value)
			owners[key+value] = h.Name
		}
		if h.Witness {
			witnesses++
			r.add(witnesses > 1, h.key+".witness", "a cluster can have only one witness")
			r.add(s.key != "", h.key+".witness", "a second site cannot have a witness")
			r.add(len(s.Hosts) < 3, h.key+".witness", "a witness needs at least two members with a database")
		}
	}
}
