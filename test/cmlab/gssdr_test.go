// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

// TestPairOfGsSdr lets gs_sdr join two clusters. The two tools then take turns with switchovers, and
// finally gausskit's members take over both clusters.
func TestPairOfGsSdr(t *testing.T) {
	if os.Getenv("GAUSSKIT_OM_PYTHON") == "" {
		t.Skip("gs_sdr's tasks fail under Python 3.10 and later; needs the directory of an older python3 in GAUSSKIT_OM_PYTHON")
	}
	s := newSites(t)
	if s == nil {
		return
	}
	s.checkDefaultTempDir()
	s.gsSdr("start -U dr_user -W "+drPassword, s.north, s.awaitRoles(s.north, asPrimary), s.awaitRoles(s.south, asPrimary))
	s.paired("start by gs_sdr", s.north)
	s.task(s.south, "switchover -m primary")
	s.paired("switchover by gausskit", s.south)
	s.gsSdr("switchover", s.north, s.awaitRoles(s.north, asStandby), s.awaitRoles(s.south, asPrimary))
	s.paired("switchover by gs_sdr", s.north)
	s.takeOverSites(s.north)
}

// gsSdr runs a task of gs_sdr on both sites at the same time, as the tool requires. It uses the hosts
// of the leading servers, because gs_sdr cannot check the password on another host.
func (s *sites) gsSdr(task string, primary *site, onPrimary, onStandby *host) {
	s.Helper()
	command := func(c *site, mode string) string {
		line := fmt.Sprintf("gs_sdr -t %s -m %s", task, mode)
		if strings.HasPrefix(task, "start") {
			line += " -X /home/omm/" + c.name + ".xml"
		}
		return line
	}
	began := s.Now()
	s.Log(s.run(fmt.Sprintf("ssh %s %s & %s; wait $!", onStandby.Name,
		command(primary.other, "disaster_standby"), command(primary, "primary")), onPrimary))
	s.Note("RESULT gs_sdr %s took %v", strings.Fields(task)[0], s.Now()-began)
}

// checkDefaultTempDir compares $PGHOST with OM's value, for an XML file without tmpMppdbPath.
func (s *sites) checkDefaultTempDir() {
	s.Helper()
	for _, omitted := range []string{"tmpMppdbPath", `tmpMppdbPath\|gaussdbToolPath`} {
		xml := s.run("sed '/"+omitted+"/d' north.xml | tee short.xml", s.hosts[0])
		want := s.run(`PYTHONPATH=$GPHOME/script python3 -c '
from domain_utils.cluster_file.cluster_config_file import ClusterConfigFile as f
print("PGHOST=" + f.readClusterTmpMppdbPath("omm", "/home/omm/short.xml"), end="")'`, s.hosts[0])
		installation, err := gssdr.ParseInstallation("short.xml", []byte(xml))
		s.Must(err)
		if env := installation.Env("omm"); !slices.Contains(env, want) {
			s.Errorf("without %s, the environment is %q, but OM uses %s", omitted, env, want)
		}
	}
}
