// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"os"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// checkSupervisor warns if systemd will terminate the server together with this process. The server
// stays in the unit's control group even though it has its own process session, and systemd
// terminates the whole group unless the unit sets KillMode=process (systemd.kill(5)).
func (hk *housekeeper) checkSupervisor() {
	groups, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return
	}
	unit, args := unitOf(string(groups))
	if unit == "" {
		return
	}
	hk.supervisor.Do(func() {
		hk.tasks.run(func(ctx context.Context) {
			const limit = 5 * time.Second
			ctx, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			env := engine.Environment("", "")
			if dir, ok := os.LookupEnv("XDG_RUNTIME_DIR"); ok { // needed to find a user's systemd instance
				env = append(env, "XDG_RUNTIME_DIR="+dir)
			}
			out, err := command.Cmd{Path: "/usr/bin/systemctl", Args: args, Env: env}.Run(ctx)
			if err == nil && killsServer(string(out.Stdout)) {
				hk.log.Warn("systemd will kill the server whenever it stops or restarts the manager; set KillMode=process in the unit",
					zap.String("unit", unit), zap.String("killMode", strings.TrimSpace(string(out.Stdout))))
			}
		})
	})
}

// otherStarter returns the systemd unit that started the server, or "" if that is the manager's own
// unit. Any other unit would start the server again at boot, possibly as a second primary.
func otherStarter(server, manager string) string {
	unit, _ := unitOf(server)
	if own, _ := unitOf(manager); unit == own {
		return ""
	}
	return unit
}

// checkStarter warns if the server was started by a systemd unit other than the manager's.
func (hk *housekeeper) checkStarter(pid int) {
	server, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cgroup")
	own, oerr := os.ReadFile("/proc/self/cgroup")
	if err != nil || oerr != nil {
		return
	}
	if unit := otherStarter(string(server), string(own)); unit != "" {
		hk.log.Warn("another systemd unit started this server, and could start it as a second primary after a reboot; run systemctl disable "+unit,
			zap.String("unit", unit))
	}
}

// unitOf finds a process's service in the content of /proc/pid/cgroup, and returns the systemctl
// arguments that query its KillMode. The service may have nested control groups.
func unitOf(groups string) (unit string, args []string) {
	for line := range strings.Lines(groups) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) != 3 || fields[1] != "" && fields[1] != "name=systemd" {
			continue
		}
		args = []string{"show", "--property=KillMode", "--value"}
		for name := range strings.SplitSeq(fields[2], "/") {
			switch {
			case strings.HasPrefix(name, "user@") && strings.HasSuffix(name, ".service"):
				args = append(args, "--user")
			case strings.HasSuffix(name, ".service"):
				return name, append(args, "--", name)
			}
		}
	}
	return "", nil
}

// killsServer reports whether a KillMode terminates more than the unit's main process.
func killsServer(killMode string) bool {
	mode := strings.TrimSpace(killMode)
	return mode == "control-group" || mode == "mixed"
}
