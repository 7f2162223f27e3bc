// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	unitDir          = "../../packaging/systemd"
	installedProgram = "/usr/bin/gausskit"
)

func readUnit(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(unitDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestSystemdAcceptsTheUnits also fails on warnings, because systemd ignores a misspelled setting.
func TestSystemdAcceptsTheUnits(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	units, err := os.ReadDir(unitDir)
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"verify", "--man=no"}
	for _, unit := range units {
		if filepath.Ext(unit.Name()) != ".service" {
			continue
		}
		path := filepath.Join(t.TempDir(), unit.Name())
		// systemd requires the program to exist.
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(readUnit(t, unit.Name()), installedProgram, "/bin/sh")), 0o644); err != nil {
			t.Fatal(err)
		}
		args = append(args, path)
	}
	if out, err := exec.Command("systemd-analyze", args...).CombinedOutput(); err != nil || strings.Contains(string(out), "gausskit-") {
		t.Errorf("systemd-analyze verify: %v, want no complaint:\n%s", err, out)
	}
}

// unitSetting returns the value of a setting, or "".
func unitSetting(unit, name string) string {
	_, rest, _ := strings.Cut(unit, "\n"+name+"=")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

// proxyService returns the unit's command as systemd would run it with the given ARGS: in the root
// directory, without a home, and, if the test is root, as a user that is not in /etc/passwd.
func proxyService(t *testing.T, unit, args string) *exec.Cmd {
	words := strings.Fields(unitSetting(unit, "ExecStart"))
	i := slices.Index(words, "$ARGS") // systemd splits $ARGS at spaces, but not ${ARGS}
	if i < 0 || words[0] != installedProgram || unitSetting(unit, "DynamicUser") != "yes" {
		t.Fatalf("the unit runs %q, want %s with $ARGS as a dynamic user", words, installedProgram)
	}
	// The other user cannot search the directory of the test binary.
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", slices.Replace(words, i, i+1, strings.Fields(args)...)[1:]...)
	cmd.Dir, cmd.Env, cmd.Stderr = "/", []string{mainVariable + "=1", "ARGS=" + args}, t.Output()
	if os.Getuid() == 0 {
		const firstDynamicUser = 61184
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: firstDynamicUser, Gid: firstDynamicUser}}
	}
	return cmd
}

func TestProxyUnit(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	unit := readUnit(t, "gausskit-proxy.service")
	invalid := proxyService(t, unit, "")
	if err := invalid.Run(); fmt.Sprint(invalid.ProcessState.ExitCode()) != unitSetting(unit, "RestartPreventExitStatus") {
		t.Errorf("without members: %v, want the status that prevents endless restarts", err)
	}

	server, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer server.Close()
	manager := routetest.New(t, "m1")
	manager.Set(1, "m1")
	ports, err := freeport.Take(1)
	check(err)
	address := fmt.Sprint("127.0.0.1:", ports[0])
	service := proxyService(t, unit, fmt.Sprintf("--write %s --read off %s=%s", address, server.Addr(), manager.Listener.Addr()))
	check(service.Start())
	var client net.Conn
	testkit.Eventually(t, func() (err error) {
		client, err = net.Dial("tcp", address)
		return err
	})
	defer client.Close()
	const greeting = "not a cancel request"
	_, err = io.WriteString(client, greeting)
	check(err)
	session, err := server.Accept()
	check(err)
	defer session.Close()
	got := make([]byte, len(greeting))
	if _, err := io.ReadFull(session, got); err != nil || string(got) != greeting {
		t.Errorf("the server read %q (%v), want %q", got, err, greeting)
	}

	// The unit sets no KillSignal, so "systemctl stop" sends SIGTERM. An open session must not delay it.
	check(service.Process.Signal(syscall.SIGTERM))
	if err := service.Wait(); err != nil || unitSetting(unit, "KillSignal") != "" {
		t.Errorf("after SIGTERM: %v, want exit status 0", err)
	}
}
