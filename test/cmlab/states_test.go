// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss"
)

var capture = flag.String("capture", "", "`directory` in which to save the output of cm_ctl, gs_om and gs_sdr")

const setLimit = `cm_ctl set --param --server -k datastorage_threshold_value_check=%d; cm_ctl reload --param --server`

// TestStatesUnderCM puts a cluster that CM runs into each state. It checks what the readers of CM's
// and OM's output, discover, the monitor and lint report.
func TestStatesUnderCM(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.install()
	l.run(startCM, l.hosts...)
	db1, db2, db3 := l.hosts[0], l.hosts[1], l.hosts[2]
	if l.awaitCM() != db1 {
		l.run("cm_ctl switchover -n 1 -D "+dataDir, db2)
		l.awaitCM()
	}
	l.run(fmt.Sprintf(`cat >monitor.yaml <<-END
		dataDir: /home/omm/monitor
		clusters: [{name: orders, seeds: ["10.77.0.2:15400"], recover: true}]
		opengauss: {user: app, password: {env: PGPASSWORD}, osUser: omm}
		END
		export PGPASSWORD=%s; gausskit monitor -c monitor.yaml --check
		setsid gausskit monitor -c monitor.yaml >monitor.log 2>&1 &`, appPassword), db2)
	const healthy = "Primary Normal, Standby Normal, Standby Normal"
	l.state("healthy", "Normal: "+healthy, "needs 1, has 2")
	// With Config.HasCM, sdr/omsite depends on these texts.
	l.awaitOutput(db2, "cm_ctl query", "cluster_state")
	l.awaitOutput(db2, "cm_ctl ddb --put /omm/CMServer/backup_open 0", "command success")
	l.awaitOutput(db2, "cm_ctl list --param --agent | grep -c '^ss_double_cluster_mode = 0'", "3")
	// Warnings do not make lint fail.
	l.run(`for n in 1 2 3; do mkdir db$n; scp -q db$n:`+dataDir+`/{postgresql,pg_hba}.conf db$n; done; gausskit lint db?/*.conf`, db2)

	l.run("cm_ctl pause", db2)
	l.state("paused", "Normal, paused: "+healthy, "needs 1, has 2")
	l.run("cm_ctl resume", db2)

	l.run(fmt.Sprintf(setLimit, 1), db2)
	l.state("read-only", "Degraded: Primary ReadOnly, Standby ReadOnly, Standby ReadOnly", "while a disk is nearly full")
	l.run(fmt.Sprintf(setLimit, 99), db2)
	l.awaitCM()

	l.run("cm_ctl stop -n 3 -D "+dataDir, db2)
	l.state("stopped", "Degraded: Primary Normal, Standby Normal, Down Manually stopped", "dead-replica on 10.77.0.3")
	l.run("cm_ctl start -n 3 -D "+dataDir, db2)
	l.awaitCM()

	// A slow link keeps the copy running.
	l.run("sudo tc qdisc add dev eth0 root tbf rate 20mbit burst 64k latency 100ms", db1)
	l.run("setsid cm_ctl build -f -b full -n 3 -D "+dataDir+" >build.log 2>&1 &", db3)
	l.state("building", "Degraded: Primary Normal, Standby Normal, Standby Building", "while gs_ctl builds it")
	l.run("sudo tc qdisc del dev eth0 root", db1)
	l.awaitCM()

	// A pause keeps the cluster without a primary.
	l.run("cm_ctl pause", db2)
	l.cutPower(db1)
	l.state("no-primary", `Unavailable, paused: \w+ Unknown, Standby Need repair, Standby Need repair`, "critical: (no|dead)-primary")
	l.boot(db1) // without CM; cm_ctl resume needs ssh to all hosts
	l.run("cm_ctl resume", db2)
	l.state("failed-over", `Degraded: \w+ Unknown, (Primary Normal, Standby|Standby Normal, Primary) Normal`, `primary +writable +needs 1, has 1`)
}

// summary formats the parts of a status that the test compares.
func summary(s opengauss.ClusterStatus) string {
	var servers []string
	for _, d := range s.Datanodes {
		servers = append(servers, fmt.Sprintf("%s %s", d.Role, d.State))
	}
	text := string(s.State)
	if s.IsPaused {
		text += ", paused"
	}
	return text + ": " + strings.Join(servers, ", ")
}

// state waits until the summary of each status command matches one pattern, and the output of
// discover and of the monitor another.
func (l *lab) state(name, status, printed string) {
	l.Helper()
	h := l.hosts[1]
	for _, command := range []string{"cm_ctl query -Cv", "cm_ctl query -Cvidpw -z ALL", "gs_om -t status --detail"} {
		var out string
		l.Await(command+" to show the state "+name, func() error {
			out, _ = l.try(h, command) // the exit status is unreliable
			s, err := opengauss.ParseClusterStatus(out)
			if err == nil && !regexp.MustCompile("^"+status+"$").MatchString(summary(s)) {
				err = fmt.Errorf("the status is %q", summary(s))
			}
			return err
		})
		if *capture != "" {
			file := name + "." + strings.Join(strings.Fields(strings.ReplaceAll(command, "-", "")), "_") + ".txt"
			l.Must(os.WriteFile(filepath.Join(*capture, file), []byte(out), 0o644))
		}
	}
	for _, command := range []string{"discover -U app --timeout 3s 10.77.0.2:15400", "monitor -c monitor.yaml status orders"} {
		l.Await(command+" to show the state "+name, func() error {
			out, err := l.try(h, "PGPASSWORD="+appPassword+" gausskit "+command)
			if !regexp.MustCompile("(?s)3 members, managed by CM.*"+printed).MatchString(out) || strings.Contains(out, "replica-not-found") {
				return fmt.Errorf("it prints:\n%s%v", out, err)
			}
			return nil
		})
	}
}
