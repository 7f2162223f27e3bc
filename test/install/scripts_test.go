// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package install_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// simulateHost puts stand-ins for systemctl, id and chown on the path.
func simulateHost(t *testing.T, systemd int, jobs, users string) {
	dir := t.TempDir()
	for name, script := range map[string]string{
		"systemctl": fmt.Sprintf(`if [ "$1" = --version ]; then printf 'systemd %d\n+PAM\n'; else echo '%s'; fi`, systemd, jobs),
		"id":        fmt.Sprintf(`echo '%s' | grep -qw "$1"`, users),
		"chown":     "",
	} {
		testkit.Must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	}
	t.Setenv("PATH", dir+":/usr/bin:/bin")
}

func TestRestartEndsOnlyTheManagerOnOldSystemd(t *testing.T) {
	const unit = "gausskit-member.service"
	for _, test := range []struct {
		systemd int
		jobs    string
		want    syscall.Signal
	}{
		{219, " 7 other.service stop waiting\n812 " + unit + " restart running", syscall.SIGUSR1},
		{243, "812 " + unit + " restart running", syscall.SIGUSR1},
		{243, "812 " + unit + " stop running\n813 other.service restart running", syscall.SIGTERM},
		{243, "", syscall.SIGTERM},
		{252, "812 " + unit + " restart running", syscall.SIGTERM},
	} {
		simulateHost(t, test.systemd, test.jobs, "")
		manager := exec.Command("sleep", "600")
		testkit.Must(t, manager.Start())
		ended := make(chan error, 1)
		go func() { ended <- manager.Wait() }()
		run(t, ".", "../../packaging/systemd/gausskit-stop", unit, fmt.Sprint(manager.Process.Pid))
		_ = manager.Process.Signal(syscall.SIGTERM) // as systemd does, unless the manager has ended
		<-ended
		if got := manager.ProcessState.Sys().(syscall.WaitStatus).Signal(); got != test.want {
			t.Errorf("with systemd %d and the jobs %q, the manager got %v, want %v", test.systemd, test.jobs, got, test.want)
		}
	}
}

func TestFirstInstallationAdaptsTheUnits(t *testing.T) {
	for _, test := range []struct {
		systemd               int
		argument, users, want string
	}{
		{243, "1", "omm postgres", "member User=omm"},
		{243, "1", "postgres", ""},
		{252, "configure", "omm", "member User=omm"},
		{252, "configure", "omm postgres", ""},
		{219, "1", "", "monitor PermissionsStartOnly=yes, proxy User=nobody"},
	} {
		simulateHost(t, test.systemd, "", test.users)
		root := t.TempDir()
		install := func() string {
			run(t, ".", "env", "DPKG_ROOT="+root, "sh", "../../packaging/postinstall", test.argument)
			defer os.RemoveAll(root + "/etc/systemd")
			var found []string
			for _, unit := range []string{"member", "monitor", "proxy"} {
				text, _ := os.ReadFile(root + "/etc/systemd/system/gausskit-" + unit + ".service.d/10-package.conf") // absent if not needed
				if _, settings, ok := strings.Cut(string(text), "[Service]\n"); ok {
					found = append(found, unit+" "+strings.Fields(settings)[0])
				}
			}
			return strings.Join(found, ", ")
		}
		if got := install(); got != test.want {
			t.Errorf("case %+v: the installation sets %q", test, got)
		}
		if got := install(); got != "" {
			t.Errorf("case %+v: an upgrade sets %q, want no change", test, got)
		}
	}
}
