// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sitesim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

// The names of the sites, and what all machines have in common.
const (
	North = "north"
	South = "south"

	Port      = 26000
	Home      = "/app" // GAUSSHOME
	RunDir    = "/run" // PGHOST
	DataDir   = "/data"
	DSSHome   = "/dss"
	User      = "dr_user" // the replication user
	Password  = "Secret_12"
	VirtualIP = "10.0.0.100" // no machine has this address

	InstPath = DSSHome + "/cfg/dss_inst.ini"
	confPath = DataDir + "/postgresql.conf"
	hbaPath  = DataDir + "/pg_hba.conf"
	stopPath = Home + "/bin/cluster_manual_start"
)

// World holds the machines of both sites.
type World struct {
	Hosts map[string]*Host
	CM    map[string]*CM // by site; nil without CM
	Array *Array         // nil unless the clusters use shared storage

	Lagging bool // the sites stay connected, but no new WAL passes between them

	Now      int           // in seconds, for the age of files
	Waited   time.Duration // time that tools would have waited for unreachable machines
	Password string        // of the replication user
	Release  string        // that the servers on shared storage report

	// Reachable reports whether a machine responds to the other machines of its site.
	Reachable func(*Host) bool
	// Errorf reports a command that is not simulated, or that would damage a real cluster.
	Errorf func(format string, args ...any)

	commands int
}

// New returns two independent clusters, each with a running primary and a standby: n1 and n2 in
// the north, and s1 and s2 in the south. The caller must set Reachable and Errorf.
func New() *World {
	w := &World{Hosts: map[string]*Host{}, Password: Password, Release: "7.0.0-RC2"}
	for i, site := range []string{North, South} {
		address := func(node int) string { return fmt.Sprintf("10.0.0.%d", 2*i+node+1) }
		for node, role := range []string{rolePrimary, roleStandby} {
			h := &Host{Site: site, Name: fmt.Sprintf("%c%d", site[0], node+1), Address: address(node), Ages: map[string]int{}}
			h.Files = map[string]string{
				confPath: fmt.Sprintf("port = %d\nreplconninfo1 = 'localhost=%s localport=%d remotehost=%s remoteport=%[3]d'\n",
					Port, h.Address, Port+1, address(1-node)),
				hbaPath: "local all all trust\nhost all all 127.0.0.1/32 trust\nhost replication omm 10.0.0.0/24 trust\n",
			}
			h.Server = Server{Runs: true, Role: role, System: site, Term: 1}
			w.Hosts[h.Name] = h
		}
	}
	w.Replicate()
	return w
}

// AddCM puts both clusters of a new world under CM.
func (w *World) AddCM() { w.CM = map[string]*CM{North: newCM(), South: newCM()} }

// AddStorage moves each cluster of a new world to shared storage.
func (w *World) AddStorage(storage gssdr.Storage) {
	w.Array = &Array{Storage: storage}
	for _, site := range []string{North, South} {
		for i, h := range w.At(site) {
			h.Files[confPath] = fmt.Sprintf("port = %d\nss_dss_data_vg_name = '+data'\n", Port)
			h.Files[hbaPath] = "local all all trust\nhost all all 127.0.0.1/32 trust\n"
			h.Files[InstPath] = fmt.Sprintf("INST_ID=%d\n", i)
			h.DSS = DSS{Serves: true, Mode: runAlone, Control: inProduction, CMAgent: "0", CMServer: "0"}
		}
	}
	w.Replicate()
}

// Clone returns an independent copy. The caller must set its Reachable and Errorf.
func (w *World) Clone() *World {
	c := &World{Hosts: map[string]*Host{}, Now: w.Now, Password: w.Password}
	for name, h := range w.Hosts {
		twin := *h
		twin.Files = maps.Clone(h.Files)
		twin.Ages = maps.Clone(h.Ages)
		twin.WAL = slices.Clone(h.WAL)
		twin.Slots = slices.Clone(h.Slots)
		twin.Upstream = nil
		c.Hosts[name] = &twin
	}
	if w.Array != nil {
		twin := *w.Array
		c.Array = &twin
	}
	if w.CM != nil {
		c.CM = map[string]*CM{}
		for site, m := range w.CM {
			twin := *m
			c.CM[site] = &twin
		}
	}
	return c
}

// At returns the machines of a site, sorted by name.
func (w *World) At(site string) (all []*Host) {
	for _, name := range slices.Sorted(maps.Keys(w.Hosts)) {
		if h := w.Hosts[name]; h.Site == site {
			all = append(all, h)
		}
	}
	return all
}

// reachable returns those of the given machines that respond.
func (w *World) reachable(hosts []*Host) []*Host {
	return slices.DeleteFunc(hosts, func(h *Host) bool { return !w.Reachable(h) })
}

// awaitMachines reports whether a site lacks a machine. If so, it counts the time for which a tool
// that works on the whole cluster waits for that machine.
func (w *World) awaitMachines(site string, d time.Duration) bool {
	lacks := slices.ContainsFunc(w.At(site), func(h *Host) bool { return !w.Reachable(h) })
	if lacks {
		w.Waited += d
	}
	return lacks
}

// Commit appends a row to the WAL of a primary.
func (w *World) Commit(h *Host, row string) {
	h.WAL = append(h.WAL, row)
	if w.Array != nil {
		w.share(h)
	}
}
