// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// InstallationOptions are the arguments of [ConfigOf] that OM's XML file does not contain.
type InstallationOptions struct {
	// User is the system user that owns the cluster, usually omm. It selects directories in [Config].Env.
	// ssh logs in as the user that runs this program, or as ssh_config specifies.
	User string
	// SocketDir is a private directory for ssh's control sockets, with a path of at most 44 bytes. A task runs hundreds
	// of short programs while writes are blocked, and with SocketDir they share one connection to each host.
	SocketDir string
}

// ConfigOf returns the configuration of the cluster that OM installed from an XML file; see
// [gssdr.ParseInstallation]. Exec runs the program ssh, with each host's sshIp1 and sshPort.
//
// Before you call [New], set Partner, and Login for [github.com/gausskit/gausskit/sdr.Start]. On shared storage
// (x.DSSHome is set), set Storage instead of Login, for example from [FindStorage]. If the two sites have the same
// clusterName, change the Name of one.
func ConfigOf(x gssdr.Installation, o InstallationOptions) Config {
	hosts := sshHosts{map[string]uint16{}, o.SocketDir}
	c := Config{Name: x.Name, Port: int(x.Port), HasCM: x.HasCM, Env: x.Env(o.User), Exec: hosts, Parallel: len(x.Servers)}
	for _, s := range x.Servers {
		hosts.ports[s.SSHIP.String()] = s.SSHPort
		c.Nodes = append(c.Nodes, Node{Name: s.Name, Host: s.SSHIP.String(), Cascade: s.Cascade, Address: s.DataIP.String(), IP: s.IP.String(), Dir: s.Dir})
	}
	return c
}

// sshHosts is an executor that runs programs over ssh.
type sshHosts struct {
	ports   map[string]uint16 // by host, from the cluster's XML file
	sockets string            // see InstallationOptions.SocketDir
}

// Run implements [plan.Executor].
func (h sshHosts) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	return plan.SSH{Options: h.options(host), Extend: []string{"PATH", "LD_LIBRARY_PATH", "PYTHONPATH"}}.Run(ctx, host, c)
}

// options returns the options of ssh for a host. A task runs hundreds of short programs on each host
// while writes are blocked, so they share one connection. ssh closes it after 10 idle seconds.
func (h sshHosts) options(host string) (options []string) {
	if port := h.ports[host]; port != 0 {
		options = []string{"-p", strconv.Itoa(int(port))}
	}
	// ssh adds 58 bytes to the directory, and fails if the result is too long for a socket.
	const longest = 44
	if h.sockets == "" || len(h.sockets) > longest || strings.ContainsAny(h.sockets, " \t%$\"'") {
		return options
	}
	return append(options, "-o", "ControlMaster=auto", "-o", "ControlPersist=10", "-o", "ControlPath="+h.sockets+"/%C")
}
