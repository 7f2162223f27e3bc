// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

const login = " -U dr_user --password-file password"

// TestTwoSitesUnderCM runs every task of gausskit sdr -X on two clusters that CM manages.
func TestTwoSitesUnderCM(t *testing.T) {
	s := newSites(t)
	if s == nil {
		return
	}
	north, south := s.north, s.south
	s.agree("alone", north, "", gssdr.StatusNormal)
	s.refused(north, "start -m primary -U dr_user --password-file <(echo Mistyped_1)", "cannot log in as dr_user")
	s.run(`sed '/"sshIp1" value="10.77.0.5"/a<PARAM name="cascadeRole" value="on"/>' -i.orig south.xml`, north.hosts[0])
	s.refused(north, "start -m primary"+login, "dn_6003 is installed as a cascade standby")
	s.run("mv south.xml.orig south.xml", north.hosts[0])
	s.interrupt(north, "start -m primary"+login, "south: main standby: on the leading node: gs_ctl build")
	s.task(north, "start -m primary"+login)
	s.paired("start", north)

	s.refused(north, "failover", "south is already the standby site")
	s.refused(north, "switchover -m primary", "south is already the standby site")
	s.refused(south, "start -m primary"+login, "south is the standby site of north")
	s.disconnected()
	s.task(south, "switchover -m primary")
	s.paired("switchover", south)

	s.interrupt(north, "switchover -m primary", "south: stop: gs_ctl query")
	s.task(north, "abort")
	s.paired("aborted switchover", south)
	s.task(south, "switchover -m disaster_standby")
	s.paired("switchover back", north)

	// The primary site loses power, and one machine of the standby site too.
	s.failOver("failover from a lost site", south, func() {
		for _, h := range []*host{north.hosts[0], north.hosts[1], south.hosts[2]} {
			s.cutPower(h)
		}
		s.task(south, "failover --lost")
	})
	s.agree("failed-over", south, "--lost", gssdr.StatusArchiveFail)
	for _, h := range []*host{north.hosts[0], north.hosts[1], south.hosts[2]} {
		s.boot(h)
	}
	s.run(`touch $GAUSSHOME/bin/cluster_manual_start;`+startCM, north.hosts...)
	s.run(`gs_guc set -D `+dataDir+` -c "stream_cluster_run_mode = 'cluster_primary'"
		gs_guc set -Z cmserver -D cm_instance_data_path -c backup_open=0
		gs_guc set -Z cmagent -D cm_instance_data_path -c agent_backup_open=0
		`+startCM, south.hosts[2])
	s.awaitRoles(south, asPrimary)
	s.task(north, "start -m disaster_standby"+login)
	s.paired("return", south)

	s.failOver("failover with a fence", north, func() {
		s.cutPower(south.hosts[2])
		s.task(north, "failover")
	})
	s.boot(south.hosts[2])
	s.run(`touch $GAUSSHOME/bin/cluster_manual_start;`+startCM, south.hosts[2])
	s.task(south, "start -m disaster_standby"+login)
	s.paired("second return", north)

	s.task(north, "stop")
	s.sameData("stop", s.awaitRoles(north, asPrimary), north.hosts)
	s.agree("stopped", north, "", gssdr.StatusNormal)
	s.agree("left", south, "", gssdr.StatusNormal)
}

// disconnected compares the queries while south cannot replicate from north. The hosts still reach
// each other by ssh.
func (s *sites) disconnected() {
	s.Helper()
	const rules = "for n in 3 4 5; do sudo ip rule %s to 10.77.0.$n ipproto tcp sport 15400-15405 blackhole; done"
	s.run(fmt.Sprintf(rules, "add"), s.north.hosts...)
	s.awaitOutput(s.south.hosts[0], "cm_ctl query -Cv", "Main Standby Need repair")
	s.awaitOutput(s.north.hosts[0], "gs_sdr -t query", "'RPO': ''")
	s.agree("primary-disconnected", s.north, "", gssdr.StatusArchiveFail)
	s.agree("standby-disconnected", s.south, "", gssdr.StatusRecoveryFail)
	s.run(fmt.Sprintf(rules, "del"), s.north.hosts...)
	s.paired("reconnection", s.north)
}
