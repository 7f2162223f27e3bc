// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"strconv"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/plan"
)

// This file checks the state of a dssserver. The status output differs between releases, and some
// releases have none (see release.DSSStatus and the related capabilities).

// serverState is the expected state of a dssserver.
type serverState uint8

const (
	serverGone     serverState = iota // does not respond
	serverOpen                        // serves requests, whether or not it is master
	serverMaster                      // accepts changes
	serverMaintain                    // accepts changes without consulting CM
)

// serverCheck returns a check that a member's dssserver is in the wanted state.
func (c Cluster) serverCheck(member int, want serverState) plan.Prints {
	verb := "getstatus"
	if !c.Release.Can(release.DSSStatus) {
		verb = "lsvg" // this release has no status command, but lsvg succeeds only once the server is open
	}
	look := plan.Prints{Args: []string{"dsscmd", verb, "-U", c.Members[member].ConnPath()}}
	switch {
	case want == serverGone:
		look.Exit = []int{255}
	case verb == "lsvg":
	case !c.Release.Can(release.DSSStatusWords): // 0: not decided yet, 1: read-only, 2: master
		look.Has, look.Lacks = []string{"Server status is "}, []string{"status is 0"}
		if want != serverOpen {
			look.Has = []string{"Server status is 2."}
		}
	case want == serverOpen:
		look.Has = []string{fmt.Sprintf("instance %d is open and ", member)}
	default:
		look.Has = []string{fmt.Sprintf("instance %d is open and READWRITE", member)}
		if want == serverMaintain && c.Release.Can(release.DSSMaintainShown) {
			look.Has = append(look.Has, "DSS_MAINTAIN is TRUE")
		}
	}
	return look
}

// servers starts the dssservers. The first starts alone so that it becomes the master, through
// which the databases are created.
func (m *planBuilder) servers() {
	for i := range m.c.Members {
		want := serverOpen
		if i == 0 {
			want = serverMaster
		}
		m.server(i, "dssserver of "+m.c.Members[i].Name, m.c.serverCheck(i, want))
	}
}

// own returns a dsscmd command that acts on the member's own host.
func (c Cluster) own(member int, verb string) []string {
	if c.Release.Can(release.DSSOwnHost) {
		return []string{"dsscmd", verb}
	}
	return []string{"dsscmd", verb, "-i", strconv.Itoa(member)}
}

// asksCM reports whether the servers use CM's client library.
func (c Cluster) asksCM() bool { return c.Manager.Kind == ManagerCM || c.Manager.Kind == ManagerNodes }
