// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/member/internal/hostcheck"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// SystemWarnings reports what this Linux host lacks to run the member: open files, semaphores, shared memory, huge
// pages, free ports, libraries and a suitable processor, and a fence.timeout that is too short for the agent.
// It changes nothing, and the member may be running. The configuration must be valid.
func (c *Config) SystemWarnings(ctx context.Context) (list []*Problem) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	add := func(key string, found []string) {
		for _, text := range found {
			list = append(list, c.origin.problem(key, "%s", text))
		}
	}
	h := c.host()
	as, accountErr := h.account() // the start reports the error
	_, err := os.Stat(filepath.Join(c.DataDir, "postmaster.pid"))
	started := !errors.Is(err, fs.ErrNotExist)
	listeners := hostcheck.ReadListeners(as.Owner.UID, c.DataDir, c.runDir(), c.storeDir())
	for _, p := range c.boundPorts(started) {
		if other := listeners.Occupant(p.host, p.port); other != "" {
			list = append(list, c.origin.problem(p.key, "port %d is in use by %s; stop that program, or choose another port", p.port, other))
		}
	}
	if c.Witness {
		return list
	}
	if c.Fence.enabled() && !c.Fence.covers(c.Name) {
		add("fence.hosts", []string{fmt.Sprintf("%s is missing, so no other member could power off its host; add it to the file of every member", c.Name)})
	}
	if _, err := opengauss.FindInstallation(h.programs); err != nil && h.gauss && h.programs != "" {
		add("server.programs", []string{fmt.Sprintf("%v; the member would not start on this host", err)})
	}
	root, server := os.DirFS("/"), hostcheck.ServerOf(h.gauss, c.DataDir, c.ServerValues().Parameters)
	server.Started = started
	add("server", hostcheck.ReadKernel(root).Shortages(server))
	add("server", hostcheck.HugePages(root, server))
	add("server", hostcheck.ReadFileLimit(ctx, c.DataDir).Shortages(server))
	if h.gauss {
		add("server", hostcheck.GaussProcessor(root))
	}
	list = append(list, powerTimeoutWarnings(ctx, c)...)
	if accountErr != nil {
		return list
	}
	add("server.osUser", hostcheck.RemoveIPC(root, as.Name, as.Owner.UID))
	for _, program := range h.installedPrograms(ctx, as) {
		add("server.programs", hostcheck.Program(ctx, program))
	}
	return append(list, c.agentWarnings()...)
}

// boundPort is an address that a member listens on, and the key that sets it.
type boundPort struct {
	key, host string
	port      int
}

// boundPorts omits the ports of the server and of its manager if it has started. That may still be another HA tool.
func (c *Config) boundPorts(started bool) (list []boundPort) {
	add := func(key, host string, first, count int) {
		for i := range count {
			list = append(list, boundPort{key, strings.TrimSpace(host), first + i})
		}
	}
	if store, _ := c.EmbeddedConfig(); c.UsesEmbeddedStore() { // the peers do not depend on the secret
		self, _ := store.Self()
		add("store.embedded.peers", cmp.Or(store.Listen, self.Host), self.Port, 3)
	}
	if started || c.Witness {
		return list
	}
	own, port := splitAddress(c.Address)
	for host := range strings.SplitSeq(cmp.Or(c.Server.Listen, own), ",") {
		add("address", host, port, c.product().ports)
	}
	if c.HTTP.Listen != off {
		host, port := splitAddress(c.HTTP.address())
		add("http.listen", host, port, 1)
	}
	return list
}

// installedPrograms returns the main programs of the server, as far as they exist.
func (h localHost) installedPrograms(ctx context.Context, as engine.Account) (list []command.Cmd) {
	bin, names := h.programs, []string{"postgres", "initdb", "pg_basebackup", "pg_rewind"}
	var env []string
	if h.gauss {
		in, _ := opengauss.FindInstallation(h.programs) // a file can be checked on a host without the server
		if in.Home == "" {
			return nil
		}
		bin, names = filepath.Join(in.Home, "bin"), []string{"gaussdb", "gs_initdb", "gs_ctl", "gs_guc"}
		env = engine.GaussEnvironment(in.Home)
	} else if bin == "" && !as.Unlisted { // for an unlisted user, the search would write a file
		found, _ := h.findServer(ctx) // the same
		bin = found.bin
	}
	configured, _ := readEnv[string](h) // a check does not require the secrets
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(bin, name)); err == nil && bin != "" {
			list = append(list, command.Cmd{Path: filepath.Join(bin, name), Env: slices.Concat(env, engine.Variables(configured)), User: as.User})
		}
	}
	return list
}
